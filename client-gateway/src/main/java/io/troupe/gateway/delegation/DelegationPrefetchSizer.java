package io.troupe.gateway.delegation;

import io.troupe.actors.volume.VolumeCommand;

/**
 * Decides on how many sibling files to acquire exclusive delegations in advance. {@code rm -r} uses
 * all of them, whereas scattered deletes would pay for a thousand each, so the number follows the
 * recent use. Not thread-safe.
 */
final class DelegationPrefetchSizer {
  /** The number of files to prefetch for each change buffered since the last request. */
  private static final int FILES_PER_CHANGE = 8;

  private int files = VolumeCommand.MAX_CLAIMED;
  private int deferred;

  void onChangeBuffered() {
    deferred = Math.min(deferred + 1, VolumeCommand.MAX_CLAIMED);
  }

  /** Returns the prefetch size for the next request. */
  int next() {
    int now =
        Math.clamp(
            Math.max(files, FILES_PER_CHANGE * deferred),
            FILES_PER_CHANGE,
            VolumeCommand.MAX_CLAIMED);
    files = now / 2;
    deferred = 0;
    return now;
  }
}
