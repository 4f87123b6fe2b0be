package io.troupe.actors.session;

import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;

/** A notification to a client's session. */
public sealed interface SessionEvent {
  /**
   * A file that the session holds open is gone with its volume; every further request gets ESTALE.
   */
  record FileGone(FileId file) implements SessionEvent {}

  /**
   * Other clients request locks on a file, or a lock that the session waits for may be free. The
   * session must report its locks and requests with {@link VolumeCommand.TellLocks}.
   */
  record LocksWanted(FileId file) implements SessionEvent {}

  /** See {@link DelegationRecall}. */
  record Recalled(PartitionId partition, DelegationRecall recall) implements SessionEvent {}
}
