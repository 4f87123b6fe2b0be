package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.SyncedEnd;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What a partition needs of the node that serves it, beside the disk: clients that it watches, the
 * entities of its files, the volume's other partitions, and time.
 */
interface Surroundings extends Names.Others {
  /**
   * Asks one of the volume's partitions, or this one. It is answered once, on this partition's
   * thread: EAGAIN where no answer came, and then it may have been done or not.
   */
  <T> void ask(
      int partition,
      Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
      Consumer<Result<T>> answer);

  /** Does something after a while; without one, behind all that has come by now. */
  void later(Duration pause, Runnable action);

  /** A monotonic clock. Timers fire late, so periods are measured with it and not counted. */
  long nanos();

  /** From now on the partition hears of the end of a client's session. */
  void watch(ActorRef<SessionEvent> session);

  void unwatch(ActorRef<SessionEvent> session);

  /** Tells the entity of one of the partition's files. */
  void tellFile(long inode, FileCommand command);

  /** Asks the entity of one of the partition's files; fails where it does not answer. */
  <T> CompletionStage<Result<T>> askFile(
      long inode, Function<ActorRef<Result<T>>, FileCommand> command);

  /** Asks an OSD about one of the partition's files. Answers once, on this partition's thread. */
  void askSyncedEnd(OsdId osd, long inode, Consumer<Result<SyncedEnd>> answer);

  long random();

  /** The process that serves the partition; empty if no client can run in it. */
  default Optional<NodeProcess> process() {
    return Optional.empty();
  }

  /** For answers that nobody waits for. */
  <T> ActorRef<T> nobody();
}
