package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.osd.coding.CodedDisk;
import io.troupe.osd.coding.CodingSafetyRule;
import io.troupe.osd.coding.ErasureCoder;
import io.troupe.osd.coding.ShardBufferPool;
import io.troupe.osd.coding.ShardHost;
import io.troupe.osd.replicaset.LocalReplicaMaintainer;
import io.troupe.osd.replicaset.ReplicaSetHealingCoordinator;
import io.troupe.osd.replicaset.ReplicatedDisk;
import io.troupe.osd.replicaset.ReplicationFlowControl;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Member;

/**
 * A coded replica set in a cluster of simulated OSDs: the real store, replication, healing and
 * coder. The log, the elections and the changes of membership are modelled.
 */
final class SimCodedSet {
  /** With two data shards, a full stripe has two chunks. */
  static final int SEGMENT_BLOCKS = 40;

  private static final int STEPS_TO_FINISH = 2_000;
  private static final long SEGMENT_BYTES = (long) SEGMENT_BLOCKS * BlockMap.BLOCK_BYTES;

  /** An OSD. Its replica matters only while it is a member. */
  final class Node {
    final SimShardOsd shards = client.addOsd();
    boolean isDraining;
    private SimSegmentDisk copies = new SimSegmentDisk(random.nextLong());
    private SimReplicaSetMember member = start(new SimIndexRecordStore());

    private SimReplicaSetMember start(SimIndexRecordStore index) {
      return new SimReplicaSetMember(
          new LocalReplicaMaintainer.Id(id, shards.id, "1"),
          copies,
          index,
          random.nextLong(),
          new Links(this),
          () -> now);
    }

    SimSegmentDisk copies() {
      return copies;
    }

    boolean is(ShardHost.State state) {
      return shards.state == state;
    }

    private boolean isLeaving() {
      return isDraining || is(ShardHost.State.REMOVED);
    }

    void restart(boolean losesPower) {
      shards.restart(losesPower);
      copies = losesPower ? copies.afterPowerLoss() : copies.afterKill();
      member = start(member.index);
    }

    void loseDisk() {
      shards.loseDisk();
      loseReplica();
    }

    private void loseReplica() {
      copies = new SimSegmentDisk(random.nextLong());
      member = start(new SimIndexRecordStore());
    }

    void setFull(boolean isFull) {
      copies.setFull(isFull);
      shards.disk().setFull(isFull);
      shards
          .disk()
          .setFreeBytes(
              isFull && random.nextBoolean() ? 0 : 1L << 30); // the registry may not know yet
    }
  }

  /** One term of a master. Its coder keeps running after the term has ended. */
  final class Master {
    final Node node;
    final CodedDisk disk;
    final ObjectStore store;
    final ErasureCoder coder;
    private final ReplicaSetHealingCoordinator monitor;
    private final int term = ++terms;

    private Master(Node node) throws IOException {
      this.node = node;
      node.member.lead(records);
      ObjectIndexRecordStore index =
          new SimForwardingRecords(
              () -> serves() ? records : node.member.index, (batch, durability) -> commit(batch));
      ReplicatedDisk replicated =
          new ReplicatedDisk(
              new ReplicationFlowControl(1L << 30),
              node.member.member,
              new Links(node),
              new Notes(),
              Duration.ZERO,
              this::serves,
              why -> {});
      this.disk = new CodedDisk(replicated, index, client, pool, rules);
      this.store =
          new ObjectStore(
              id,
              index,
              List.of(),
              disk,
              new ObjectStore.Sizes(SEGMENT_BYTES, 0, 16 << 10, 0, 0, 16),
              () -> Instant.ofEpochSecond(1_000_000, now),
              Runnable::run,
              Runnable::run);
      this.monitor = new ReplicaSetHealingCoordinator(replicated, store);
      this.coder =
          new ErasureCoder(
              new ErasureCoder.Settings(code, Duration.ZERO, SEGMENT_BYTES, Duration.ofMinutes(5)),
              disk,
              index,
              store.allocations());
    }

