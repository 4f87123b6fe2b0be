package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseMessage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lease.flease.LeaseEvent;
import io.troupe.lease.flease.LeaseStateMachine;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLogInput;
import io.troupe.sharding.group.GroupMasterLease;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One run of a node that replicates the partition: the real lease core and the real log, connected
 * as the group's actor connects them.
 */
final class SimReplicatedMrcNode {
  private final ReplicatedPartitionSim sim;
  private final SimMrcMachine machine;
  private final LeaseStateMachine leases;
  private final SimPartitionLogMember log;
  private final SimVolumeJournal journal;
  private final ArrayDeque<LeaseEvent> leaseEvents = new ArrayDeque<>();
  private MasterEpoch leaseEpoch = MasterEpoch.NONE;

  /** The last released epoch, for which a renewal may still be in transit. */
  private MasterEpoch pastEpoch = MasterEpoch.NONE;

  private long leasedUntil = Long.MIN_VALUE;
  private @Nullable SimVolumeEntity volume;

  SimReplicatedMrcNode(ReplicatedPartitionSim sim, SimMrcMachine machine) {
    this.sim = sim;
    this.machine = machine;
    long muteFrom =
        sim.isEnabled(ReplicatedPartitionSafetyRule.MUTE_AFTER_A_START)
            ? machine.clock()
            : machine.clock()
                - ReplicatedPartitionSim.TIMING.maxLease()
                - 3 * ReplicatedPartitionSim.TIMING.drift();
    this.leases =
        new LeaseStateMachine(
            machine.id,
            sim.random().nextLong(),
            ReplicatedPartitionSim.TIMING,
            ReplicatedPartitionSim.LIMITS,
            this::enqueueLeaseEvent,
            muteFrom);
    this.log = new SimPartitionLogMember(sim, this, machine.disk);
    this.journal = new SimVolumeJournal(sim, this);
  }

  void start() {
    acquireLease();
    tickLeases();
    tickLog();
  }

  /** Runs an action after a delay, unless the node has stopped by then. */
  void schedule(long delay, Runnable action) {
    sim.schedule(
        delay,
        () -> {
          if (machine.node == this) {
            action.run();
          }
        });
  }

  private void scheduleLeaseTask(long delay, Runnable action) {
    schedule(Math.max(delay, machine.leasesStalledUntil - sim.now()), action);
  }

  private void tickLeases() {
    leases.tick(machine.clock());
    flush();
    scheduleLeaseTask(sim.between(20_000, 40_000), this::tickLeases);
  }

  private void tickLog() {
    log.input(new ReplicatedLogInput.Tick());
    schedule(50_000, this::tickLog);
  }

  SimPartitionLogMember log() {
    return log;
  }

  boolean hasSpace() {
    return !machine.full;
  }

  SimVolumeJournal journal() {
    return journal;
  }

  GroupMemberId member() {
    return machine.member;
  }

  // ---- other nodes

  void send(GroupMemberId to, LogReplicationMessage message) {
    GroupMemberId me = member();
    sim.transmit(machine, sim.machine(to), n -> n.log.received(me, message));
  }

  private void flush() {
    leases.flush(
        (to, batch) -> {
          List<LeaseMessage> copy = List.copyOf(batch);
          sim.transmit(
              machine,
              sim.machine(to),
              n -> n.scheduleLeaseTask(0, () -> n.received(machine.id, copy)));
        });
  }

  private void received(NodeId from, List<LeaseMessage> messages) {
    leases.receive(from, messages, machine.clock());
    flush();
  }

  // ---- lease handling, as in the group's actor

  private void acquireLease() {
    leases.open(ReplicatedPartitionSim.CELL, 1, MasterEpoch.NONE, machine.clock());
    leases.acquire(
        ReplicatedPartitionSim.CELL,
        sim.view(),
        ReplicatedPartitionSim.TIMING.maxLease(),
        true,
        machine.clock());
    flush();
  }

