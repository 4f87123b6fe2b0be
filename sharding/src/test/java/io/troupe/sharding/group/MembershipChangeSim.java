package io.troupe.sharding.group;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.VoterConfiguration;
import io.troupe.testkit.SimEventLoop;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Simulates membership changes with the real leases and logs, in one thread and virtual time. Nodes
 * crash, are partitioned and return, and messages are lost, delayed and duplicated. It checks that
 * committed entries never change, that at most one member may act, and that this member has
 * everything ever acknowledged.
 */
final class MembershipChangeSim {
  private static final int NODES = 6;
  private static final long HOUR = 3_600_000_000L;

  /** A healthy majority must have a master within this time, whatever the others do. */
  private static final long MAX_FAILOVER_SECONDS = 20;

  private static final long SECOND = 1_000_000;

  /** A stable group keeps its master, but messages in flight may still cause an election. */
  private static final int MAX_EXTRA_ELECTIONS = 3;

  final Random random;
  final MembershipProtocolMutant mutant;
  private final List<MembershipSimNode> nodes = new ArrayList<>();
  private final SimEventLoop events;
  private final Set<NodeId> cutOff = new HashSet<>();
  private final List<ReplicatedLogEntry> committedLog = new ArrayList<>();
  private boolean stable;
  private long incarnations;
  private final int crashes;
  private final long snapshotTicks;

  /** Whether all clocks may be an hour ahead for a while. */
  private final boolean jumps;

  /** How long nodes are cut off. */
  private final int outage;

  /** The highest index acknowledged to the application. */
  private long acknowledged;

  // The simulated catalog.
  private int view = 1;
  private List<NodeId> members;
  private List<NodeId> wanted;

  /** Counters that show whether the simulation made progress. */
  int changes;

  int masters;

  MembershipChangeSim(long seed, MembershipProtocolMutant mutant) {
    this.random = new Random(seed * 0x9e3779b97f4a7c15L);
    this.events = new SimEventLoop(random);
    this.mutant = mutant;
    List<NodeId> all = new ArrayList<>();
    for (int i = 0; i < NODES; i++) {
      all.add(new NodeId(new UUID(7, i)));
    }
    crashes = 2 + random.nextInt(20);
    outage = 3 + random.nextInt(60);
    snapshotTicks = random.nextBoolean() ? 10 : 200 + random.nextInt(1_000);
    jumps = random.nextInt(4) == 0;
    members = List.copyOf(all.subList(0, 1 + random.nextInt(3)));
    wanted = members;
    for (NodeId id : all) {
      MembershipSimNode node =
          new MembershipSimNode(id, this, random.nextLong(2 * MembershipSimNode.TIMING.drift()));
      nodes.add(node);
      if (members.contains(id)) {
        node.bootstrap(members);
      }
      every(50_000, node::tick);
    }
    nodes.forEach(MembershipSimNode::start);
    every(SECOND / 4, this::fault);
    every(SECOND * 2, this::changeDesiredMembers);
    every(SECOND / 2, this::reconcile);
  }

  // ---- time and network

  long now() {
    return events.epochMicros();
  }

  void schedule(long micros, Runnable task) {
    events.afterMicros(micros, task);
  }

  private void every(long micros, Runnable task) {
    schedule(
        random.nextLong(micros) + 1,
        new Runnable() {
          @Override
          public void run() {
            task.run();
            schedule(micros, this);
          }
        });
  }

  MembershipSimNode node(NodeId id) {
    return nodes.get((int) id.uuid().getLeastSignificantBits());
  }

  /** Sends a message, which may be lost, delayed or duplicated. */
  void send(NodeId from, NodeId to, Runnable arrival) {
    if (cutOff.contains(from) || cutOff.contains(to) || (!stable && random.nextInt(20) == 0)) {
      return;
    }
    int times = !stable && random.nextInt(30) == 0 ? 2 : 1;
    for (int i = 0; i < times; i++) {
      long delay = 200 + random.nextLong(!stable && random.nextInt(10) == 0 ? SECOND : 5_000);
      schedule(
          delay,
          () -> {
            if (!cutOff.contains(to) && node(to).isUp()) {
              arrival.run();
            }
          });
    }
  }

  void run(long seconds) {
    long end = now() + seconds * SECOND;
    while (now() < end) {
      step();
    }
  }

