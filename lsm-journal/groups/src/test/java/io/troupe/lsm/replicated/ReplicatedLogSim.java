package io.troupe.lsm.replicated;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a group in one thread, with lost, duplicated, delayed and reordered messages, crashes,
 * several simultaneous lease holders and membership changes. It checks that committed entries never
 * change, that a serving master has them all, that only committed entries are acknowledged, and
 * that no member replies in an epoch before its promise is on disk.
 */
final class ReplicatedLogSim {

  private static final int MAX_MESSAGES = 60;

  /** In steps; ten steps are one retry interval. */
  private static final int MAX_FAILOVER_STEPS = 1_000;

  /** Ten retry intervals, the 2 s after which a node cancels the hand-over that it requested. */
  private static final int HAND_OVER_STEPS = 100;

  private record Envelope(GroupMemberId from, GroupMemberId to, LogReplicationMessage message) {}

  private record Shipment(GroupMemberId from, GroupMemberId to, SimSnapshot snapshot) {}

  private final Random random;
  private final LogProtocolMutant mutant;
  private final Map<GroupMemberId, SimulatedLogMember> members = new HashMap<>();
  private final List<GroupMemberId> ids = new ArrayList<>();
  private final List<Envelope> network = new ArrayList<>();
  private final List<Shipment> shipments = new ArrayList<>();
  private final Set<GroupMemberId> cutOff = new HashSet<>();

  /** Members whose disk hangs. */
  private final Set<GroupMemberId> hanging = new HashSet<>();

  private @Nullable GroupMemberId successor;

  /** All entries that any member has reported as committed. */
  private final List<ReplicatedLogEntry> committedLog = new ArrayList<>();

  private final Map<GroupMemberId, Long> reportedCommit = new HashMap<>();
  private long now;
  private int proposed;
  private final int crashes;
  private final int leases;
  private int served;
  private long newestServed;

  ReplicatedLogSim(long seed, LogProtocolMutant mutant) {
    this.random = new Random(seed);
    this.mutant = mutant;
    int all = 3 + random.nextInt(3);
    var settings = new LogReplicationSettings(100, 1 + random.nextInt(6));
    crashes = random.nextInt(20);
    leases = 2 + random.nextInt(30);
    for (int i = 0; i < all; i++) {
      ids.add(new GroupMemberId("m" + i));
    }
    var first =
        new VoterConfiguration(Set.copyOf(ids.subList(0, 1 + random.nextInt(Math.min(all, 4)))));
    for (GroupMemberId id : ids) {
      var member = new SimulatedLogMember(id, settings, first, mutant);
      members.put(id, member);
      member.start();
      reportedCommit.put(id, 0L);
    }
  }

  private String members() {
    var text = new StringBuilder();
    for (GroupMemberId id : ids) {
      SimulatedLogMember member = member(id);
      text.append(id).append(member.leaseHeld ? " holds the lease, " : " ");
      text.append(member.isUp() ? member.core().toString() : "down").append("; ");
    }
    return text.toString();
  }

  private SimulatedLogMember member(GroupMemberId id) {
    return Objects.requireNonNull(members.get(id));
  }

  int committed() {
    return committedLog.size();
  }

  int served() {
    return served;
  }

  void run(int steps) {
    for (int i = 0; i < steps; i++) {
      step();
    }
  }

  /**
   * Ends the faults for a majority, while the others are down, isolated or have hung disks, and
   * snapshots never arrive. A member of the majority must still serve soon.
   */
  void checkMajority() {
    cutOff.clear();
    for (GroupMemberId id : ids) {
      if (!member(id).isUp()) {
        crashOrStart(member(id));
      }
    }
    if (!chooseFaultyMinority()) {
      return;
    }
    int holders = 0;
    for (GroupMemberId id : ids) {
      SimulatedLogMember member = member(id);
      if (member.isUp() && member.leaseHeld && (cutOff.contains(id) || holders++ > 0)) {
        lease(member, false);
      }
    }
    for (int i = 0; i < MAX_FAILOVER_STEPS && !isServedByMajority(); i++) {
      giveLease();
      faultFreeStep(false);
      if (i == HAND_OVER_STEPS) {
        cancelHandOvers();
      }
      for (GroupMemberId id : hanging) {
        if (i % 10 == 0 && member(id).core().isServing()) {
          // a hung disk goes unnoticed without writes
          propose(member(id), new ReplicatedLogEntry.Batch(new byte[] {2}));
        }
      }
    }
    if (!isServedByMajority()) {
      throw new AssertionError(
          "nobody serves while " + unavailable() + " are away or hang: " + members());
    }
  }