    private boolean serves() {
      return term == terms;
    }

    private CompletionStage<Long> commit(WriteBatch batch) {
      concurrently.run();
      CompletionStage<Long> reply =
          CompletableFuture.failedFuture(new NotReplicaSetMasterException("the set"));
      if (serves()) {
        decideCommit(true);
        if (timesOut.getAsBoolean()) {
          undecided = Optional.of(batch).filter(lost -> random.nextInt(3) > 0);
        } else {
          reply = records.commit(batch, Durability.SYNC);
        }
      }
      concurrently.run();
      return reply;
    }

    /** Runs one step of the coder, and returns false if it is idle. */
    boolean stepCoder() {
      try {
        Duration pause = coder.step(Duration.ofNanos(now).toMillis()).pause();
        advanceTime(pause);
        return pause.toMillis() < 100; // the scrub pauses only briefly
      } catch (IOException e) {
        return true; // the next step continues
      }
    }
  }

  final ErasureCode code;
  final OsdId id;
  final SimIndexRecordStore records = new SimIndexRecordStore();
  final SimShardClient client;
  final List<Node> nodes = new ArrayList<>();
  final List<Node> voters = new ArrayList<>();

  /** Stands for other threads, which act while a request or commit is on its way. */
  Runnable concurrently = () -> {};

  /** Whether the next commit fails with an unknown outcome. */
  BooleanSupplier timesOut = () -> false;

  private final Random random;
  private final Set<CodingSafetyRule> rules;
  private final ShardBufferPool pool = new ShardBufferPool(0);
  private final boolean sharesHosts;
  private Optional<Node> learner = Optional.empty();

  /** A commit that has timed out, and takes effect before the next one. */
  private Optional<WriteBatch> undecided = Optional.empty();

  private int terms;
  private long now;
  private Master master;

  SimCodedSet(Random random, ErasureCode code, Set<CodingSafetyRule> rules) throws IOException {
    this.random = random;
    this.code = code;
    this.rules = rules;
    this.id = OsdId.ofSet(ReplicaSet.nextNumber(List.of(), Optional.of(code)).orElseThrow());
    this.client = new SimShardClient(random.nextLong(), 0);
    this.sharesHosts = random.nextBoolean();
    client.beforeRequest = () -> concurrently.run();
    IntStream.range(0, code.minOsds() + random.nextInt(3)).forEach(i -> addNode());
    voters.addAll(nodes.subList(0, code.copies()));
    this.master = new Master(nodes.getFirst());
  }

  Master master() {
    return master;
  }

  void addNode() {
    Node node = new Node();
    if (sharesHosts) {
      node.shards.host = "host-" + random.nextInt(code.shards() + 1);
    }
    nodes.add(node);
  }

  List<Node> members() {
    return Stream.concat(voters.stream(), learner.stream()).toList();
  }

  void advanceTime(Duration time) {
    now += time.toNanos();
  }

  /** Applies or drops the commit that has timed out, and returns whether it has taken effect. */
  boolean decideCommit(boolean takesEffect) {
    Optional<WriteBatch> batch = undecided.filter(commit -> takesEffect);
    undecided = Optional.empty();
    batch.ifPresent(
        commit -> {
          var unused = records.commit(commit, Durability.SYNC);
        });
    return batch.isPresent();
  }

  void elect(Node next) throws IOException {
    decideCommit(random.nextBoolean());
    master = new Master(next);
  }

  /** Lets the members apply the log, heal and reclaim: all of it, or a random part. */
  void runMembers(boolean toTheEnd) {
    for (Node node : members()) {
      boolean finishes = toTheEnd || random.nextBoolean();
      if (node.shards.isOnline()) {
        node.member.follow(records, finishes ? Integer.MAX_VALUE : random.nextInt(10));
      }
      node.member.heal(finishes ? STEPS_TO_FINISH : random.nextInt(3));
      node.member.reclaim(finishes ? STEPS_TO_FINISH : random.nextInt(12));
    }
    master.monitor.step();
  }

