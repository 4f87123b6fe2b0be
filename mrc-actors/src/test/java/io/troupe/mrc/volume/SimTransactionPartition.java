package io.troupe.mrc.volume;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.journal.MetadataBatchEvent;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.UncommittedRecordOverlay;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * One MRC with one of the volume's partitions: the real {@link MetadataPartitionServer} over
 * in-memory records. Its disk can hang or fill up, but loses no acknowledged write.
 */
final class SimTransactionPartition {
  static final VolumeId VOLUME = new VolumeId(new UUID(7, 7));
  private static final VolumePolicy POLICY =
      new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
  private static final int TICK = 1_000;

  private final CrossPartitionSim sim;
  final PartitionId id;
  final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
  final NamespaceReader namespace;

  /** The current process, which ends with a crash. */
  MrcProcess process;

  boolean up = true;

  long diskHungUntil;

  /** The time until which the disk is full. */
  long fullUntil;

  SimTransactionPartition(CrossPartitionSim sim, int number) {
    this.sim = sim;
    this.id = new PartitionId(VOLUME, number);
    this.namespace = new NamespaceReader(id, records);
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(records);
    new NamespaceWriter(
            id, overlay, new FileTime(sim.now(), 0), inode -> Result.ok(SimPartitionProcess.XLOCS))
        .lifecycle()
        .initialize(POLICY)
        .orThrow();
    records.commit(overlay);
    this.process = new MrcProcess(new CommitOrderRecorder(records));
  }

  /** Crashes the process. The batch in flight is either lost or committed, without a reply. */
  void crash() {

    up = false;
    process.end();
  }

  void restart() {
    up = true;
    process = new MrcProcess(new CommitOrderRecorder(records));
    process.tick();
  }

  @Override
  public String toString() {
    return id
        + " has promised "
        + namespace.preparedTransactions(Optional.empty(), 10)
        + " and decided "
        + namespace.decisions(10);
  }

  boolean hasTransactions() {
    return !records.table(MetadataTableId.HOLD).isEmpty()
        || !records.table(MetadataTableId.INTENT).isEmpty()
        || !records.table(MetadataTableId.DECISION).isEmpty();
  }

  final class MrcProcess extends SimPartitionProcess {
    private final CommitOrderRecorder outcomes;
    private Optional<CommitOrderRecorder.Batch> inFlight = Optional.empty();
    private long written;

    MrcProcess(CommitOrderRecorder outcomes) {
      super(sim.events, Setup.withoutOsds(id, 256, sim), outcomes);
      this.outcomes = outcomes;
      server.snapshots().followOnly(sim.workload.snapshotRules());
      server.applyPolicy(POLICY, ProtocolVersions.NEWEST);
      server.batches().recovered(0);
      server.opens().graceOver();
    }

    void end() {
      isOver = true;
      if (sim.random.nextBoolean()) {
        inFlight.ifPresent(o -> sim.commit(SimTransactionPartition.this, o));
      }
    }

    void tick() {
      server.tick();
      schedule(Duration.ofMillis(TICK), this::tick);
    }

    void ask(VolumeCommand.Asked command) {
      server.handle(command);
    }

    // ---- the disk

    @Override
    public void commit(MetadataBatchEvent event) {
      CommitOrderRecorder.Batch batch = outcomes.batch(event.changes());
      batch.outcomes().keySet().forEach(sim::decided);
      inFlight = Optional.of(batch);
      boolean fails = sim.chance(0.01);
      schedule(
          Duration.ofMillis(1 + sim.random.nextInt(4) + Math.max(0, diskHungUntil - sim.now())),
          () -> {
            if (fails) {
              server.batches().failed();
              schedule(Duration.ofMillis(sim.random.nextInt(200)), () -> recover(batch));
            } else {
              write(batch);
              server.batches().committed();
            }
          });
    }

    private void write(CommitOrderRecorder.Batch batch) {
      inFlight = Optional.empty();
      written++;
      sim.commit(SimTransactionPartition.this, batch);
    }

    /** Resolves a failed persist: one that only timed out is written, and any other is not. */
    private void recover(CommitOrderRecorder.Batch batch) {
      if (sim.random.nextBoolean()) {
        write(batch);
      }
      inFlight = Optional.empty();
      server.batches().recovered(written);
    }

    @Override
    public DiskSpaceStatus diskSpace() {
      if (sim.now() < fullUntil) {
        sim.full();
        return DiskSpaceStatus.NONE;
      }
      return DiskSpaceStatus.THERE;
    }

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
            if (!isOver) {
              answer.accept(result);
            }
          });
    }

    @Override
    public void forward(PartitionId other, VolumeCommand.Read read) {
      sim.send(other.number(), read);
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
    public void tellFile(long inode, FileCommand command) {
      throw new AssertionError("nobody opens file " + inode);
    }
  }
}
