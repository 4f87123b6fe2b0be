package io.troupe.gateway.delegation;

import io.troupe.actors.volume.VolumeCommand;

/**
 * How many files a claim takes along that are not needed yet. Who removes a directory needs them
 * all; who removes one here and there among a million would pay for a thousand each time. Not
 * thread-safe.
 */
final class Reach {
  /** For each change that was deferred since the last claim. */
  private static final int A_CHANGE = 8;

  private int files = VolumeCommand.MAX_CLAIMED;
  private int deferred;

  void deferred() {
    deferred = Math.min(deferred + 1, VolumeCommand.MAX_CLAIMED);
  }

  /** Of the claim that is made now. */
  int next() {
    int now = Math.clamp(Math.max(files, A_CHANGE * deferred), A_CHANGE, VolumeCommand.MAX_CLAIMED);
    files = now / 2;
    deferred = 0;
    return now;
  }
}
