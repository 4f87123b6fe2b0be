package io.troupe.osd.store;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.osd.replicaset.PeerSegmentClient;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/** The machines of a simulated set with their disks, and how they reach each other. */
final class SimReplicaSetMachines {
  private static final int VOTERS = 3;

  /** On average one in this many requests finds that the member has just lost power. */
  private static final int REQUESTS_PER_RESTART = 25;

  /** One member, from when it joins until it has left. */
  final class Machine {
    final NodeId node;
    final GroupMemberId memberId;
    SimSegmentDisk disk = new SimSegmentDisk(random.nextLong());
    boolean votes;
    boolean isStaying = true;
    boolean isReachable = true;
    boolean isFull;

    /** Whether the machine is permanently lost. */
    boolean isLost;

    SimReplicaSetMember process;

    private Machine(NodeId node, boolean votes) {
      this.node = node;
      this.votes = votes;
      this.memberId = new GroupMemberId("member-" + ++joined);
      this.process = start(new SimIndexRecordStore());
    }

    void restart(boolean losesPower) {
      disk = losesPower || disk.isDead() ? disk.afterPowerLoss() : disk.afterKill();
      restartProcess();
    }

    void loseDisk() {
      disk = new SimSegmentDisk(random.nextLong());
      restartProcess();
    }

    private void restartProcess() {
      process = start(process.index);
    }

    private SimReplicaSetMember start(SimIndexRecordStore index) {
      long incarnation =
          rules.contains(SimReplicaSet.Rule.COMPARE_INCARNATIONS_OF_COPIES) ? ++incarnations : 0;
      return new SimReplicaSetMember(
          node, memberId.value(), disk, index, incarnation, linksOf(node), () -> nanos);
    }
  }

  private final Random random;
  private final Set<SimReplicaSet.Rule> rules;
  private final SimReplicaNetwork network;
  private final List<Machine> all = new ArrayList<>();
  private Machine master;
  private int joined;
  private int view;
  private long incarnations;
  private long nanos;

  /** The node outside the set. A node that has left later rejoins empty. */
  private NodeId spare = node(VOTERS);

  /** All members report that they are full, but may still take copies. */
  boolean hasOnlyReserves;

  SimReplicaSetMachines(Random random, Set<SimReplicaSet.Rule> rules, SimReplicaNetwork network) {
    this.random = random;
    this.rules = rules;
    this.network = network;
    for (int i = 0; i < VOTERS; i++) {
      all.add(new Machine(node(i), true));
    }
    master = all.getFirst();
  }

  private static NodeId node(int i) {
    return new NodeId(new UUID(0, i + 1));
  }

  // ---- membership

  List<Machine> all() {
    return all;
  }

  Machine any() {
    return all.get(random.nextInt(all.size()));
  }

  Machine master() {
    return master;
  }

  /** Elects any reachable voter. It may lack blocks, because elections depend only on the log. */
  void elect() {
    List<Machine> eligible = all.stream().filter(m -> m.votes && m.isReachable).toList();
    master = eligible.get(random.nextInt(eligible.size()));
  }

  boolean isChanging() {
    return all.size() > VOTERS;
  }

  /** Adds a learner that will replace the given member. */
  void replace(Machine leaving) {
    leaving.isStaying = false;
    all.add(new Machine(spare, false));
    view++;
  }

  void giveVote(Machine learner) {
    learner.votes = true;
    view++;
  }

  /** Removes a member together with its replica. */
  void remove(Machine leaving) {
    all.remove(leaving);
    spare = leaving.node;
    view++;
  }

  void advanceTime(Duration time) {
    nanos += time.toNanos();
  }

  // ---- requests between members

  PeerSegmentClient linksOf(NodeId self) {
    return new Links(self);
  }

  private Machine reach(NodeId node) throws IOException {
    for (Machine m : all) {
      if (m.node.equals(node) && m.isReachable) {
        return m;
      }
    }
    throw new SimReplicaNetwork.NoReplyException();
  }

  private final class Links extends SimReplicaSetClient {
    private final NodeId self;

    Links(NodeId self) {
      this.self = self;
    }

    @Override
    public List<Member> members() {
      boolean count = rules.contains(SimReplicaSet.Rule.WAIT_FOR_A_MAJORITY);
      List<Member> others = new ArrayList<>(VOTERS);
      for (Machine m : all) {
        if (!m.node.equals(self)) {
          others.add(
              new Member(m.node, m.votes && count, m.isReachable, m.isStaying, m.isLost, false));
        }
      }
      return others;
    }

    @Override
    public int view() {
      return view;
    }

    /** Includes the master's own disk. */
    @Override
    public long freeBytes() {
      return hasOnlyReserves || all.stream().anyMatch(m -> m.isFull && m.votes && m.isStaying)
          ? 0
          : 1L << 30;
    }

    @Override
    <T> CompletionStage<T> ask(NodeId node, RemoteCall<T> remoteCall) {
      return network.ask(
          () -> {
            Machine member = reach(node);
            if (member != master && random.nextInt(REQUESTS_PER_RESTART) == 0) {
              member.restart(true);
            }
            return remoteCall.runOn(member.process);
          });
    }

    @Override
    public CompletionStage<Long> write(NodeId node, int segment, long offset, MemorySegment bytes) {
      return request(
          node,
          m -> {
            if (reach(node).isFull) {
              throw new NoSpaceException("simulated");
            }
            m.file(segment).write(offset, bytes.asByteBuffer());
          });
    }

    @Override
    public CompletionStage<Long> sync(NodeId node, int segment) {
      return rules.contains(SimReplicaSet.Rule.SYNC_COPIES)
          ? super.sync(node, segment)
          : request(node, m -> {});
    }
  }
}
