package io.troupe.gateway.fs;

import io.troupe.gateway.backlog.Backlogs;
import io.troupe.gateway.content.FileLeases;
import io.troupe.gateway.delegation.Holder;
import java.util.function.BooleanSupplier;

/** The delegations and the backlog of a client, as write-back needs them. */
record HolderLeases(Holder holder, Backlogs backlogs, BooleanSupplier takesDelegations)
    implements FileLeases {
  @Override
  public long holderId() {
    return holder.id();
  }

  @Override
  public long tenure(long inode) {
    return holder.tenure(inode);
  }

  @Override
  public long termNumber(long inode) {
    return holder.termNumber(inode);
  }

  @Override
  public long termLeftNanos(long inode) {
    return holder.termLeftNanos(inode);
  }

  @Override
  public long aloneSince(long inode) {
    return holder.aloneSince(inode);
  }

  @Override
  public boolean isExclusive(long inode) {
    return holder.isExclusive(inode);
  }

  @Override
  public boolean isClaimed(long inode) {
    return holder.isClaimed(inode);
  }

  @Override
  public boolean hasBufferedChanges(long inode) {
    return holder.isDeferred(inode);
  }

  @Override
  public boolean isUnpublished(long inode) {
    return backlogs.isUnsent(inode);
  }

  @Override
  public boolean areExpected() {
    return takesDelegations.getAsBoolean();
  }
}