  /** The log waits for a requested successor without a limit, so the requester must set one. */
  private void cancelHandOvers() {
    for (GroupMemberId id : ids) {
      if (member(id).isUp()) {
        input(member(id), new ReplicatedLogInput.Transfer(id));
      }
    }
  }

  /**
   * Fails as many members as possible, while those that need no snapshot remain a majority of every
   * membership that may be in effect. A member that needs a snapshot may still get the lease.
   *
   * @return false if there is no such majority even without failures
   */
  private boolean chooseFaultyMinority() {
    Set<VoterConfiguration> memberships = new HashSet<>();
    long base = ids.stream().mapToLong(id -> member(id).core().base().index()).max().orElseThrow();
    LogPosition newest =
        base == 0 ? LogPosition.START : committedLog.get((int) base - 1).position();
    Set<GroupMemberId> complete = new HashSet<>(ids);
    complete.removeIf(id -> !member(id).core().contains(newest));
    for (GroupMemberId id : ids) {
      ReplicatedLog core = member(id).core();
      for (long i = core.committed(); i <= core.last().index(); i++) {
        memberships.add(core.membershipAt(i));
      }
    }
    if (!memberships.stream().allMatch(m -> m.majority(complete::contains))) {
      return false;
    }
    List<GroupMemberId> shuffled = new ArrayList<>(ids);
    Collections.shuffle(shuffled, random);
    for (GroupMemberId id : shuffled) {
      Set<GroupMemberId> rest = new HashSet<>(complete);
      rest.removeAll(unavailable());
      rest.remove(id);
      if (memberships.stream().allMatch(m -> m.majority(rest::contains))) {
        switch (random.nextInt(3)) {
          case 0 -> {
            crashOrStart(member(id));
            cutOff.add(id);
          }
          case 1 -> cutOff.add(id);
          default -> hanging.add(id);
        }
      }
    }
    return true;
  }

  private Set<GroupMemberId> unavailable() {
    Set<GroupMemberId> unavailable = new HashSet<>(cutOff);
    unavailable.addAll(hanging);
    return unavailable;
  }

  private boolean isServedByMajority() {
    return ids.stream()
        .anyMatch(
            id ->
                !unavailable().contains(id)
                    && member(id).leaseHeld
                    && member(id).core().isServing());
  }

  /** Grants a free lease, preferring the named successor if it is available. */
  private void giveLease() {
    if (ids.stream().noneMatch(id -> member(id).leaseHeld)) {
      GroupMemberId next = successor == null ? ids.get(random.nextInt(ids.size())) : successor;
      successor = null;
      if (member(next).isUp() && !cutOff.contains(next)) {
        lease(member(next), true); // a non-voter releases it
      }
    }
  }

  /**
   * Ends all faults, and checks that a voter soon serves, accepts proposals, and all voters
   * converge.
   */
  void healAndCheck() {
    cutOff.clear();
    hanging.clear();
    for (GroupMemberId id : ids) {
      SimulatedLogMember member = member(id);
      if (!member.isUp()) {
        member.start();
      }
      if (member.leaseHeld) {
        lease(member, false);
      }
    }
    SimulatedLogMember leader = null;
    for (int i = 0; i < 20_000 && leader == null; i++) {
      giveLease();
      faultFreeStep(true);
      for (GroupMemberId id : ids) {
        if (member(id).leaseHeld && member(id).core().isServing()) {
          leader = member(id);
        }
      }
    }
    if (leader == null) {
      throw new AssertionError("nobody serves after the faults ended: " + members());
    }
    int before = committedLog.size();
    propose(leader, new ReplicatedLogEntry.Batch(new byte[] {1}));
    long end = leader.core().last().index();
    Set<GroupMemberId> voters = leader.core().membership().voters();
    SimulatedLogMember last = leader;
    for (int i = 0;
        i < 20_000
            && !voters.stream()
                .allMatch(v -> member(v).core().committed() >= last.core().last().index());
        i++) {
      faultFreeStep(true);
    }
    for (GroupMemberId voter : voters) {
      if (member(voter).core().committed() < end) {
        throw new AssertionError(voter + " did not catch up to " + end);
      }
    }
    if (committedLog.size() <= before) {
      throw new AssertionError("nothing was committed after the faults ended");
    }
  }

