package io.troupe.lsm.group;

import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.LogReplicationSettings;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a group of real engines on simulated disks, in one thread. Faults include lost,
 * duplicated and reordered messages, power failures, full disks, several simultaneous lease
 * holders, membership changes and partitions. Logs are so short that isolated members need
 * snapshots. Fault phases alternate with quiet ones, so that data gets committed that could be
 * lost.
 */
final class GroupSim implements GroupSimNode.Environment {

  private static final int MAX_MESSAGES = 80;
  private static final int MAX_CONVERGENCE_STEPS = 30_000;

  /** In steps; ten steps are one retry interval. */
  private static final int MAX_FAILOVER_STEPS = 3_000;

  private record Envelope(
      GroupMemberId from,
      GroupMemberId to,
      ReplicationGroupMessage message,
      long replicatedToAll) {}

  private final Random random;
  private final ReferenceLogModel model = new ReferenceLogModel();
  private final List<GroupSimNode> nodes = new ArrayList<>();
  private final Map<GroupMemberId, GroupSimNode> byId = new HashMap<>();
  private final List<Envelope> network = new ArrayList<>();
  private final Set<GroupMemberId> cutOff = new HashSet<>();

  /** Members whose disk hangs. */
  private final Set<GroupMemberId> hanging = new HashSet<>();

  private @Nullable GroupMemberId successor;
  private final int crashes;
  private final int leases;
  private boolean faultPhase;
  private boolean healed;

  /** Whether a batch that needs no space was committed. */
  private boolean freed;

  private int phaseSteps;
  private long now;
  private long transfers;
  private int proposed;
  private int installed;
  private int finished;
  private @Nullable AssertionError broken;

  GroupSim(long seed) throws IOException {
    random = new Random(seed * 0x9e3779b97f4a7c15L);
    int all = 3 + random.nextInt(3);
    crashes = random.nextInt(5);
    leases = 1 + random.nextInt(6);
    List<GroupMemberId> ids = new ArrayList<>();
    for (int i = 0; i < all; i++) {
      ids.add(new GroupMemberId("m" + i));
    }
    var first =
        new VoterConfiguration(Set.copyOf(ids.subList(0, 1 + random.nextInt(Math.min(all, 4)))));
    var log = new LogReplicationSettings(100, 1 + random.nextInt(6));
    var limits = new LogRetentionLimits(1 + random.nextInt(10), 200 + random.nextInt(2000));
    int cache = random.nextInt(600);
    int message = 50 + random.nextInt(400);
    for (GroupMemberId id : ids) {
      var settings =
          new ReplicationGroupSettings(
              GroupSimNode.GROUP,
              id,
              GroupSimWorkload.RANGES,
              log,
              limits,
              8,
              4000,
              cache,
              3000,
              message);
      var node = new GroupSimNode(id, settings, first, this, model, random);
      nodes.add(node);
      byId.put(id, node);
      node.create();
      node.start();
    }
  }

  ReferenceLogModel model() {
    return model;
  }

  int installations() {
    return installed;
  }

  /** The number of interrupted installations that were finished at a restart. */
  int finishedAtStart() {
    return finished;
  }

  @Override
  public void send(GroupMemberId from, GroupMemberId to, ReplicationGroupMessage message) {
    if (network.size() >= MAX_MESSAGES) {
      network.remove(random.nextInt(network.size()));
    }
    GroupSimNode sender = Objects.requireNonNull(byId.get(from));
    network.add(
        new Envelope(from, to, message, sender.isUp() ? sender.member().replicatedToAll() : 0));
  }

  @Override
  public void released(Optional<GroupMemberId> to) {
    successor = to.orElse(null);
  }

  @Override
  public long now() {
    return now;
  }

  @Override
  public long transferId() {
    return ++transfers;
  }

  /** Often schedules a power failure at a random disk operation of the installation. */
  @Override
  public void installing(GroupSimNode node) {
    if (!healed && random.nextInt(3) == 0) {
      node.disk().losePowerAt(node.disk().operations() + random.nextInt(12));
    }
  }

  @Override
  public void installed(boolean afterStart) {
    installed++;
    if (afterStart) {
      finished++;
    }
  }

  void run(int steps) throws IOException {
    for (int i = 0; i < steps; i++) {
      step();
      if (broken != null) {
        throw broken;
      }
    }
  }

