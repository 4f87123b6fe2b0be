package io.troupe.gateway.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.ClusterViewFixtures;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

final class BoundedStalenessReaderTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(0, 1));
  private static final PartitionId PARTITION = new PartitionId(VOLUME, 0);
  private static final Duration BOUND = Duration.ofSeconds(5);
  private static final Duration ANY = VolumeCommand.Relaxed.ANY_AGE;
  private static final NodeId A = new NodeId(new UUID(1, 0));
  private static final NodeId B = new NodeId(new UUID(1, 1));
  private static final NodeId C = new NodeId(new UUID(1, 2));

  /** A timer that the test advances. If {@code waits} is set, scheduled delays advance it too. */
  private static final class FakeTimer implements Timer {
    private long nanos = 1;
    private final List<Runnable> later = new ArrayList<>();
    private boolean waits;

    @Override
    public long nanos() {
      return nanos;
    }

    @Override
    public void after(Duration delay, Runnable action) {
      if (waits) {
        nanos += delay.toNanos();
        action.run();
      } else {
        later.add(action);
      }
    }
  }

  /** Members with a configurable staleness. A member without one does not reply. */
  private final class FakeMembers extends StubClusterRpcClient {
    final Map<NodeId, Duration> age = new HashMap<>();
    final List<String> asked = new ArrayList<>();
    boolean master = true;
    int partitions = 1;

    @Override
    public <T> CompletionStage<Result<T>> askVolume(
        PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
      asked.add("master");
      return answer(master, 100);
    }

    @Override
    public <T> CompletionStage<Result<T>> askMember(
        NodeId node,
        PartitionId partition,
        Function<ActorRef<Result<T>>, VolumeCommand.OfMember> command) {
      var relaxed = (VolumeCommand.Relaxed) command.apply(TestInbox.<Result<T>>create().getRef());
      asked.add(name(node));
      Duration here = age.get(node);
      return answer(here != null && here.compareTo(relaxed.maxAge()) <= 0, index(node));
    }

    @SuppressWarnings("unchecked") // every reply is a usage report
    private <T> CompletionStage<Result<T>> answer(boolean answers, long inodes) {
      return CompletableFuture.completedFuture(
          answers
              ? (Result<T>)
                  Result.ok(new VolumeUsage(inodes, 0, 0, List.of(), List.of(), List.of()))
              : Result.failed(Errno.EAGAIN, "not here"));
    }

    @Override
    public ClusterView view() {
      VolumePolicy policy = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
      return ClusterViewFixtures.create(
          new ViewVersion(1, 1),
          List.of(),
          List.of(
              new RegisteredVolume(
                  VOLUME,
                  "v",
                  policy,
                  Collections.nCopies(partitions, PartitionRecord.first(List.of(A, B, C))),
                  VolumeRecord.State.ACTIVE)));
    }
  }

  private static long index(NodeId node) {
    return node.uuid().getLeastSignificantBits();
  }

  private static String name(NodeId node) {
    return "" + (char) ('A' + index(node));
  }

  private final FakeTimer time = new FakeTimer();
  private final FakeMembers fakeMembers = new FakeMembers();
  private final BoundedStalenessReader reads =
      new BoundedStalenessReader(
          fakeMembers, new RetryExecutor(time, Duration.ofSeconds(60)), BOUND, 1);

  private Result<VolumeUsage> read() {
    fakeMembers.asked.clear();
    return reads
        .<VolumeUsage>ask(PARTITION, VolumeCommand.GetUsage::new)
        .toCompletableFuture()
        .join();
  }

  private void ages(Duration a, Duration b, Duration c) {
    fakeMembers.age.putAll(Map.of(A, a, B, b, C, c));
  }

  @Test
  void readsFromHomeMemberIfFreshEnough() {
    ages(Duration.ZERO, BOUND, Duration.ZERO);

    assertThat(read())
        .isEqualTo(Result.ok(new VolumeUsage(1, 0, 0, List.of(), List.of(), List.of())));
    assertThat(fakeMembers.asked).containsExactly("B");
  }

  @Test
  void prefersTheFallbackMemberForAWhile() {
    ages(Duration.ZERO, BOUND.plusNanos(1), Duration.ZERO);

    read();
    assertThat(fakeMembers.asked).containsExactly("B", "C");
    read();
    assertThat(fakeMembers.asked).containsExactly("C");

    time.nanos += BOUND.toNanos();
    read();
    assertThat(fakeMembers.asked).containsExactly("B", "C");
  }

  @Test
  void readsStaleDataWithoutAMaster() {
    fakeMembers.master = false;
    fakeMembers.age.put(A, ANY);

    assertThat(read())
        .isEqualTo(Result.ok(new VolumeUsage(0, 0, 0, List.of(), List.of(), List.of())));
  }

  @Test
  void ownChangesAreReadFromTheMasterWhileOthersMayMissThem() {
    ages(BOUND, BOUND, BOUND);
    reads.changed(VOLUME);
    time.nanos += BOUND.toNanos() - 1;

    read();
    assertThat(fakeMembers.asked).containsExactly("master");

    time.nanos++;
    read();
    assertThat(fakeMembers.asked).containsExactly("B");
  }

  /** A read fails rather than miss the client's own changes. */
  @Test
  void readsOwnChangesEvenWithoutAMaster() {
    fakeMembers.master = false;
    reads.changed(VOLUME);
    time.nanos += Duration.ofSeconds(30).toNanos();
    ages(Duration.ofSeconds(31), Duration.ofSeconds(32), Duration.ofSeconds(30));

    assertThat(read())
        .isEqualTo(Result.ok(new VolumeUsage(2, 0, 0, List.of(), List.of(), List.of())));

    ages(Duration.ofHours(1), Duration.ofHours(1), Duration.ofHours(1));
    time.waits = true;
    assertThat(read()).isEqualTo(Result.failed(Errno.EIO, "not here"));
  }

  @Test
  void changeTriggersCatchUpOfAllMembers() {
    ages(BOUND, BOUND, BOUND);
    reads.changed(VOLUME);
    reads.changed(VOLUME);
    assertThat(time.later).hasSize(1);

    time.later.removeFirst().run();

    assertThat(fakeMembers.asked).containsExactlyInAnyOrder("A", "B", "C");
    reads.changed(VOLUME);
    assertThat(time.later).hasSize(1);
  }

  /** Otherwise a slightly delayed read finds no member that has caught up since the change. */
  @Test
  void lastCatchUpRunsAFullDelayAfterLastChange() {
    reads.changed(VOLUME);
    time.nanos += Duration.ofMillis(499).toNanos();
    reads.changed(VOLUME);
    time.nanos += Duration.ofMillis(1).toNanos();
    time.later.removeFirst().run();
    assertThat(time.later).hasSize(1);

    time.nanos += Duration.ofMillis(500).toNanos();
    fakeMembers.asked.clear();
    time.later.removeFirst().run();

    assertThat(fakeMembers.asked).containsExactlyInAnyOrder("A", "B", "C");
    assertThat(time.later).isEmpty();
  }

  /** A rename sent to one partition may have removed a name in another. */
  @Test
  void ownChangesMayConcernAllPartitions() {
    fakeMembers.partitions = 2;
    ages(BOUND, BOUND, BOUND);
    reads.changed(VOLUME);

    fakeMembers.asked.clear();
    reads.<VolumeUsage>ask(new PartitionId(VOLUME, 1), VolumeCommand.GetUsage::new);
    assertThat(fakeMembers.asked).containsExactly("master");

    fakeMembers.asked.clear();
    time.later.removeFirst().run();
    assertThat(fakeMembers.asked).containsExactlyInAnyOrder("A", "B", "C", "A", "B", "C");
  }

  private static ActorRef<SessionEvent> session() {
    return TestInbox.<SessionEvent>create().getRef();
  }

  @Test
  void unansweredChangeDoesNotBlockReads() {
    RetryExecutor retry = new RetryExecutor(time, Duration.ofSeconds(60));
    MetadataRpcClient mrc =
        MetadataRpcClient.relaxed(fakeMembers, retry, MetadataDurability.ALWAYS, BOUND);
    ages(ANY, ANY, ANY);
    fakeMembers.master = false;
    time.waits = true;

    CompletionStage<Result<AttributesAndLayout>> opened =
        mrc.once(PARTITION, r -> new VolumeCommand.OpenFile(7, session(), r, true));
    CompletionStage<Result<Done>> removed =
        mrc.once(PARTITION, r -> new VolumeCommand.Unlink(1, Name.of("a"), r));

    assertThat(opened.toCompletableFuture().join()).isInstanceOf(Result.Failed.class);
    assertThat(removed.toCompletableFuture().join()).isInstanceOf(Result.Failed.class);
    CompletionStage<Result<VolumeUsage>> read = mrc.read(PARTITION, VolumeCommand.GetUsage::new);
    assertThat(read.toCompletableFuture().join()).isInstanceOf(Result.Ok.class);
  }
}
