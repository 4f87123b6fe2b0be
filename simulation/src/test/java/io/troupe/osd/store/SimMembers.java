package io.troupe.osd.store;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.osd.set.Copies;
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
final class SimMembers {
  private static final int VOTERS = 3;

  /** On average one in this many requests finds that the member has just lost power. */
  private static final int QUESTIONS_PER_RESTART = 25;

  /** One member, from when it joins until it has left. */
  final class Machine {
    final NodeId node;
    final MemberId as;
    SimBlockDisk disk = new SimBlockDisk(random.nextLong());
    boolean votes;
    boolean isWanted = true;
    boolean isThere = true;
    boolean isFull;

    /** Whether the machine is permanently lost. */
    boolean isGone;

    SimMember process;

    private Machine(NodeId node, boolean votes) {
      this.node = node;
      this.votes = votes;
      this.as = new MemberId("member-" + ++joined);
      this.process = start(new SimRecords());
    }

    void restart(boolean losesPower) {
      disk = losesPower || disk.isDead() ? disk.afterPowerLoss() : disk.afterKill();
      beginAnew();
    }

    void loseDisk() {
      disk = new SimBlockDisk(random.nextLong());
      beginAnew();
    }

    private void beginAnew() {
      process = start(process.index);
    }

    private SimMember start(SimRecords index) {
      long incarnation =
          rules.contains(SimSet.Rule.COMPARE_INCARNATIONS_OF_COPIES) ? ++incarnations : 0;
      return new SimMember(node, as.value(), disk, index, incarnation, linksOf(node), () -> nanos);
    }
  }

  private final Random random;
  private final Set<SimSet.Rule> rules;
  private final SimWays ways;
  private final List<Machine> all = new ArrayList<>();
  private Machine master;
  private int joined;
  private int view;
  private long incarnations;
  private long nanos;

  /** The node outside the set. A node that has left later rejoins empty. */
  private NodeId spare = node(VOTERS);

  SimMembers(Random random, Set<SimSet.Rule> rules, SimWays ways) {
    this.random = random;
    this.rules = rules;
    this.ways = ways;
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
    List<Machine> eligible = all.stream().filter(m -> m.votes && m.isThere).toList();
    master = eligible.get(random.nextInt(eligible.size()));
  }

  boolean isChanging() {
    return all.size() > VOTERS;
  }

  /** Adds a learner that will replace the given member. */
  void replace(Machine leaving) {
    leaving.isWanted = false;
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

  void pass(Duration time) {
    nanos += time.toNanos();
  }

  // ---- requests between members

  Copies linksOf(NodeId self) {
    return new Links(self);
  }

  private Machine reach(NodeId node) throws IOException {
    for (Machine m : all) {
      if (m.node.equals(node) && m.isThere) {
        return m;
      }
    }
    throw new SimWays.Unanswered();
  }

  private final class Links extends SimLinks {
    private final NodeId self;

    Links(NodeId self) {
      this.self = self;
    }

    @Override
    public List<Member> members() {
      boolean count = rules.contains(SimSet.Rule.WAIT_FOR_A_MAJORITY);
      List<Member> others = new ArrayList<>(VOTERS);
      for (Machine m : all) {
        if (!m.node.equals(self)) {
          others.add(new Member(m.node, m.votes && count, m.isThere, m.isWanted, m.isGone));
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
      return all.stream().anyMatch(m -> m.isFull && m.votes && m.isWanted) ? 0 : 1L << 30;
    }

    @Override
    <T> CompletionStage<T> ask(NodeId node, Question<T> question) {
      return ways.ask(
          () -> {
            Machine member = reach(node);
            if (member != master && random.nextInt(QUESTIONS_PER_RESTART) == 0) {
              member.restart(true);
            }
            return question.to(member.process);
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
      return rules.contains(SimSet.Rule.SYNC_COPIES)
          ? super.sync(node, segment)
          : request(node, m -> {});
    }
  }
}