  private GroupSimNode randomNode() {
    return nodes.get(random.nextInt(nodes.size()));
  }

  private boolean chance(int ofThousand) {
    return random.nextInt(1000) < ofThousand;
  }

  private void step() throws IOException {
    now += random.nextInt(20);
    if (--phaseSteps <= 0) {
      changePhase();
    }
    fault();
    for (GroupSimNode node : nodes) {
      if (node.isUp() && node.disk().isDead()) {
        node.crash();
      } else if (!node.isUp() && chance(faultPhase ? 20 : 100)) {
        start(node);
      }
    }
    giveLease();
    int dice = random.nextInt(100);
    if (dice < 40) {
      for (int left = 1 + random.nextInt(5); left > 0; left--) {
        deliver();
      }
      return;
    }
    GroupSimNode node = randomNode();
    if (!node.isUp()) {
      return;
    }
    if (dice < 75) {
      for (int left = 1 + random.nextInt(8); left > 0; left--) {
        work(node);
      }
    } else if (dice < 84) {
      node.member().tick();
    } else if (dice < 97) {
      for (int left = 1 + random.nextInt(4); left > 0; left--) {
        nodes.stream().filter(GroupSimNode::isUp).forEach(this::propose);
      }
    } else if (random.nextInt(3) == 0) {
      node.check(); // reads the whole state
    }
  }

  /** Completes disk writes, or runs a queued task or read. */
  private void work(GroupSimNode node) {
    int dice = random.nextInt(10);
    if (dice < 4) {
      runTask(node);
    } else if (dice < 6) {
      runRead(node);
    } else {
      node.store().write(1 + random.nextInt(3));
    }
  }

  /** Starts a quiet or a fault phase, often with an isolated member. */
  private void changePhase() {
    phaseSteps = 30 + random.nextInt(120);
    faultPhase = random.nextInt(3) == 0;
    cutOff.clear();
    for (int left = random.nextInt(3); left > 0; left--) {
      GroupSimNode node = randomNode();
      if (faultPhase || !node.leaseHeld) {
        cutOff.add(node.id);
      }
    }
    for (GroupSimNode node : nodes) {
      if (node.isUp()) {
        node.store().full(faultPhase && random.nextInt(6) == 0);
        node.store().busy(faultPhase && random.nextInt(10) == 0);
      }
    }
  }

  private void fault() throws IOException {
    GroupSimNode node = randomNode();
    if (!network.isEmpty() && chance(faultPhase ? 60 : 5)) {
      network.remove(random.nextInt(network.size())); // lost
    }
    if (!node.isUp()) {
      return;
    }
    if (chance(faultPhase ? crashes : crashes / 6)) {
      node.crash();
    } else if (chance(faultPhase ? 10 : 2)) {
      node.disk().losePowerAt(node.disk().operations() + random.nextInt(30));
    } else if (chance(faultPhase ? leases : leases / 10)) {
      lease(node, !node.leaseHeld);
    } else if (chance(10)) {
      changeMembership(node);
    } else if (chance(5)) {
      node.store().runBackgroundWork();
    }
  }

  /** Grants the lease if no member holds it. A fault phase may leave several holders or none. */
  private void giveLease() {
    if (chance(faultPhase ? 20 : 150) && nodes.stream().noneMatch(node -> node.leaseHeld)) {
      GroupSimNode node = randomNode();
      if (node.isUp()) {
        lease(node, true);
      }
    }
  }

  private void start(GroupSimNode node) throws IOException {
    if (random.nextInt(faultPhase ? 3 : 8) == 0) {
      node.disk().losePowerAt(random.nextInt(80));
    }
    node.start();
  }

  private static void runTask(GroupSimNode node) {
    Runnable task = node.tasks.poll();
    if (task != null) {
      task.run();
    }
  }

  private void runRead(GroupSimNode node) {
    if (!node.reads.isEmpty()) {
      node.reads.remove(random.nextInt(node.reads.size())).run();
    }
  }

  private static void lease(GroupSimNode node, boolean gained) {
    node.leaseHeld = gained;
    if (gained) {
      node.member().leaseGained();
    } else {
      node.member().leaseLost();
    }
  }

  private void propose(GroupSimNode node) {
    if (!node.member().isServing()) {
      return;
    }
    propose(node, GroupSimWorkload.change(random, ++proposed, node.store()::index));
  }

