package io.troupe.mrc.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PlacementEvaluator;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A real {@link FileCore} and its drivers, with a model of the entity, the Volume and two OSDs. The
 * file begins with a pending truncate. OSDs report nothing unasked, so only the core finishes work.
 */
final class FileCoreSim {
  static final OsdId SOURCE = new OsdId(new UUID(7, 1));
  static final OsdId TARGET = new OsdId(new UUID(7, 2));
  private static final FileId FILE = new FileId(new VolumeId(new UUID(3, 3)), 7);
  private static final Duration LATENCY = Duration.ofMillis(1);
  private static final Duration WAKE_INTERVAL = Duration.ofSeconds(5);
  private static final Duration COPY_TIME = Duration.ofSeconds(3);

  FileState stored =
      new FileState(
          Optional.of(
              new ReplicaLocationList(
                  1, List.of(new ReplicaLocation(new StripingPolicy(4096, 1), List.of(SOURCE))))),
          1,
          Optional.of(new PendingTruncate(1, 0)),
          OptionalInt.empty());
  double faultRate;
  boolean isDeleted;
  boolean areOsdsDown;
  boolean isAccepted;
  boolean isAnswered;
  int osdRequests;

  private final ActorSystem<?> system;
  private final SplittableRandom random;
  private final TreeMap<Long, Deque<Runnable>> events = new TreeMap<>();
  private final Deque<FileStateChange<?>> uncommitted = new ArrayDeque<>();
  private Optional<Entity> running = Optional.empty();
  private long now;
  private long copiedAt = Long.MAX_VALUE;
  private boolean isTruncated;

  /** The actor system only supplies the cluster view. */
  FileCoreSim(ActorSystem<?> system, long seed) {
    this.system = system;
    this.random = new SplittableRandom(seed);
    after(WAKE_INTERVAL, this::wake);
  }

  /** Asks once, like a caller that dies before it polls. */
  void requestMigration() {
    tell(
        new FileCommand.SetReplicas(
            1,
            SimActorRefs.to(
                reply -> {
                  isAnswered = true;
                  isAccepted = reply instanceof Result.Ok<?>;
                })));
  }

  void crash() {
    running = Optional.empty();
  }

  void passivate() {
    tell(new FileEntity.Stop());
  }

  boolean isRunning() {
    return running.isPresent();
  }

  boolean hasMigrated() {
    return stored.layout().orElseThrow().has(TARGET);
  }

  boolean hasWork() {
    return stored.migration().isPresent() || stored.pendingTruncate().isPresent();
  }

  void runFor(Duration time) {
    long end = now + time.toNanos();
    while (events.firstKey() <= end) {
      step();
    }
    now = end;
  }

  void step() {
    var first = events.firstEntry();
    now = first.getKey();
    first.getValue().remove().run();
    if (first.getValue().isEmpty()) {
      events.remove(now);
    }
    assertThat(stored.pendingTruncate().isPresent() || isTruncated).as("truncated").isTrue();
    assertThat(!hasMigrated() || now >= copiedAt).as("copied").isTrue();
  }

  private void after(Duration delay, Runnable event) {
    events.computeIfAbsent(now + delay.toNanos(), _ -> new ArrayDeque<>()).add(event);
  }

  private boolean fails() {
    return random.nextDouble() < faultRate;
  }

  private void commit() {
    while (!uncommitted.isEmpty()) {
      stored = stored.after(uncommitted.remove());
    }
  }

  private void wake() {
    commit();
    stored.pendingTruncate().ifPresent(_ -> tell(FileEntity.Resume.TRUNCATE));
    stored.migration().ifPresent(_ -> tell(FileEntity.Resume.MIGRATION));
    after(WAKE_INTERVAL, this::wake);
  }

  private void tell(FileCommand command) {
    if (running.isEmpty()) {
      running = Optional.of(new Entity());
      running.orElseThrow().recover();
    }
    running.orElseThrow().handle(command);
  }

