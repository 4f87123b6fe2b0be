package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.SyncedEnd;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.namespace.MapRecords;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Overlay;
import io.troupe.mrc.namespace.Table;
import io.troupe.mrc.namespace.Tree;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * One MRC with one of the volume's partitions: the real {@link ServedPartition} over in-memory
 * records. Its disk can hang or fill up, but loses no acknowledged write.
 */
final class SimPartition {
  static final VolumeId VOLUME = new VolumeId(new UUID(7, 7));
  private static final StripingPolicy STRIPING = new StripingPolicy(4096, 1);
  private static final XLocSet XLOCS =
      new XLocSet(1, List.of(new ReplicaLocation(STRIPING, List.of(new OsdId(new UUID(9, 9))))));
  private static final int TICK = 1_000;
  private static final VolumeSettings SETTINGS =
      new VolumeSettings(
          256,
          10_000,
          100,
          2,
          Duration.ofSeconds(10),
          Duration.ofSeconds(3),
          Duration.ofSeconds(5),
          10,
          10);

  private final AcrossSim sim;
  final PartitionId id;
  final MapRecords records = new MapRecords();
  final Namespace namespace;

  /** The current process, which ends with a crash. */
  Life life;

  boolean up = true;

  long standsStillUntil;

  /** The time until which the disk is full. */
  long fullUntil;

  SimPartition(AcrossSim sim, int number) {
    this.sim = sim;
    this.id = new PartitionId(VOLUME, number);
    this.namespace = new Namespace(id, records);
    Overlay overlay = new Overlay(records);
    new NamespaceChange(id, overlay, new FileTime(sim.now(), 0), inode -> Result.ok(XLOCS))
        .initialize(new VolumePolicy(STRIPING, 0755, 0, 0))
        .orThrow();
    records.commit(overlay);
    this.life = new Life();
  }

  /** Crashes the process. The batch in flight is either lost or committed, without a reply. */
  void crash() {
    up = false;
    life.end();
  }

  void restart() {
    up = true;
    life = new Life();
    life.tick();
  }

  @Override
  public String toString() {
    return id
        + " has promised "
        + namespace.intents(Optional.empty(), 10)
        + " and decided "
        + namespace.decisions(10);
  }

  boolean hasTransactions() {
    return !records.table(Table.HOLD).isEmpty()
        || !records.table(Table.INTENT).isEmpty()
        || !records.table(Table.DECISION).isEmpty();
  }

  final class Life implements Surroundings, Batches.Port {
    private final SimOutcomes outcomes = new SimOutcomes(records);
    private final ServedPartition served =
        new ServedPartition(
            id,
            SETTINGS,
            outcomes,
            (inode, replicas) -> Result.ok(XLOCS),
            sim::place,
            new Always(),
            new SimClock(),
            new Incarnation(new Epoch(1), sim.random.nextLong()),
            this,
            this);
    private Optional<SimOutcomes.Batch> inFlight = Optional.empty();
    private long written;
    private boolean over;

    Life() {
      served.batches().recovered(0);
      served.opens().graceOver();
    }

    void end() {
      over = true;
      if (sim.random.nextBoolean()) {
        inFlight.ifPresent(o -> sim.commit(SimPartition.this, o));
      }
    }

    void tick() {
      served.look();
      later(Duration.ofMillis(TICK), this::tick);
    }

    void ask(VolumeCommand.Asked command) {
      served.ask(command);
    }

    // ---- the disk

    @Override
    public void commit(VolumeEvent event) {
      SimOutcomes.Batch batch = outcomes.batch(event.changes());
      batch.outcomes().keySet().forEach(sim::decided);
      inFlight = Optional.of(batch);
      boolean fails = sim.chance(0.01);
      later(
          Duration.ofMillis(1 + sim.random.nextInt(4) + Math.max(0, standsStillUntil - sim.now())),
          () -> {
            if (fails) {
              served.batches().failed();
              later(Duration.ofMillis(sim.random.nextInt(200)), () -> recover(batch));
            } else {
              write(batch);
              served.batches().committed();
            }
          });
    }

    private void write(SimOutcomes.Batch batch) {
      inFlight = Optional.empty();
      written++;
      sim.commit(SimPartition.this, batch);
    }

    /** Resolves a failed persist: one that only timed out is written, and any other is not. */
    private void recover(SimOutcomes.Batch batch) {
      if (sim.random.nextBoolean()) {
        write(batch);
      }
      inFlight = Optional.empty();
      served.batches().recovered(written);
    }

    @Override
    public Room room() {
      if (sim.now() < fullUntil) {
        sim.full();
        return Room.NONE;
      }
      return Room.THERE;
    }

    @Override
    public void holdsChanged() {}

    @Override
    public void discarded(List<Tree.Garbage> files) {}

    // ---- partition context

    @Override
    public <T> void ask(
        int partition,
        Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
        Consumer<Result<T>> answer) {
      sim.ask(
          partition,
          command,
          result -> {
            if (!over) {
              answer.accept(result);
            }
          });
    }

    @Override
    public void tell(PartitionId other, VolumeCommand.Read read) {
      sim.tell(other.number(), read);
    }

    @Override
    public CompletionStage<Result<List<Attributes>>> attributes(
        PartitionId other, List<Long> inodes) {
      CompletableFuture<Result<List<Attributes>>> answer = new CompletableFuture<>();
      this.<List<Attributes>>ask(
          other.number(), r -> new VolumeCommand.FollowAll(inodes, r), answer::complete);
      return answer;
    }

    @Override
    public long nanos() {
      return sim.now() * 1_000_000;
    }

    @Override
    public void later(Duration pause, Runnable action) {
      sim.after(
          (int) pause.toMillis(),
          () -> {
            if (!over) {
              action.run();
            }
          });
    }

    @Override
    public void askSyncedEnd(OsdId osd, long inode, Consumer<Result<SyncedEnd>> answer) {
      throw new AssertionError("no client sets a size mark");
    }

    @Override
    public long random() {
      return sim.random.nextLong();
    }

    @Override
    public void watch(ActorRef<SessionEvent> session) {}

    @Override
    public void unwatch(ActorRef<SessionEvent> session) {}

    @Override
    public void tellFile(long inode, FileCommand command) {
      throw new AssertionError("nobody opens file " + inode);
    }

    @Override
    public <T> CompletionStage<Result<T>> askFile(
        long inode, Function<ActorRef<Result<T>>, FileCommand> command) {
      throw new AssertionError("nobody opens file " + inode);
    }

    @Override
    public <T> ActorRef<T> nobody() {
      return SimRefs.to(message -> {});
    }
  }

  private final class SimClock extends Clock {
    @Override
    public ZoneId getZone() {
      return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
      return this;
    }

    @Override
    public Instant instant() {
      return Instant.ofEpochMilli(sim.now());
    }
  }
}