  /** Runs several steps, because checking for convergence costs more than one step. */
  private void someSteps() {
    for (int i = 0; i < 20; i++) {
      step();
    }
  }

  private void step() {
    events.runNext();
    check();
  }

  // ---- faults and operator actions

  private void fault() {
    if (stable) {
      return;
    }
    MembershipSimNode node = nodes.get(random.nextInt(nodes.size()));
    if (!node.isUp()) {
      if (random.nextInt(2) == 0) {
        node.start();
      }
    } else if (random.nextInt(100) < crashes) {
      node.crash();
    } else if (random.nextInt(8) == 0 && cutOff.size() < 2) {
      cutOff.add(node.id);
    } else if (random.nextInt(outage) == 0) {
      cutOff.clear();
    } else if (random.nextInt(40) == 0 || node.isHanging()) {
      node.hang(!node.isHanging());
    } else if (jumps && random.nextInt(100) == 0) {
      nodes.forEach(n -> n.clockError = n.clockError == 0 ? HOUR : 0);
    }
  }

  /** Randomly changes the desired members. */
  private void changeDesiredMembers() {
    if (stable || random.nextInt(3) == 0) {
      return;
    }
    Set<NodeId> next = new TreeSet<>((a, b) -> a.uuid().compareTo(b.uuid()));
    next.addAll(wanted);
    NodeId one = nodes.get(random.nextInt(nodes.size())).id;
    if (!next.remove(one)) {
      next.add(one);
      if (next.size() > 3) {
        next.remove(wanted.get(random.nextInt(wanted.size())));
      }
    }
    if (!next.isEmpty()) {
      wanted = List.copyOf(next);
    }
  }

  /** Lets nodes read the catalog, and join or leave accordingly. */
  private void reconcile() {
    for (MembershipSimNode node : nodes) {
      boolean assigned = members.contains(node.id) || wanted.contains(node.id);
      if (node.isUp() && !cutOff.contains(node.id) && (stable || random.nextInt(3) > 0)) {
        if (assigned && !node.hasGroup()) {
          node.join(
              members, mutant == MembershipProtocolMutant.SAME_MEMBER_AGAIN ? 0 : ++incarnations);
        } else if (!assigned && node.hasGroup() && node.mayLeave(view)) {
          node.leave();
        }
      }
    }
  }

  /** Records the membership that a master reports. */
  void reported(VoterConfiguration committed) {
    if (committed.view() > view) {
      changes += committed.view() - view;
      view = committed.view();
      members = committed.voters().stream().map(ReplicationGroupSpec::node).toList();
    }
  }

  /** Occasionally requests a hand-over. */
  boolean isMasterToMove() {
    return !stable && random.nextInt(100) == 0;
  }

  /** Whether the only failed nodes are those that the quorum does not need. */
  boolean isStable() {
    return stable;
  }

  boolean isMember(NodeId node) {
    return members.contains(node);
  }

  List<NodeId> wanted() {
    return wanted;
  }

  /** The learners that announce themselves. */
  List<MembershipChangePlan.Learner> waiting() {
    return nodes.stream().flatMap(n -> n.waiting().stream()).toList();
  }

  /**
   * The duration of a snapshot transfer in receiver ticks. For a large partition it is too long for
   * a failover to wait.
   */
  long snapshotTicks() {
    return snapshotTicks;
  }

  boolean reaches(MembershipSimNode from, MembershipSimNode to) {
    return from.isUp() && from.hasGroup() && !cutOff.contains(from.id) && !cutOff.contains(to.id);
  }

  long retainAfter(MembershipSimNode from) {
    return nodes.stream().mapToLong(n -> n.retainAfter(from)).min().orElseThrow();
  }

  void onClockSkew() {
    if (!jumps) {
      throw new AssertionError("clocks are apart");
    }
  }

  // ---- invariants

  void committed(ReplicatedLogEntry entry, GroupMemberId by) {
    int at = (int) entry.index() - 1;
    if (at == committedLog.size()) {
      committedLog.add(entry);
    } else if (at > committedLog.size() || !committedLog.get(at).equals(entry)) {
      throw new AssertionError(by + " commits " + entry + ", but there was " + committedLog);
    }
  }

