package io.troupe.gateway.fs;

import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.data.WriteBackDelegationView;
import io.troupe.gateway.delegation.DelegationClient;
import java.util.function.BooleanSupplier;

/** The delegations and the metadata write-back queue of a client, as data write-back needs them. */
record WriteBackDelegationAdapter(
    DelegationClient holder, MetadataWriteBack metadataWriteBack, BooleanSupplier takesDelegations)
    implements WriteBackDelegationView {
  @Override
  public long holderId() {
    return holder.id();
  }

  @Override
  public long leaseGeneration(long inode) {
    return holder.tenure(inode);
  }

  @Override
  public long leaseNumber(long inode) {
    return holder.termNumber(inode);
  }

  @Override
  public long leaseRemainingNanos(long inode) {
    return holder.termLeftNanos(inode);
  }

  @Override
  public long soleWriterSince(long inode) {
    return holder.aloneSince(inode);
  }

  @Override
  public boolean mayHaveSilentOpener(long inode) {
    return holder.mayHaveSilentOpener(inode);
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
    return metadataWriteBack.isUnsent(inode);
  }

  @Override
  public void onDataDiscarded(long inode) {
    metadataWriteBack.onDataDiscarded(inode);
  }

  @Override
  public boolean expectsDelegations() {
    return takesDelegations.getAsBoolean();
  }
}
