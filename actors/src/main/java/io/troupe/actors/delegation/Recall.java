package io.troupe.actors.delegation;

import java.util.List;

/**
 * Takes delegations back. Its holder answers twice, see {@link
 * io.troupe.actors.volume.VolumeCommand.RenewTerm}: it has <i>heard</i> when it answers nobody by
 * them any more and the MRC has what it has deferred and written, and is <i>done</i> when its
 * kernel shows nothing of them either. Reads wait for the former, changes for the latter.
 *
 * @param subjects are held no more
 * @param alone inodes that it holds alone no more
 */
public record Recall(long number, Cause cause, List<Long> subjects, List<Long> alone) {
  /** Why. */
  public enum Cause {
    /** The subjects are not as they were. */
    CHANGED,
    /** Somebody else wants to see the files. */
    WANTED,
    /** The holder has too many; these were used least lately. */
    ROOM,
    /** The Volume has begun anew, and does not know what was held: all of the partition goes. */
    ALL
  }

  public Recall {
    subjects = List.copyOf(subjects);
    alone = List.copyOf(alone);
  }
}