  void acknowledged(long index) {
    acknowledged = Math.max(acknowledged, index);
  }

  private void check() {
    MembershipSimNode acting = null;
    for (MembershipSimNode node : nodes) {
      if (!node.isUp() || !node.mayAct()) {
        continue;
      }
      if (acting != null) {
        throw new AssertionError("several may act at " + now() + ": " + acting + node);
      }
      acting = node;
      if (node.committed() < acknowledged) {
        throw new AssertionError(node + " may act, and does not know " + acknowledged);
      }
    }
  }

  /**
   * Ends the faults for a majority, while the others are down, isolated or have hung disks. A
   * member of the majority must serve soon, without first copying a snapshot.
   */
  void checkMajority(int staysFor) {
    stable = true;
    cutOff.clear();
    nodes.forEach(n -> n.clockError = 0);
    nodes.forEach(n -> n.hang(false));
    nodes.stream().filter(n -> !n.isUp()).forEach(MembershipSimNode::start);
    Set<NodeId> available = failMinority();
    if (available.isEmpty()) {
      return;
    }
    long end = now() + MAX_FAILOVER_SECONDS * SECOND;
    while (nodes.stream().noneMatch(n -> available.contains(n.id) && n.mayAct())) {
      if (now() > end) {
        throw new AssertionError("nobody serves, but there are " + available + ": " + nodes);
      }
      someSteps();
    }
    // Lagging members are back, and get snapshots from the master.
    checkMasterIsStable(staysFor);
  }

  /**
   * Fails as many nodes as the quorum allows. Returns the others, or none if there is no quorum to
   * begin with.
   */
  private Set<NodeId> failMinority() {
    Set<VoterConfiguration> memberships = new HashSet<>();
    nodes.forEach(n -> memberships.addAll(n.memberships()));
    LogPosition trimPoint =
        nodes.stream().map(MembershipSimNode::trimPoint).max(LogPosition::compareTo).orElseThrow();
    Set<NodeId> available = new HashSet<>(nodes.stream().map(n -> n.id).toList());
    List<MembershipSimNode> shuffled = new ArrayList<>(nodes);
    Collections.shuffle(shuffled, random);
    if (!isMajority(available, trimPoint, memberships)) {
      return Set.of();
    }
    for (MembershipSimNode node : shuffled) {
      available.remove(node.id);
      if (!isMajority(available, trimPoint, memberships)) {
        available.add(node.id);
        continue;
      }
      switch (random.nextInt(3)) {
        case 0 -> node.crash();
        case 1 -> cutOff.add(node.id);
        default -> node.hang(true);
      }
    }
    return available;
  }

  private boolean isMajority(
      Set<NodeId> available, LogPosition trimPoint, Set<VoterConfiguration> memberships) {
    return memberships.stream()
        .allMatch(
            m ->
                m.majority(
                    v -> {
                      MembershipSimNode node = node(ReplicationGroupSpec.node(v));
                      return available.contains(node.id)
                          && node.hasGroup()
                          && node.self().equals(v)
                          && node.isComplete(trimPoint);
                    }));
  }

  /**
   * Ends all faults, and checks that the group soon has the desired members and a stable master.
   */
  void healAndCheck(int staysFor) {
    stable = true;
    cutOff.clear();
    nodes.forEach(n -> n.hang(false));
    nodes.stream().filter(n -> !n.isUp()).forEach(MembershipSimNode::start);
    long end = now() + 300 * SECOND;
    while (!isSettled()) {
      if (now() > end) {
        throw new AssertionError(
            "wanted are " + wanted + ", there are " + members + " in view " + view + ": " + nodes);
      }
      someSteps();
    }
    checkMasterIsStable(staysFor);
  }

  private void checkMasterIsStable(int seconds) {
    int before = masters - 2 * changes; // each membership change causes up to two elections
    run(seconds);
    if (masters - 2 * changes > before + MAX_EXTRA_ELECTIONS) {
      throw new AssertionError("masters change all the time: " + nodes);
    }
  }

  private boolean isSettled() {
    return Set.copyOf(members).equals(Set.copyOf(wanted))
        && nodes.stream().anyMatch(n -> n.mayAct() && members.contains(n.id));
  }

  static Instant instant(long micros) {
    return Instant.EPOCH.plusNanos(micros * 1000);
  }
}
