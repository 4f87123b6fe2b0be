package io.troupe.mrc.namespace;

import io.troupe.actors.volume.BufferedMetadataChange;

/** A holder that has claimed everything or nothing. */
final class StubBacklogOwner implements WriteBackClientContext {
  private final boolean hasClaims;
  private boolean isEvicted;

  StubBacklogOwner(boolean hasClaims) {
    this.hasClaims = hasClaims;
  }

  @Override
  public boolean isEvicted() {
    return isEvicted;
  }

  @Override
  public boolean hasClaim(long inode) {
    return hasClaims;
  }

  @Override
  public void evict() {
    isEvicted = true;
  }

  @Override
  public void applied(BufferedMetadataChange change) {}
}
