package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.SyncedEnd;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.PartitionTableReader;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A {@link VolumeEntity} without an actor: its {@link PartitionServer}, over the simulated journal.
 */
final class SimVolumeEntity implements PartitionContext, ChangeBatcher.CommitSink {
  /** How long after its start the Volume treats every file as possibly open, in microseconds. */
  static final long GRACE = 2_000_000;

  private static final MrcSettings SETTINGS =
      new MrcSettings(
          8,
          10_000,
          100,
          2,
          Duration.ofSeconds(10),
          Duration.ofSeconds(3),
          Duration.ofSeconds(5),
          10,
          10,
          MetadataDurability.ALWAYS);

  private final ReplicatedPartitionSim sim;
  private final SimReplicatedMrcNode node;
  private final ReplicatedPartitionLeadership leadership;
  private final Runnable ended;
  private final Epoch epoch;
  private final PartitionServer server;
  final long number;
  final long startMicros;

  /** The sequence number of the last event that the committer knows. */
  private long sequence;

  private boolean over;

  SimVolumeEntity(
      ReplicatedPartitionSim sim,
      SimReplicatedMrcNode node,
      ReplicatedPartitionLeadership leadership,
      Clock clock,
      Runnable ended) {
    this.sim = sim;
    this.node = node;
    this.leadership = leadership;
    this.ended = ended;
    this.epoch = leadership.epoch();
    this.number = sim.stamp();
    this.startMicros = sim.now();
    this.server =
        new PartitionServer(
            ReplicatedPartitionSim.PARTITION,
            SETTINGS,
            node.log().visible(),
            (inode, replicas) -> Result.ok(ReplicatedPartitionSim.XLOCS),
            DirectoryPlacement.WITH_PARENT,
            leadership,
            clock,
            new Incarnation(epoch, number),
            this,
            this);
    boolean waits = sim.isEnabled(ReplicatedPartitionSafetyRule.RECOVER_BEFORE_READING);
    node.journal()
        .recover(
            highest -> {
              sequence = highest;
              if (waits && !over) {
                runAsCurrent(() -> server.batches().recovered(highest));
              }
            });
    if (!waits) {
      server.batches().recovered(node.log().batches());
    }
    long grace = sim.isEnabled(ReplicatedPartitionSafetyRule.WAIT_FOR_OPENS) ? GRACE : 1;
    schedule(Duration.ofNanos(grace * 1_000), this::graceOver);
  }

  /** Runs an action whose replies are attributed to this Volume. */
  private void runAsCurrent(Runnable action) {
    sim.runAs(this, action);
  }

  void receive(VolumeCommand.Asked command) {
    if (leadership.isStillValid(epoch)) {
      runAsCurrent(() -> server.handle(command));
    } else {
      command.refuse(Errno.EAGAIN, "another master");
      end();
    }
  }

  private void end() {
    over = true;
    ended.run();
    server.batches().shutDown("another master");
  }

  /** Ends the grace period, and starts rechecking orphans as the reaper does. */
  private void graceOver() {
    server.opens().graceOver();
    recheckOrphans();
  }

  private void recheckOrphans() {
    server.namespace().orphans(0, 100).forEach(server.opens()::recheckOrphan);
    schedule(Duration.ofSeconds(1), this::recheckOrphans);
  }

  // ---- the disk

  @Override
  public void commit(VolumeEvent event) {
    node.journal().write(() -> sequence + 1, event, this::committed);
  }

  private void committed(boolean done) {
    if (over) {
      return;
    }
    if (!done) {
      end();
      leadership.survivesFailure();
    } else if (!leadership.isStillValid(epoch)) {
      end();
    } else {
      sequence++;
      runAsCurrent(server.batches()::committed);
    }
  }

  @Override
  public DiskSpaceStatus diskSpace() {
    return node.hasSpace() ? DiskSpaceStatus.THERE : DiskSpaceStatus.NONE;
  }

  @Override
  public void transactionLocksChanged() {}

  @Override
  public void discarded(List<PartitionTableReader.DeletedFile> files) {
    files.forEach(f -> sim.discarded(f.inode(), this));
  }

  // ---- partition context

  @Override
  public long nanos() {
    return sim.nanos();
  }

  @Override
  public void schedule(Duration pause, Runnable action) {
    node.schedule(
        Math.max(1, pause.toNanos() / 1_000),
        () -> {
          if (!over) {
            server.batches().whenRecovered(() -> runAsCurrent(action), Optional.empty());
          }
        });
  }

  @Override
  public void askSyncedEnd(OsdId osd, long inode, Consumer<Result<SyncedEnd>> answer) {
    throw new AssertionError("no client sets a size mark");
  }

  @Override
  public long random() {
    return sim.random().nextLong();
  }

  /** Clients of this partition live as long as it does. */
  @Override
  public void watch(ActorRef<SessionEvent> session) {}

  @Override
  public void unwatch(ActorRef<SessionEvent> session) {}

  /** There is no OSD data to truncate. */
  @Override
  public void tellFile(long inode, FileCommand command) {}

  @Override
  public <T> CompletionStage<Result<T>> askFile(
      long inode, Function<ActorRef<Result<T>>, FileCommand> command) {
    throw new AssertionError("few files are open, but the entity of " + inode + " is asked");
  }

  @Override
  public <T> ActorRef<T> ignoreRef() {
    return SimActorRefs.to(message -> {});
  }

  @Override
  public <T> void ask(
      int partition,
      Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
      Consumer<Result<T>> answer) {
    throw new AssertionError("there is no partition " + partition);
  }

  @Override
  public void forward(PartitionId other, VolumeCommand.Read read) {
    throw new AssertionError("there is no " + other);
  }

  @Override
  public CompletionStage<Result<List<Attributes>>> attributes(
      PartitionId other, List<Long> inodes) {
    throw new AssertionError("there is no " + other);
  }
}
