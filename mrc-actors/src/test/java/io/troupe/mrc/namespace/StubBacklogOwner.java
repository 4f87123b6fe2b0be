package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.util.HashSet;
import java.util.Set;

/** A holder that has claimed everything or nothing. */
final class StubBacklogOwner implements WriteBackClientContext {
  /** The inodes that another, evicted holder had claimed. */
  final Set<Long> revoked = new HashSet<>();

  private final boolean hasClaims;

  StubBacklogOwner(boolean hasClaims) {
    this.hasClaims = hasClaims;
  }

  @Override
  public boolean hasClaim(long inode) {
    return hasClaims;
  }

  @Override
  public Result<Long> lostAndFoundBelow(long directory) {
    return Result.failed(Errno.EBUSY);
  }

  @Override
  public void applied(BufferedMetadataChange change) {}

  @Override
  public boolean mayHaveUnflushedChanges(long inode) {
    return revoked.contains(inode);
  }
}