  void runCoderUntilIdle() {
    for (int i = 0; master.stepCoder(); i++) {
      assertThat(i).as("steps until the coder is idle").isLessThan(STEPS_TO_FINISH);
    }
  }

  /**
   * Runs one step of replacing a member that drains or is decommissioned, and removes the OSDs that
   * have drained.
   */
  void replaceMembers() {
    Optional<Node> leaving = voters.stream().filter(Node::isLeaving).findFirst();
    if (learner.filter(Node::isLeaving).isPresent()) {
      learner = Optional.empty();
    } else if (learner.filter(this::isComplete).isPresent()) {
      voters.add(learner.orElseThrow());
      learner = Optional.empty();
    } else if (leaving.isPresent() && learner.isEmpty() && voters.size() == code.copies()) {
      learner =
          nodes.stream()
              .filter(node -> node.is(ShardHost.State.UP) && !voters.contains(node))
              .findFirst();
    } else if (leaving.isPresent()
        && voters.size() > code.copies()
        && leaving.get() != master.node
        && voters.stream().allMatch(node -> node.isLeaving() || isComplete(node))) {
      voters.remove(leaving.get());
      leaving.get().loseReplica();
    }
    for (Node node : nodes) {
      if (node.is(ShardHost.State.LEAVING)
          && !members().contains(node)
          && master
              .coder
              .status()
              .filter(
                  status ->
                      status.shards().stream()
                          .noneMatch(usage -> usage.osd().equals(node.shards.id)))
              .isPresent()) {
        node.shards.state = ShardHost.State.REMOVED;
        node.loseDisk();
      }
    }
  }

  private boolean isComplete(Node node) {
    return master.monitor.recoveredPercent(node.shards.id, new GroupMemberId(node.shards.id + "/1"))
        == 100;
  }

  /** Whether no member has to be healed or replaced, and no OSD drains. */
  boolean isSettled() {
    return members().stream()
            .allMatch(node -> !node.isLeaving() && master.monitor.isComplete(node.shards.id))
        && nodes.stream().noneMatch(node -> node.is(ShardHost.State.LEAVING));
  }

  void scrubCopies(Node node) throws IOException {
    node.member.scrub();
  }

  private final class Notes implements ReplicatedDisk.NoteStore {
    private final int term = terms;

    @Override
    public Optional<byte[]> read(String note) {
      return Optional.ofNullable(records.notes().get(note));
    }

    @Override
    public void write(String note, Optional<byte[]> bytes) throws IOException {
      if (term != terms) {
        throw new NotReplicaSetMasterException("the set");
      }
      bytes.ifPresentOrElse(b -> records.notes().put(note, b), () -> records.notes().remove(note));
    }
  }

  private final class Links extends SimReplicaSetClient {
    private final Node self;

    Links(Node self) {
      this.self = self;
    }

    @Override
    public List<Member> peers() {
      return members();
    }

    @Override
    public List<Member> members() {
      return SimCodedSet.this.members().stream()
          .filter(node -> node != self)
          .map(
              node ->
                  new Member(
                      node.shards.id,
                      voters.contains(node),
                      node.shards.isOnline(),
                      !node.isLeaving(),
                      node.is(ShardHost.State.REMOVED),
                      false))
          .toList();
    }

    @Override
    <T> CompletionStage<T> ask(NodeId to, RemoteCall<T> call) {
      Node node = nodes.get(client.osds().indexOf(client.osd(to)));
      boolean isLost = client.dropsMessages && random.nextInt(4) == 0;
      try {
        if (!node.shards.isOnline()
            || !self.shards.isOnline()
            || (isLost && random.nextBoolean())) {
          throw new IOException("no answer");
        }
        T reply = call.runOn(node.member);
        if (isLost) {
          throw new IOException("no answer, though it was done");
        }
        return CompletableFuture.completedFuture(reply);
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }
  }
}
