package io.troupe.actors.session;

import io.troupe.actors.delegation.Recall;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;

/** Told to a client's session. */
public sealed interface SessionEvent {
  /**
   * A file that the session holds open is gone with its volume; every further request gets ESTALE.
   */
  record FileGone(FileId file) implements SessionEvent {}

  /**
   * Others want locks of a file, or what the session waits for may be free: it is to tell what it
   * has and wants, by {@link VolumeCommand.TellLocks}.
   */
  record LocksWanted(FileId file) implements SessionEvent {}

  /** See {@link Recall}. */
  record Recalled(PartitionId partition, Recall recall) implements SessionEvent {}
}
