package io.troupe.mrc.volume;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.journal.MetadataBatchEvent;
import io.troupe.mrc.namespace.PartitionMetadataReader;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A {@link VolumeEntity} without an actor: its {@link MetadataPartitionServer}, over the simulated
 * journal.
 */
final class SimVolumeEntity extends SimPartitionProcess {
  /** How long after its start the Volume treats every file as possibly open, in microseconds. */
  static final long GRACE = 2_000_000;

  private final ReplicatedPartitionSim sim;
  private final SimReplicatedMrcNode node;
  private final SimPartitionLeadership leadership;
  private final Runnable ended;
  private final MasterEpoch epoch;
  final long number;
  final long startMicros;

  /** The sequence number of the last event that the committer knows. */
  private long sequence;

  SimVolumeEntity(
      ReplicatedPartitionSim sim,
      SimReplicatedMrcNode node,
      SimPartitionLeadership leadership,
      Clock clock,
      Runnable ended) {
    super(
        sim.events,
        Setup.withoutOsds(ReplicatedPartitionSim.PARTITION, 8, DirectoryPlacement.WITH_PARENT),
        node.log().visible(),
        leadership,
        clock,
        new PartitionServerIncarnation(leadership.epoch(), sim.stamp(), 0));
    this.sim = sim;
    this.node = node;
    this.leadership = leadership;
    this.ended = ended;
    this.epoch = leadership.epoch();
    this.number = incarnation.number();
    this.startMicros = sim.now();
    server.applyPolicy(ReplicatedPartitionSim.POLICY, ProtocolVersions.NEWEST);
    boolean waits = sim.isEnabled(ReplicatedPartitionSafetyRule.RECOVER_BEFORE_READING);
    node.journal()
        .recover(
            highest -> {
              sequence = highest;
              if (waits && !isOver) {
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
    isOver = true;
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
  public void commit(MetadataBatchEvent event) {
    node.journal().write(() -> sequence + 1, event, this::committed);
  }

  private void committed(boolean done) {
    if (isOver) {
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
  public void discarded(List<PartitionMetadataReader.DeletedFile> files) {
    files.forEach(f -> sim.discarded(f.inode(), this));
  }

  // ---- partition context

  @Override
  public void schedule(Duration pause, Runnable action) {
    node.schedule(
        Math.max(1, pause.toNanos() / 1_000),
        () -> {
          if (!isOver) {
            server.batches().whenRecovered(() -> runAsCurrent(action), Optional.empty());
          }
        });
  }
}
