package io.troupe.gateway.backlog;

import static io.troupe.actors.ask.AsyncResultCombinators.done;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The write-back queue's interface to the client's record of the opens that the MRC has counted.
 */
public interface WriteBackOpenCounts {
  /** Returns the session that owns the opens. */
  ActorRef<SessionEvent> session();

  /**
   * Called before the MRC is asked to count an open. The returned callback receives whether it did.
   */
  Consumer<Boolean> beginOpen(long inode);

  /**
   * Succeeds when the OSDs have the writes that those files got before their creates were sent.
   * Fails with ENOSPC or EIO while the OSDs do not take them; the writes of closed files are kept.
   */
  default CompletionStage<Result<Done>> awaitDataSent(Collection<Long> inodes) {
    return done();
  }

  /** Whether the file has buffered writes that no OSD has acknowledged. */
  default boolean hasBufferedWrites(long inode) {
    return false;
  }

  /** A buffered change has removed the last name of the file. */
  default void unlinked(long inode) {}

  /** The MRC has answered the change of {@link #unlinked}. */
  default void unlinkStored(long inode) {}

  /** Releases a counted open. */
  void close(long inode);

  /**
   * Takes the pending closes for a batch to carry, because the MRC deletes a file faster if it is
   * not open. Sends them at once if a batch cannot carry them.
   */
  CarriedCloses takeCloses(PartitionId partition);

  /**
   * The components of a {@link io.troupe.actors.volume.VolumeCommand.CloseFiles}.
   *
   * @param onReply must be called once, with whether the MRC has applied the closes
   */
  record CarriedCloses(
      Optional<PartitionServerIncarnation> incarnation,
      long number,
      List<Long> inodes,
      Consumer<Boolean> onReply) {
    public static final CarriedCloses NONE =
        new CarriedCloses(Optional.empty(), 0, List.of(), _ -> {});
  }
}