  private void faultFreeStep(boolean snapshotsArrive) {
    now += 10;
    if (!network.isEmpty()) {
      deliver(network.removeFirst());
    }
    if (snapshotsArrive && !shipments.isEmpty()) {
      deliverSnapshot(shipments.removeFirst());
    }
    for (GroupMemberId id : ids) {
      SimulatedLogMember member = member(id);
      if (!member.isUp()) {
        continue;
      }
      while (member.hasWrites() && !hanging.contains(id)) {
        input(member, new ReplicatedLogInput.Persisted(member.finishWrite()));
      }
      if (random.nextInt(10) == 0) {
        input(member, new ReplicatedLogInput.Tick());
      }
    }
  }

  private void step() {
    now += random.nextInt(20);
    SimulatedLogMember member = member(ids.get(random.nextInt(ids.size())));
    int dice = random.nextInt(1000);
    if (dice < 500) {
      if (!network.isEmpty()) {
        int which = random.nextInt(3) == 0 ? random.nextInt(network.size()) : 0;
        Envelope envelope = network.remove(which);
        if (random.nextInt(20) == 0) {
          network.add(envelope); // twice
        }
        deliver(envelope);
      }
      return;
    }
    if (dice < 500 + crashes) {
      crashOrStart(member);
      return;
    }
    if (!member.isUp()) {
      return;
    }
    if (dice < 720) {
      if (member.hasWrites()) {
        input(member, new ReplicatedLogInput.Persisted(member.finishWrite()));
      }
    } else if (dice < 820) {
      input(member, new ReplicatedLogInput.Tick());
    } else if (dice < 920) {
      if (member.core().isServing()) {
        propose(member, new ReplicatedLogEntry.Batch(new byte[] {(byte) proposed++}));
      }
    } else if (dice < 920 + leases) {
      lease(member, !member.leaseHeld);
    } else if (dice < 955) {
      if (!cutOff.remove(member.id) && cutOff.size() < ids.size() - 1) {
        cutOff.add(member.id);
      }
    } else if (dice < 970) {
      changeMembership(member);
    } else if (dice < 980) {
      compact(member);
    } else if (dice < 990) {
      if (!shipments.isEmpty()) {
        deliverSnapshot(shipments.remove(random.nextInt(shipments.size())));
      }
    } else if (!network.isEmpty()) {
      network.remove(random.nextInt(network.size())); // lost
    }
  }

  private void crashOrStart(SimulatedLogMember member) {
    if (member.isUp()) {
      member.crash(random);
    } else {
      member.start();
      reportedCommit.put(member.id, 0L);
    }
  }

  private void lease(SimulatedLogMember member, boolean gained) {
    member.leaseHeld = gained;
    input(
        member, gained ? new ReplicatedLogInput.LeaseGained() : new ReplicatedLogInput.LeaseLost());
  }

  private void propose(SimulatedLogMember member, ReplicatedLogEntry.Content content) {
    input(member, new ReplicatedLogInput.Propose(content));
  }

