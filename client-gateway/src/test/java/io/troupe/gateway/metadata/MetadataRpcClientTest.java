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
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.ClusterViewFixtures;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

final class MetadataRpcClientTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(0, 1)), 0);
  private static final Duration LIMIT = Duration.ofSeconds(5);

  /** A timer that advances only by the delays that are scheduled on it. */
  private static final class FakeTimer implements Timer {
    long nanos;
    long stoppedNanos;

    @Override
    public long awakeNanos() {
      return nanos - stoppedNanos;
    }

    @Override
    public long nanos() {
      return nanos;
    }

    @Override
    public void after(Duration delay, Runnable action) {
      nanos += delay.toNanos();
      action.run();
    }
  }

  /** Returns the scripted replies in order, and then repeats the last. */
  private static final class ScriptedVolumes extends StubClusterRpcClient {
    final List<VolumeCommand> asked = new ArrayList<>();
    final List<CompletableFuture<Result<Done>>> answers = new ArrayList<>();
    Supplier<CompletableFuture<Result<PartitionServerIncarnation>>> incarnation =
        () ->
            CompletableFuture.completedFuture(
                Result.ok(new PartitionServerIncarnation(new MasterEpoch(1), 7, 0)));

    ClusterView view = ClusterView.EMPTY;

    @Override
    public ClusterView view() {
      return view;
    }

    @Override
    @SuppressWarnings("unchecked") // only Unlink and GetIncarnation are sent
    public <T> CompletionStage<Result<T>> askVolume(
        PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
      VolumeCommand c = command.apply(TestInbox.<Result<T>>create().getRef());
      if (c instanceof VolumeCommand.GetIncarnation) {
        return incarnation.get().thenApply(i -> (Result<T>) i);
      }
      asked.add(c);
      var answer = answers.size() > 1 ? answers.removeFirst() : answers.getFirst();
      return answer.thenApply(a -> (Result<T>) a);
    }
  }

  private final ScriptedVolumes volumes = new ScriptedVolumes();
  private final FakeTimer time = new FakeTimer();
  private final MetadataRpcClient mrc =
      new MetadataRpcClient(volumes, new RetryExecutor(time, LIMIT), MetadataDurability.ALWAYS);

  private void answers(Result<Done> answer) {
    volumes.answers.add(CompletableFuture.completedFuture(answer));
  }

  private CompletableFuture<Result<Done>> unlink() {
    CompletionStage<Result<Done>> s =
        mrc.once(PARTITION, r -> new VolumeCommand.Unlink(1, Name.of("a"), r));
    return s.toCompletableFuture();
  }

  private List<RequestAttemptContext> attempts() {
    return volumes.asked.stream().map(c -> ((VolumeCommand.Once) c).attempt()).toList();
  }

  private List<OperationId> ids() {
    return attempts().stream().map(RequestAttemptContext::operation).toList();
  }

  @Test
  void retriesWithTheSameOperationId() {
    answers(Result.failed(Errno.EAGAIN, "away"));
    answers(Result.failed(Errno.EAGAIN, "away"));
    answers(Result.ok(Done.DONE));

    assertThat(unlink().join()).isEqualTo(Result.ok(Done.DONE));

    assertThat(ids()).hasSize(3);
    assertThat(ids()).containsOnly(ids().getFirst());
    assertThat(attempts().stream().map(RequestAttemptContext::again))
        .containsExactly(false, true, true);
  }

  @Test
  void clientSuspensionExtendsTimeoutAndDeadline() {
    Instant begun = Instant.parse("2026-01-01T00:00:00Z");
    volumes.incarnation =
        () -> {
          Instant now = begun.plusNanos(time.nanos);
          return CompletableFuture.completedFuture(
              Result.ok(new PartitionServerIncarnation(new MasterEpoch(1), 7, 0).toldAt(now)));
        };
    CompletableFuture<Result<Done>> first = new CompletableFuture<>();
    volumes.answers.add(first);
    answers(Result.ok(Done.DONE));
    CompletableFuture<Result<Done>> unlinked = unlink();

    time.stoppedNanos = Duration.ofMinutes(5).toNanos();
    time.nanos += time.stoppedNanos;
    first.complete(Result.failed(Errno.EAGAIN, "no answer"));

    assertThat(unlinked.join()).isEqualTo(Result.ok(Done.DONE));
    assertThat(attempts().getLast().untilMicros() - attempts().getFirst().untilMicros())
        .isEqualTo(time.stoppedNanos / 1_000);
  }

  @Test
  void refreshesAnOldClockOffset() {
    AtomicInteger asked = new AtomicInteger();
    var there = volumes.incarnation.get();
    volumes.incarnation =
        () -> {
          asked.incrementAndGet();
          return there;
        };
    answers(Result.ok(Done.DONE));
    unlink().join();
    unlink().join();
    assertThat(asked).hasValue(1);

    time.nanos += Duration.ofHours(24).toNanos();
    unlink().join();

    assertThat(asked).hasValue(2);
  }

  @Test
  void sendsItsDeadlineInMrcTime() {
    Instant begun = Instant.parse("2026-01-01T00:00:00Z"); // by the MRC's clock
    time.nanos = 77;
    volumes.incarnation =
        () -> {
          Instant now = begun.plusNanos(time.nanos - 77);
          return CompletableFuture.completedFuture(
              Result.ok(new PartitionServerIncarnation(new MasterEpoch(1), 7, 0).toldAt(now)));
        };
    answers(Result.failed(Errno.EAGAIN, "away"));

    unlink().join();

    Instant end = begun.plusNanos(time.nanos - 77);
    assertThat(attempts()).hasSizeGreaterThan(5);
    assertThat(attempts())
        .allMatch(a -> a.isOver(end))
        .noneMatch(a -> a.isOver(begun.plus(LIMIT.dividedBy(2))));
  }

  @Test
  void queriesIncarnationBeforeFirstChangeAndEachRetry() {
    long[] begins = {0};
    volumes.incarnation =
        () ->
            CompletableFuture.completedFuture(
                Result.ok(new PartitionServerIncarnation(new MasterEpoch(1), ++begins[0], 0)));
    answers(Result.ok(Done.DONE));
    answers(Result.ok(Done.DONE));
    answers(Result.failed(Errno.EAGAIN, "restarted"));
    answers(Result.ok(Done.DONE));

    unlink().join();
    unlink().join();
    unlink().join();

    assertThat(attempts().stream().map(RequestAttemptContext::incarnation))
        .containsExactly(1L, 1L, 1L, 2L);
  }

  @Test
  void unsentChangeIsNotMarkedAsARetry() {
    var away =
        CompletableFuture.completedFuture(
            Result.<PartitionServerIncarnation>failed(Errno.EAGAIN, "away"));
    var there = volumes.incarnation.get();
    int[] asked = {0};
    volumes.incarnation = () -> asked[0]++ < 3 ? away : there;
    answers(Result.ok(Done.DONE));

    assertThat(unlink().join()).isEqualTo(Result.ok(Done.DONE));

    assertThat(attempts().stream().map(RequestAttemptContext::again)).containsExactly(false);
  }

  @Test
  void returnsFinalErrorsWithoutRetry() {
    Result<Done> failure = Result.failed(Errno.ENOENT, "no such file");
    answers(failure);

    assertThat(unlink().join()).isEqualTo(failure);

    assertThat(volumes.asked).hasSize(1);
  }

  @Test
  void failsWithEioAfterTheTimeout() {
    answers(Result.failed(Errno.EAGAIN, "the MRC is down"));

    assertThat(unlink().join()).isEqualTo(Result.failed(Errno.EIO, "the MRC is down"));

    assertThat(time.nanos).isBetween(LIMIT.toNanos() / 2, LIMIT.toNanos());
  }

  @Test
  void concurrentChangesUseDistinctSlotsThatAreReused() {
    CompletableFuture<Result<Done>> first = new CompletableFuture<>();
    CompletableFuture<Result<Done>> second = new CompletableFuture<>();
    volumes.answers.add(first);
    volumes.answers.add(second);
    answers(Result.ok(Done.DONE));
    var one = unlink();
    var two = unlink();
    assertThat(ids().stream().map(OperationId::place)).containsExactly(0, 1);

    first.complete(Result.ok(Done.DONE));
    unlink().join();

    OperationId before = ids().getFirst();
    assertThat(ids().getLast())
        .isEqualTo(new OperationId(before.client(), before.place(), before.number() + 1));
    second.complete(Result.ok(Done.DONE));
    assertThat(one).isCompleted();
    assertThat(two).isCompleted();
  }

  @Test
  void clientsHaveDistinctOperationIds() {
    answers(Result.ok(Done.DONE));
    unlink().join();

    new MetadataRpcClient(volumes, new RetryExecutor(time, LIMIT), MetadataDurability.ALWAYS)
        .<Done>once(PARTITION, r -> new VolumeCommand.Unlink(1, Name.of("a"), r))
        .toCompletableFuture()
        .join();

    assertThat(ids().getFirst().client()).isNotEqualTo(ids().getLast().client());
  }

  private void setDurabilityInView(MetadataDurability durability) {
    RegisteredVolume volume =
        new RegisteredVolume(
            PARTITION.volume(),
            "v",
            new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0).with(durability),
            List.of(PartitionRecord.first(List.of(new NodeId(new UUID(1, 1))))),
            VolumeRecord.State.ACTIVE);
    volumes.view = ClusterViewFixtures.create(new ViewVersion(1, 1), List.of(), List.of(volume));
  }

  @Test
  void eachChangeCarriesTheClientsDurability() {
    MetadataRpcClient ofVolume = mrc.of(PARTITION.volume());
    answers(Result.ok(Done.DONE));
    List<Boolean> syncsLater = new ArrayList<>();

    for (MetadataDurability said :
        List.of(
            MetadataDurability.ALWAYS, MetadataDurability.INTERVAL, MetadataDurability.ALWAYS)) {
      setDurabilityInView(said);
      assertThat(ofVolume.<Done>once(PARTITION, r -> new VolumeCommand.Unlink(1, Name.of("a"), r)))
          .isCompleted();
      syncsLater.add(ofVolume.syncsLater());
    }

    assertThat(attempts())
        .extracting(RequestAttemptContext::durability)
        .containsExactly(
            Optional.of(MetadataDurability.ALWAYS),
            Optional.of(MetadataDurability.INTERVAL),
            Optional.of(MetadataDurability.ALWAYS));
    assertThat(syncsLater).containsExactly(false, true, false);
  }
}
