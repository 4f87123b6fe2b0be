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
import io.troupe.mrc.namespace.Tree;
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
 * A {@link VolumeEntity} without an actor: its {@link ServedPartition}, over the simulated journal.
 */
final class SimVolume implements Surroundings, Batches.Port {
  /** How long after its start the Volume treats every file as possibly open, in microseconds. */
  static final long GRACE = 2_000_000;

  private static final VolumeSettings SETTINGS =
      new VolumeSettings(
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

  private final PartitionSim sim;
  private final SimNode node;
  private final GroupTenure tenure;
  private final Runnable ended;
  private final Epoch epoch;
  private final ServedPartition served;
  final long number;
  final long begun;

  /** The sequence number of the last event that the committer knows. */
  private long sequence;

  private boolean over;

  SimVolume(PartitionSim sim, SimNode node, GroupTenure tenure, Clock clock, Runnable ended) {
    this.sim = sim;
    this.node = node;
    this.tenure = tenure;
    this.ended = ended;
    this.epoch = tenure.epoch();
    this.number = sim.stamp();
    this.begun = sim.now();
    this.served =
        new ServedPartition(
            PartitionSim.PARTITION,
            SETTINGS,
            node.log().visible(),
            (inode, replicas) -> Result.ok(PartitionSim.XLOCS),
            DirectoryPlacement.WITH_PARENT,
            tenure,
            clock,
            new Incarnation(epoch, number),
            this,
            this);
    boolean waits = sim.keeps(SimRule.RECOVER_BEFORE_READING);
    node.journal()
        .recover(
            highest -> {
              sequence = highest;
              if (waits && !over) {
                acts(() -> served.batches().recovered(highest));
              }
            });
    if (!waits) {
      served.batches().recovered(node.log().batches());
    }
    long grace = sim.keeps(SimRule.WAIT_FOR_OPENS) ? GRACE : 1;
    later(Duration.ofNanos(grace * 1_000), this::graceOver);
  }

  /** Runs an action whose replies are attributed to this Volume. */
  private void acts(Runnable action) {
    sim.acts(this, action);
  }

  void receive(VolumeCommand.Asked command) {
    if (tenure.continues(epoch)) {
      acts(() -> served.ask(command));
    } else {
      command.refuse(Errno.EAGAIN, "another master");
      end();
    }
  }

  private void end() {
    over = true;
    ended.run();
    served.batches().giveUp("another master");
  }

  /** Ends the grace period, and starts rechecking orphans as the reaper does. */
  private void graceOver() {
    served.opens().graceOver();
    remind();
  }

  private void remind() {
    served.namespace().orphans(0, 100).forEach(served.opens()::nameless);
    later(Duration.ofSeconds(1), this::remind);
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
      tenure.survivesFailure();
    } else if (!tenure.continues(epoch)) {
      end();
    } else {
      sequence++;
      acts(served.batches()::committed);
    }
  }

  @Override
  public Room room() {
    return node.hasRoom() ? Room.THERE : Room.NONE;
  }

  @Override
  public void holdsChanged() {}

  @Override
  public void discarded(List<Tree.Garbage> files) {
    files.forEach(f -> sim.discarded(f.inode(), this));
  }

  // ---- partition context

  @Override
  public long nanos() {
    return sim.nanos();
  }

  @Override
  public void later(Duration pause, Runnable action) {
    node.later(
        Math.max(1, pause.toNanos() / 1_000),
        () -> {
          if (!over) {
            served.batches().whenCertain(() -> acts(action), Optional.empty());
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
  public <T> ActorRef<T> nobody() {
    return SimRefs.to(message -> {});
  }

  @Override
  public <T> void ask(
      int partition,
      Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
      Consumer<Result<T>> answer) {
    throw new AssertionError("there is no partition " + partition);
  }

  @Override
  public void tell(PartitionId other, VolumeCommand.Read read) {
    throw new AssertionError("there is no " + other);
  }

  @Override
  public CompletionStage<Result<List<Attributes>>> attributes(
      PartitionId other, List<Long> inodes) {
    throw new AssertionError("there is no " + other);
  }
}