  private void changeMembership(SimulatedLogMember member) {
    if (!member.core().isServing()) {
      return;
    }
    GroupMemberId other = ids.get(random.nextInt(ids.size()));
    VoterConfiguration now = member.core().membership();
    if (now.voters().contains(other)) {
      if (now.voters().size() > 1) {
        propose(member, new ReplicatedLogEntry.Members(now.without(other)));
      }
    } else if (random.nextBoolean()) {
      input(member, new ReplicatedLogInput.Learner(other, true));
    } else {
      propose(member, new ReplicatedLogEntry.Members(now.with(other)));
    }
    if (random.nextInt(4) == 0) {
      input(member, new ReplicatedLogInput.Transfer(other));
    }
  }

  private void compact(SimulatedLogMember member) {
    long committed = member.core().committed();
    if (committed > 0) {
      long upTo = 1 + random.nextLong(committed);
      if (upTo > member.snapshot().position().index() && member.compact(upTo)) {
        input(member, new ReplicatedLogInput.Compacted(upTo));
      }
    }
  }

  private void deliverSnapshot(Shipment shipment) {
    SimulatedLogMember member = member(shipment.to());
    if (member.isUp()
        && !cutOff.contains(shipment.to())
        && !cutOff.contains(shipment.from())
        && member.core().wantsSnapshot(shipment.snapshot().position())) {
      checkPrefix(shipment.snapshot().entries());
      member.install(shipment.snapshot());
      long index = shipment.snapshot().position().index();
      reportedCommit.merge(member.id, index, Math::max);
      input(
          member,
          new ReplicatedLogInput.SnapshotInstalled(
              shipment.snapshot().position(), shipment.snapshot().membership()));
    }
  }

  private void deliver(Envelope envelope) {
    SimulatedLogMember to = member(envelope.to());
    if (to.isUp() && !cutOff.contains(envelope.to()) && !cutOff.contains(envelope.from())) {
      LogReplicationMessage message = mutated(to, envelope.message());
      input(to, new ReplicatedLogInput.Received(envelope.from(), message));
      if (mutant == LogProtocolMutant.MINORITY_COMMITS
          && message instanceof LogReplicationMessage.Appended) {
        for (GroupMemberId id : ids) {
          input(to, new ReplicatedLogInput.Received(id, message));
        }
      }
    }
  }

  private LogReplicationMessage mutated(SimulatedLogMember to, LogReplicationMessage message) {
    if (mutant == LogProtocolMutant.LONGEST_LOG_IGNORED
        && message instanceof LogReplicationMessage.Promised promised) {
      return new LogReplicationMessage.Promised(
          promised.epoch(), LogPosition.START, promised.votes());
    }
    if (message instanceof LogReplicationMessage.Append append) {
      if (mutant == LogProtocolMutant.OLD_EPOCHS_TAKEN && !to.core().isServing()) {
        return new LogReplicationMessage.Append(
            append.epoch() + 1000, append.after(), append.entries(), append.committed());
      }
      if (mutant == LogProtocolMutant.POSITION_NOT_CHECKED
          && append.after().index() <= to.core().last().index()
          && append.after().index() >= to.snapshot().position().index()
          && append.after().index() > 0) {
        LogPosition own = to.entry(append.after().index()).position();
        boolean ordered =
            append.entries().isEmpty() || append.entries().getFirst().epoch() >= own.epoch();
        return ordered
            ? new LogReplicationMessage.Append(
                append.epoch(), own, append.entries(), append.committed())
            : append;
      }
    }
    return message;
  }

  private void input(SimulatedLogMember member, ReplicatedLogInput input) {
    var inputs = new ArrayDeque<ReplicatedLogInput>(List.of(input));
    while (!inputs.isEmpty()) {
      for (ReplicatedLogAction effect : member.core().on(inputs.remove(), now)) {
        execute(member, effect, inputs);
      }
    }
  }