  private void answer(VolumeCommand command) {
    FileTime t = FileTime.EPOCH;
    var attributes =
        new Attributes(FILE.inode(), FileType.REGULAR.bits(), 1, 0, 0, 0, 0, 1, t, t, t);
    switch (command) {
      case VolumeCommand.Describe c when !isDeleted ->
          c.replyTo()
              .tell(
                  Result.ok(
                      new AttributesAndLayout(
                          attributes, stored.layout(), stored.pendingTruncate())));
      case VolumeCommand.EndTruncate c -> c.replyTo().tell(Result.ok(attributes));
      case VolumeCommand.Relocate c ->
          c.replyTo().tell(Result.ok(new FileLocationUpdateAck(false)));
      case FileStateMapping.StoreMigration c -> c.replyTo().tell(Result.ok(Done.DONE));
      default -> ((VolumeCommand.Asked) command).refuse(Errno.ENOENT, "deleted");
    }
  }

  private void answer(OsdId osd, ReplicaCommand command) {
    if (command instanceof ReplicaCommand.Move move) {
      move.to().ifPresent(_ -> copiedAt = now + COPY_TIME.toNanos());
      move.replyTo()
          .tell(
              Result.ok(
                  osd.equals(SOURCE) && copiedAt != Long.MAX_VALUE
                      ? new FileMigrationProgress(
                          Optional.of(TARGET), now >= copiedAt, 0, List.of())
                      : new FileMigrationProgress(Optional.empty(), false, 0, List.of())));
    } else {
      isTruncated = true;
      ((ReplicaCommand.Truncate) command).replyTo().tell(Result.ok(Done.DONE));
    }
  }

  private final class Entity implements FileServices {
    private final FileCore core;
    private FileState state = FileState.ABSENT;

    Entity() {
      var truncates = new TruncateCoordinator(FILE, this, Duration.ofSeconds(5));
      core =
          new FileCore(
              truncates,
              new FileMigrationDriver(
                  truncates,
                  ClusterViewCache.get(system),
                  PlacementEvaluator.get(system),
                  (_, _) -> CompletableFuture.completedFuture(Result.ok(Done.DONE))),
              (_, _) -> List.of());
    }

    void recover() {
      state = stored;
      core.recovered(state);
    }

    void handle(FileCommand command) {
      core.handle(state, command);
      if (core.hasStopped()) {
        running = Optional.empty();
      }
    }

    private void ifAliveAfter(Duration delay, Runnable event) {
      after(delay, () -> running.filter(this::equals).ifPresent(_ -> event.run()));
    }

    @Override
    public <R> CompletionStage<Result<R>> persist(FileStateChange<R> change) {
      CompletableFuture<Result<R>> outcome = new CompletableFuture<>();
      ifAliveAfter(
          Duration.ZERO,
          () -> write(change, r -> ifAliveAfter(LATENCY, () -> outcome.complete(r))));
      return outcome;
    }

    /** A failed write is lost, or is committed before or after the recovery that follows it. */
    private <R> void write(FileStateChange<R> change, Consumer<Result<R>> reply) {
      boolean fails = fails();
      if (!fails || random.nextBoolean()) {
        uncommitted.add(change);
      }
      if (!fails || random.nextBoolean()) {
        commit();
      }
      if (fails) {
        recover();
        reply.accept(TruncateCoordinator.unanswered(FILE));
      } else {
        state = state.after(change);
        answer(change.toCommand(FILE.inode(), SimActorRefs.to(reply)));
      }
    }

    @Override
    public <R> CompletionStage<R> askVolume(
        PartitionId partition, Function<ActorRef<R>, VolumeCommand> command, Duration limit) {
      return ask(fails(), r -> answer(command.apply(r)));
    }

    @Override
    public <R> CompletionStage<R> askReplica(
        OsdId osd, FileId file, Function<ActorRef<R>, ReplicaCommand> command, Duration limit) {
      osdRequests++;
      return ask(areOsdsDown || fails(), r -> answer(osd, command.apply(r)));
    }

    private <R> CompletionStage<R> ask(boolean isLost, Consumer<ActorRef<R>> send) {
      CompletableFuture<R> reply = new CompletableFuture<>();
      if (isLost) {
        ifAliveAfter(LATENCY, () -> reply.completeExceptionally(new IllegalStateException("lost")));
      } else {
        ActorRef<R> replyTo = SimActorRefs.to(r -> ifAliveAfter(LATENCY, () -> reply.complete(r)));
        after(LATENCY, () -> send.accept(replyTo));
      }
      return reply;
    }

    @Override
    public void tellSelf(Duration delay, FileCommand.Local message) {
      ifAliveAfter(delay, () -> handle(message));
    }

    @Override
    public long nanos() {
      return now;
    }
  }
}
