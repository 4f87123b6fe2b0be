package io.troupe.sharding.directory;

import io.troupe.actors.id.MasterEpoch;

/**
 * Counts the restarts of a node's DIR entity within one epoch. The entity normally starts once per
 * epoch, so a restart reveals a crash, whether in its setup, its recovery or a command.
 * Thread-safe.
 */
final class DirServiceRestartCounter {
  private MasterEpoch epoch = MasterEpoch.NONE;
  private long restarts;

  /** Records a start, and returns the number of earlier starts in the same epoch. */
  synchronized long recordStart(MasterEpoch current) {
    restarts = current.equals(epoch) ? restarts + 1 : 0;
    epoch = current;
    return restarts;
  }
}