  private void execute(
      SimulatedLogMember member,
      ReplicatedLogAction effect,
      ArrayDeque<ReplicatedLogInput> inputs) {
    switch (effect) {
      case ReplicatedLogAction.PersistPromise promise -> {
        member.persistPromise(promise);
        acknowledgeEarlyIfMutant(promise.ticket(), inputs);
      }
      case ReplicatedLogAction.PersistEntries entries -> {
        member.persistEntries(entries);
        acknowledgeEarlyIfMutant(entries.ticket(), inputs);
      }
      case ReplicatedLogAction.Send(GroupMemberId to, LogReplicationMessage message) -> {
        checkPromiseDurable(member, message);
        send(member.id, to, message);
      }
      case ReplicatedLogAction.Ship ship -> {
        List<ReplicatedLogEntry> entries = member.entries(ship.after(), ship.upTo());
        send(
            member.id,
            ship.to(),
            ship.fetched()
                ? new LogReplicationMessage.Fetched(ship.epoch(), ship.after(), entries)
                : new LogReplicationMessage.Append(
                    ship.epoch(), ship.after(), entries, ship.committed()));
      }
      case ReplicatedLogAction.ShipSnapshot(GroupMemberId to, long epoch) -> {
        if (shipments.size() < 10) {
          shipments.add(new Shipment(member.id, to, member.snapshot()));
        }
      }
      case ReplicatedLogAction.Commit(long index) -> commit(member, index);
      case ReplicatedLogAction.Serve serve -> {
        served++;
        // A stale master does not know yet that it is deposed; the lease prevents it from serving
        // reads.
        boolean newest = serve.epoch() > newestServed;
        newestServed = Math.max(newestServed, serve.epoch());
        if (newest && member.core().committed() < committedLog.size()) {
          throw new AssertionError(
              member.id
                  + " serves with "
                  + member.core().committed()
                  + " of "
                  + committedLog.size());
        }
      }
      case ReplicatedLogAction.StopServing stop -> {}
      case ReplicatedLogAction.Rejected rejected -> {}
      case ReplicatedLogAction.ReleaseLease(var to)
          when to.isPresent() && mutant == LogProtocolMutant.LEASE_KEPT -> {}
      case ReplicatedLogAction.ReleaseLease(var to) -> {
        successor = to.orElse(null);
        inputs.add(new ReplicatedLogInput.LeaseLost());
        member.leaseHeld = false;
      }
    }
  }

  /**
   * Checks that a reply's epoch is durably promised. Skipped for mutants, which must be detected by
   * their consequences.
   */
  private void checkPromiseDurable(SimulatedLogMember member, LogReplicationMessage message) {
    boolean binding =
        message instanceof LogReplicationMessage.Promised
            || message instanceof LogReplicationMessage.Appended;
    if (binding && mutant == LogProtocolMutant.NONE && member.promisedOnDisk() < message.epoch()) {
      throw new AssertionError(
          member.id + " says " + message + ", but keeps only " + member.promisedOnDisk());
    }
  }

  private void acknowledgeEarlyIfMutant(long ticket, ArrayDeque<ReplicatedLogInput> inputs) {
    if (mutant == LogProtocolMutant.ANSWER_BEFORE_DISK) {
      inputs.add(new ReplicatedLogInput.Persisted(ticket));
    }
  }

  private void send(GroupMemberId from, GroupMemberId to, LogReplicationMessage message) {
    if (network.size() >= MAX_MESSAGES) {
      network.remove(random.nextInt(network.size()));
    }
    network.add(new Envelope(from, to, message));
  }

  private void commit(SimulatedLogMember member, long index) {
    for (long i = reportedCommit.getOrDefault(member.id, 0L) + 1; i <= index; i++) {
      ReplicatedLogEntry entry = member.entry(i);
      if (i <= committedLog.size()) {
        assertSameEntry(committedLog.get((int) i - 1), entry, member.id);
      } else if (i == committedLog.size() + 1) {
        committedLog.add(entry);
      } else {
        throw new AssertionError(member.id + " commits " + i + " after " + committedLog.size());
      }
    }
    reportedCommit.put(member.id, index);
  }

  private void checkPrefix(List<ReplicatedLogEntry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      assertSameEntry(committedLog.get(i), entries.get(i), new GroupMemberId("snapshot"));
    }
  }

  private static void assertSameEntry(
      ReplicatedLogEntry committed, ReplicatedLogEntry other, GroupMemberId by) {
    if (!committed.equals(other)) {
      throw new AssertionError("committed " + committed + ", but " + by + " has " + other);
    }
  }
}