  /** Delivers lease events asynchronously and in order. */
  private void enqueueLeaseEvent(LeaseEvent event) {
    leaseEvents.add(event);
    scheduleLeaseTask(sim.between(1, 1_000), () -> onLeaseEvent(leaseEvents.remove()));
  }

  private void onLeaseEvent(LeaseEvent event) {
    switch (event) {
      case LeaseEvent.Granted granted when granted.epoch().equals(pastEpoch) -> {}
      case LeaseEvent.Granted granted -> {
        boolean won = !granted.epoch().equals(leaseEpoch);
        leaseEpoch = granted.epoch();
        leasedUntil = granted.until();
        confirm();
        if (won) {
          log.input(new ReplicatedLogInput.LeaseGained());
        }
      }
      case LeaseEvent.Lost lost -> {
        if (lost.epoch().equals(leaseEpoch)) {
          stopActing();
        }
        confirm();
      }
      case LeaseEvent.Unopened u -> acquireLease();
      case LeaseEvent.Refused r -> {}
      case LeaseEvent.Outdated o -> throw new AssertionError("members stay: " + o);
      case LeaseEvent.ClockSetBack back -> throw new AssertionError("clocks are sound: " + back);
      case LeaseEvent.ClockSkew apart -> throw new AssertionError("clocks are sound: " + apart);
    }
  }

  private void confirm() {
    leases.confirm(ReplicatedPartitionSim.CELL, machine.clock());
    flush();
  }

  private void stopActing() {
    pastEpoch = leaseEpoch;
    leaseEpoch = MasterEpoch.NONE;
    leasedUntil = Long.MIN_VALUE;
    log.input(new ReplicatedLogInput.LeaseLost());
  }

  /** Stops first, then gives the lease up, and tries for it again after a while. */
  void release(Optional<GroupMemberId> successor) {
    MasterEpoch held = leaseEpoch;
    stopActing();
    if (!held.equals(MasterEpoch.NONE)) {
      leases.release(
          ReplicatedPartitionSim.CELL,
          held,
          successor.map(m -> sim.machine(m).id),
          machine.clock());
      flush();
      schedule(500_000, this::acquireLease);
    }
  }

  void handOver(GroupMemberId successor) {
    log.input(new ReplicatedLogInput.Transfer(successor));
  }

  /** Returns this node's mastership as the Volume sees it. */
  GroupMasterLease mastership() {
    long epoch = log.servingEpoch();
    if (epoch == 0 && !sim.isEnabled(ReplicatedPartitionSafetyRule.RECOVER_BEFORE_SERVING)) {
      epoch = leaseEpoch.number();
    }
    if (epoch == 0) {
      return GroupMasterLease.NONE;
    }
    if (!sim.isEnabled(ReplicatedPartitionSafetyRule.ANSWER_UNDER_THE_LEASE)) {
      return new GroupMasterLease(new MasterEpoch(epoch), Instant.MAX);
    }
    return leasedUntil == Long.MIN_VALUE
        ? new GroupMasterLease(new MasterEpoch(epoch), Instant.MIN)
        : new GroupMasterLease(new MasterEpoch(epoch), instant(leasedUntil));
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  // ---- the Volume

  /**
   * Delivers a request. Like the entity, a Volume starts when it may serve and ends with its epoch.
   */
  void ask(VolumeCommand.Asked request) {
    Clock clock = ((InstantSource) () -> instant(machine.clock())).withZone(ZoneOffset.UTC);
    SimPartitionLeadership leadership =
        new SimPartitionLeadership(
            this::mastership,
            () -> true,
            () -> false,
            () -> release(Optional.empty()),
            () -> false,
            clock);
    if (volume == null) {
      if (leadership.epoch().equals(MasterEpoch.NONE)) {
        request.refuse(Errno.EAGAIN, "no master");
        return;
      }
      volume = new SimVolumeEntity(sim, this, leadership, clock, () -> volume = null);
    }
    volume.receive(request);
  }
}
