package io.troupe.osd.store;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.osd.set.Copies;
import io.troupe.osd.set.CopyId;
import io.troupe.osd.set.CopyState;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/** The machines of a simulated set with their disks, and how its master reaches the others. */
final class SimMembers implements Copies {
  private static final int VOTERS = 3;

  /** Of so many questions one finds that the member has just lost power. */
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

    /** It does not come back. */
    boolean isGone;

    private long incarnation;

    private Machine(NodeId node, boolean votes) {
      this.node = node;
      this.votes = votes;
      this.as = new MemberId("member-" + ++joined);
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
      if (rules.contains(SimSet.Rule.COMPARE_INCARNATIONS_OF_COPIES)) {
        incarnation = ++incarnations;
      }
    }

    private BlockFile file(int segment) throws IOException {
      return disk.list().contains(segment) ? disk.open(segment) : disk.create(segment);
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

  /** The node that is no member: one that has left joins again, with nothing. */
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

  // ---- who they are

  List<Machine> all() {
    return all;
  }

  Machine any() {
    return all.get(random.nextInt(all.size()));
  }

  Machine master() {
    return master;
  }

  /** Any voter that is there may be next, whatever it lacks: the log is all that elects it. */
  void elect() {
    List<Machine> eligible = all.stream().filter(m -> m.votes && m.isThere).toList();
    master = eligible.get(random.nextInt(eligible.size()));
  }

  boolean isChanging() {
    return all.size() > VOTERS;
  }

  /** Somebody joins, without a vote, to take the place of that one. */
  void replace(Machine leaving) {
    leaving.isWanted = false;
    all.add(new Machine(spare, false));
    view++;
  }

  void giveVote(Machine learner) {
    learner.votes = true;
    view++;
  }

  /** It takes its copy along. */
  void remove(Machine leaving) {
    all.remove(leaving);
    spare = leaving.node;
    view++;
  }

  // ---- the port

  @Override
  public List<Member> members() {
    boolean count = rules.contains(SimSet.Rule.WAIT_FOR_A_MAJORITY);
    List<Member> others = new ArrayList<>(VOTERS);
    for (Machine m : all) {
      if (m != master) {
        others.add(new Member(m.node, m.votes && count, m.isThere, m.isWanted, m.isGone));
      }
    }
    return others;
  }

  @Override
  public int view() {
    return view;
  }

  /** With the master's own disk. */
  @Override
  public long freeBytes() {
    return all.stream().anyMatch(m -> m.isFull && m.votes && m.isWanted) ? 0 : 1L << 30;
  }

  private interface Question<T> {
    T to(Machine member) throws IOException;
  }

  private <T> CompletionStage<T> ask(NodeId node, Question<T> question) {
    return ways.ask(
        () -> {
          Machine member = reach(node);
          if (random.nextInt(QUESTIONS_PER_RESTART) == 0) {
            member.restart(true);
          }
          try {
            return question.to(member);
          } catch (IOException e) {
            member.beginAnew(); // a force that failed has forgotten what it was to write
            throw e;
          }
        });
  }

  private Machine reach(NodeId node) throws IOException {
    for (Machine m : all) {
      if (m.node.equals(node) && m.isThere) {
        return m;
      }
    }
    throw new SimWays.Unanswered();
  }

  @Override
  public CompletionStage<Long> write(NodeId member, int segment, long offset, MemorySegment bytes) {
    return ask(
        member,
        m -> {
          if (m.isFull) {
            throw new NoSpaceException("simulated");
          }
          m.file(segment).write(offset, bytes.asByteBuffer());
          return m.incarnation;
        });
  }

  @Override
  public CompletionStage<Long> sync(NodeId member, int segment) {
    return ask(
        member,
        m -> {
          if (rules.contains(SimSet.Rule.SYNC_COPIES)) {
            m.file(segment).force();
          }
          return m.incarnation;
        });
  }

  @Override
  public CompletionStage<Long> identity(NodeId member) {
    return ask(member, m -> CopyId.of(m.disk));
  }

  @Override
  public CompletionStage<Optional<CopyState>> state(NodeId member) {
    return ask(member, m -> Optional.of(CopyState.of(m.disk, m.incarnation)));
  }

  @Override
  public CompletionStage<Void> mark(NodeId member, CopyState seen, CopyState next) {
    return ask(
            member,
            m -> {
              CopyState.advance(m.disk, m.incarnation, seen, next);
              return true;
            })
        .thenAccept(done -> {});
  }

  @Override
  public CompletionStage<List<Integer>> segments(NodeId member, int from) {
    return ask(member, m -> m.disk.list().stream().filter(s -> s >= from).toList());
  }

  @Override
  public CompletionStage<Void> read(NodeId member, int segment, long offset, MemorySegment into) {
    return ask(
            member,
            m -> {
              into.fill((byte) 0);
              if (m.disk.list().contains(segment)) {
                m.disk.open(segment).read(offset, into.asByteBuffer());
              }
              return true;
            })
        .thenAccept(done -> {});
  }

  @Override
  public void free(NodeId member, int segment, List<ByteRange> ranges) {
    var unused =
        ask(
            member,
            m -> {
              if (m.disk.list().contains(segment)) {
                m.disk.open(segment).punch(ranges);
              }
              return true;
            });
  }

  @Override
  public void delete(NodeId member, int segment) {
    var unused =
        ask(
            member,
            m -> {
              m.disk.delete(segment);
              return true;
            });
  }
}
