package io.troupe.mrc.namespace;

import io.troupe.actors.volume.BufferedMetadataChange;
import java.util.OptionalLong;

/** A holder that has claimed everything or nothing. */
final class StubBacklogOwner implements WriteBackClientContext {
  private final boolean hasClaims;

  StubBacklogOwner(boolean hasClaims) {
    this.hasClaims = hasClaims;
  }

  @Override
  public boolean hasClaim(long inode) {
    return hasClaims;
  }

  @Override
  public OptionalLong lostAndFoundBelow(long directory) {
    return OptionalLong.empty();
  }

  @Override
  public void applied(BufferedMetadataChange change) {}
}