  private void propose(GroupSimNode node, WriteBatch batch) {
    byte[] bytes = PortableBatchCodec.encode(batch, GroupSimWorkload.RANGES);
    var unused =
        node.member()
            .propose(batch)
            .whenComplete(
                (index, refused) -> {
                  if (refused == null) {
                    freed |= !batch.grows();
                    acknowledged(node, index, bytes);
                  }
                });
  }

  /**
   * Checks an acknowledgement. Failures are saved, because the future's callback would swallow
   * them.
   */
  private void acknowledged(GroupSimNode node, long index, byte[] bytes) {
    try {
      model.acknowledged(index, bytes);
      if (node.member().applied() < index) {
        throw new AssertionError(index + " is acknowledged, but not applied");
      }
    } catch (AssertionError e) {
      broken = e;
    }
  }

  private void changeMembership(GroupSimNode node) {
    if (!node.member().isServing()) {
      return;
    }
    GroupMemberId other = randomNode().id;
    VoterConfiguration now = node.member().membership();
    if (now.voters().contains(other)) {
      if (now.voters().size() > 1) {
        var unused = node.member().changeMembership(now.without(other));
      }
    } else if (random.nextBoolean()) {
      node.member().setLearner(other, true);
    } else {
      var unused = node.member().changeMembership(now.with(other));
    }
    if (random.nextInt(4) == 0) {
      node.member().transfer(other);
    }
  }

  private void deliver() throws IOException {
    if (network.isEmpty()) {
      return;
    }
    int which = random.nextInt(4) == 0 ? random.nextInt(network.size()) : 0;
    Envelope envelope = network.remove(which);
    if (random.nextInt(20) == 0) {
      network.add(envelope); // twice
    }
    GroupSimNode to = Objects.requireNonNull(byId.get(envelope.to()));
    if (to.isUp() && !cutOff.contains(envelope.to()) && !cutOff.contains(envelope.from())) {
      if (envelope.message()
          instanceof ReplicationGroupMessage.OfLog(LogReplicationMessage.Append _)) {
        to.member().onReplicatedToAll(envelope.replicatedToAll());
      }
      to.member().received(envelope.from(), envelope.message());
    }
  }

  /**
   * Ends the faults for a majority, while the others are isolated or have hung disks and snapshots
   * are dropped. A member of the majority must soon serve and accept deletes, even with nearly full
   * disks.
   */
  void checkMajority() throws IOException {
    healNodes();
    if (!chooseFaultyMinority()) {
      return;
    }
    nodes.forEach(node -> node.store().full(random.nextInt(3) == 0));
    for (int i = 0; i < MAX_FAILOVER_STEPS && !isServedByMajority(); i++) {
      majorityStep();
    }
    if (!isServedByMajority()) {
      throw new AssertionError("nobody serves" + describeFaults());
    }
    freed = false;
    for (int i = 0; i < MAX_FAILOVER_STEPS && !freed; i++) {
      if (i % 100 == 0) {
        nodes.stream().filter(this::serves).forEach(this::free);
      }
      majorityStep();
    }
    if (!freed) {
      throw new AssertionError("nothing can be deleted" + describeFaults());
    }
  }

  private String describeFaults() {
    return " while " + cutOff + " are away, " + hanging + " hang: " + describe();
  }

  private void majorityStep() {
    if (nodes.stream().noneMatch(node -> node.leaseHeld)) {
      GroupSimNode next = randomNode();
      next = successor == null ? next : Objects.requireNonNull(byId.get(successor));
      successor = null;
      lease(next, !cutOff.contains(next.id));
    }
    network.removeIf(e -> e.message() instanceof ReplicationGroupMessage.Chunk);
    faultFreeStep();
    // a hung disk goes unnoticed without writes
    hanging.forEach(id -> propose(Objects.requireNonNull(byId.get(id))));
  }

  /** Proposes a reclaiming batch, which any available majority must accept. */
  private void free(GroupSimNode node) {
    propose(node, GroupSimWorkload.change(random, ++proposed, node.store()::index).reclaiming());
  }

  private boolean isServedByMajority() {
    return nodes.stream().anyMatch(this::serves);
  }

  private boolean serves(GroupSimNode node) {
    return !cutOff.contains(node.id)
        && !hanging.contains(node.id)
        && node.leaseHeld
        && node.member().isServing();
  }

  /**
   * Chooses the faulty members. Returns false if those that need no snapshot are not a majority.
   */
  private boolean chooseFaultyMinority() {
    Set<VoterConfiguration> memberships = new HashSet<>();
    nodes.forEach(n -> memberships.add(n.member().membership()));
    nodes.forEach(n -> memberships.add(n.member().committedMembership()));
    // No member trims its log beyond its commit index.
    LogPosition cut =
        nodes.stream().map(GroupSimNode::committed).max(LogPosition::compareTo).orElseThrow();
    Set<GroupMemberId> available = new HashSet<>();
    nodes.stream().filter(n -> n.has(cut)).forEach(n -> available.add(n.id));
    if (!memberships.stream().allMatch(m -> m.majority(available::contains))) {
      return false;
    }
    for (GroupSimNode node : nodes) {
      boolean needed = available.remove(node.id);
      if (!memberships.stream().allMatch(m -> m.majority(available::contains))) {
        available.add(node.id);
      } else if (random.nextBoolean()) {
        cutOff.add(node.id);
        lease(node, false);
      } else if (needed) {
        hanging.add(node.id);
      }
    }
    return true;
  }

  /** Ends all faults, and checks that a voter soon serves and all voters converge. */
  void healAndCheck() throws IOException {
    healNodes();
    GroupSimNode leader = leader();
    long before = model.size();
    for (int i = 0;
        i < MAX_CONVERGENCE_STEPS && (model.size() == before || !hasConverged(leader));
        i++) {
      if (model.size() == before && i % MAX_FAILOVER_STEPS == 0) {
        propose(leader); // refused while the master believes that the others are full
      }
      faultFreeStep();
    }
    if (model.size() == before || !hasConverged(leader)) {
      throw new AssertionError("not equal after the faults ended: " + describe());
    }
    if (broken != null) {
      throw broken;
    }
    for (GroupSimNode node : nodes) {
      node.check();
    }
  }

  private void healNodes() throws IOException {
    healed = true;
    cutOff.clear();
    hanging.clear();
    for (GroupSimNode node : nodes) {
      node.disk().losePowerAt(Long.MAX_VALUE);
      if (node.isUp() && node.disk().isDead()) {
        node.crash();
      }
      if (!node.isUp()) {
        node.start();
      }
      node.store().full(false);
      node.store().busy(false);
      if (node.leaseHeld) {
        lease(node, false);
      }
    }
  }

  private GroupSimNode leader() {
    for (int i = 0; i < MAX_CONVERGENCE_STEPS; i++) {
      if (nodes.stream().noneMatch(node -> node.leaseHeld)) {
        lease(randomNode(), true); // a non-voter releases it
      }
      faultFreeStep();
      for (GroupSimNode node : nodes) {
        if (node.leaseHeld && node.member().isServing()) {
          return node;
        }
      }
    }
    throw new AssertionError("nobody serves after the faults ended: " + describe());
  }

  private boolean hasConverged(GroupSimNode leader) {
    for (GroupMemberId voter : leader.member().membership().voters()) {
      GroupSimNode node = Objects.requireNonNull(byId.get(voter));
      if (node.member().applied() < model.size() || node.store().hasQueued()) {
        return false;
      }
    }
    return leader.member().applied() == model.size();
  }

  private void faultFreeStep() {
    now += 10;
    if (!network.isEmpty()) {
      Envelope envelope = network.removeFirst();
      if (!cutOff.contains(envelope.to()) && !cutOff.contains(envelope.from())) {
        Objects.requireNonNull(byId.get(envelope.to()))
            .member()
            .received(envelope.from(), envelope.message());
      }
    }
    for (GroupSimNode node : nodes) {
      if (!hanging.contains(node.id)) {
        node.store().write(10);
      }
      runRead(node);
      while (!node.tasks.isEmpty()) {
        runTask(node);
      }
      if (random.nextInt(10) == 0) {
        node.member().tick();
      }
    }
  }

  private String describe() {
    var text = new StringBuilder();
    for (GroupSimNode node : nodes) {
      text.append(node.isUp() ? node.member().toString() : node.id + " is down");
      text.append(node.leaseHeld ? " with the lease; " : "; ");
    }
    return text.toString();
  }
}
