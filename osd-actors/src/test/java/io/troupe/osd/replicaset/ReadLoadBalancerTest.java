package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.LoadedPolicy;
import io.troupe.actors.policy.LocalFirstReplicaSelection;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.actors.policy.OsdInfo;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.policy.ReplicaSelectionPolicy;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.actors.time.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests which replica serves a read. */
final class ReadLoadBalancerTest {
  private static final int BYTES = 1 << 20;
  private static final NodeId ONE = new NodeId(new UUID(0, 1));
  private static final NodeId TWO = new NodeId(new UUID(0, 2));
  private static final int READER = 7;
  private static final int ANOTHER = 8;

  private final ReadLoadBalancer sharing = new ReadLoadBalancer(true);
  private static final NodeId SELF = new NodeId(new UUID(0, 3));
  private static final VolumeId VOLUME = new VolumeId(new UUID(0, 9));
  private PolicyRegistry registry = PolicyRegistry.withBuiltIn(List.of());
  private VolumeReplicaSelector selector = selector("", Duration.ZERO);
  private long now = -1L << 60; // System.nanoTime may be negative

  private VolumeReplicaSelector selector(String policy, Duration maxWait) {
    Map<NodeId, OsdInfo> osds =
        Stream.of(SELF, ONE, TWO)
            .collect(
                Collectors.toMap(n -> n, n -> new OsdInfo(n, "h", "", Map.of(), 1, 1, 0, true)));
    return new VolumeReplicaSelector(
        SELF,
        () ->
            ClusterPolicies.NONE.with(
                VOLUME, VolumePolicyNames.DEFAULT.withReplicaSelection(policy)),
        () -> osds,
        registry,
        maxWait);
  }

  private void usePlugin(Duration maxWait, Function<List<OsdInfo>, OsdInfo> choice) {
    ReplicaSelectionPolicy plugin =
        new ReplicaSelectionPolicy() {
          @Override
          public String name() {
            return "test";
          }

          @Override
          public OsdInfo select(Read read, List<OsdInfo> replicas, String argument) {
            return choice.apply(replicas);
          }
        };
    registry =
        new PolicyRegistry(
            List.of(
                new LoadedPolicy(PolicyKind.REPLICA_SELECTION, "test", plugin, "Test.java", "")),
            Duration.ofMinutes(1),
            System::nanoTime);
    selector = selector("test", maxWait);
  }

  @Test
  void aPluginMayRedirectALoneReader() {
    usePlugin(Duration.ofMinutes(1), List::getLast);

    assertThat(read(READER, 0, ONE, TWO)).contains(TWO);
  }

  @Test
  void anInvalidChoiceIsReportedAndReplacedByTheDefault() {
    usePlugin(
        Duration.ofMinutes(1),
        replicas -> new OsdInfo(TWO, "elsewhere", "", Map.of(), 0, 0, 0, true));

    assertThat(read(READER, 1, ONE, TWO)).contains(ONE);
    assertThat(registry.list().getFirst().fault()).contains("chose an OSD that it was not given");
  }

  @Test
  void readsDoNotWaitForAPluginThatHangs() {
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    AtomicInteger calls = new AtomicInteger();
    usePlugin(
        Duration.ZERO,
        replicas -> {
          calls.incrementAndGet();
          return released.thenApply(done -> replicas.getLast()).join();
        });

    for (int i = 0; i < 100; i++) {
      assertThat(read(READER, 1, ONE, TWO)).contains(ONE);
    }

    assertThat(calls).hasValueLessThanOrEqualTo(1);
    released.complete(true);
  }

  @Test
  void aSlowPluginIsPausedAndReported() {
    Semaphore answers = new Semaphore(0);
    AtomicInteger calls = new AtomicInteger();
    usePlugin(
        Duration.ZERO,
        replicas -> {
          calls.incrementAndGet();
          answers.acquireUninterruptibly();
          return replicas.getLast();
        });
    long started = now;
    int released = 0;
    Deadline deadline = Deadline.after(Duration.ofSeconds(20));

    while (registry.list().getFirst().fault().isEmpty() && !deadline.hasExpired()) {
      assertThat(read(READER, 1, ONE, TWO)).contains(ONE);
      if (released < calls.get()) {
        released++;
        answers.release();
      }
      Thread.onSpinWait();
    }

    assertThat(registry.list().getFirst().fault().orElseThrow()).contains("that a read waits");
    assertThat((long) calls.get())
        .isLessThanOrEqualTo(1 + (now - started) / VolumeReplicaSelector.PAUSE.toNanos());
    answers.release(calls.get());
  }

  private Optional<NodeId> read(ReadLoadBalancer by, int client, long near, NodeId... candidates) {
    now += 1_000_000;
    by.recordRead(BYTES, now);
    return by.choose(
            selector,
            VOLUME,
            new ReadRedirectRequestFields(ReadRedirectRequestFields.Step.ASKS, client, near),
            BYTES,
            () -> List.of(candidates),
            now)
        .map(ReadLoadBalancer.RedirectTarget::member);
  }

  private Optional<NodeId> read(int client, long near, NodeId... candidates) {
    return read(sharing, client, near, candidates);
  }

  @Test
  void loneReaderIsNotRedirected() {
    for (int i = 0; i < 100; i++) {
      assertThat(read(READER, 0, ONE, TWO)).isEmpty();
    }
    now += ReadLoadBalancer.WINDOW_NANOS;
    assertThat(read(ANOTHER, 0, ONE, TWO)).as("after the other one has ended").isEmpty();
  }

  @Test
  void theCopyOnTheReadersHostIsTheFirstChoice() {
    assertThat(read(READER, 2, ONE, TWO)).contains(TWO);
    assertThat(read(READER, 2, ONE)).as("it does not have all of it").isEmpty();
  }

  @Test
  void concurrentReadersAreSpreadRoundRobin() {
    List<Optional<NodeId>> by = new ArrayList<>();
    assertThat(read(READER, 0, ONE, TWO)).isEmpty();
    for (int i = 0; i < 30; i++) {
      by.add(read(i % 2 == 0 ? ANOTHER : READER, 0, ONE, TWO));
    }

    for (Optional<NodeId> each :
        List.of(Optional.of(ONE), Optional.of(TWO), Optional.<NodeId>empty())) {
      assertThat(by).filteredOn(each::equals).hasSize(10);
    }

    now += ReadLoadBalancer.WINDOW_NANOS;
    assertThat(read(READER, 0, ONE, TWO)).isEmpty();
    assertThat(read(READER, 0, ONE, TWO)).as("alone again").isEmpty();
  }

  @Test
  void backsOffFromAnUnresponsiveMember() {
    sharing.redirectFailed(2, now);
    assertThat(read(READER, 2, ONE, TWO)).isEmpty();

    now += ReadLoadBalancer.BACKOFF_NANOS;
    assertThat(read(READER, 2, ONE, TWO)).contains(TWO);
  }

  @Test
  void memberMuchBusierThanTheMasterRefuses() {
    ReadLoadBalancer follower = new ReadLoadBalancer(true);
    follower.recordRead(BYTES, now);
    assertThat(follower.acceptsRedirect(0, BYTES, now)).as("it has nothing else to do").isTrue();

    for (int i = 0; i < 100; i++) {
      follower.recordRead(BYTES, now);
    }
    assertThat(follower.acceptsRedirect(10L * BYTES, BYTES, now)).isFalse();
    assertThat(follower.acceptsRedirect(80L * BYTES, BYTES, now)).as("about as much").isTrue();
    assertThat(follower.acceptsRedirect(BYTES, BYTES, now + 10 * ReadLoadBalancer.WINDOW_NANOS))
        .isTrue();
    assertThat(follower.redirectedReads()).isEqualTo(3);
  }

  @Test
  void readersTakeTurnsOnlyWithinTheMastersSite() {
    List<OsdInfo> replicas =
        Stream.of(SELF, ONE, TWO)
            .map(
                n ->
                    new OsdInfo(
                        n,
                        "h",
                        "",
                        Map.of(NodeLabels.SITE_KEY, n.equals(ONE) ? "b" : "a"),
                        1,
                        1,
                        0,
                        true))
            .toList();

    Stream<NodeId> chosen =
        Stream.of(0, 1, 2, 3)
            .map(
                turn ->
                    new LocalFirstReplicaSelection()
                        .select(
                            new ReplicaSelectionPolicy.Read(BYTES, Optional.empty(), true, turn),
                            replicas,
                            "")
                        .id());

    assertThat(chosen).containsExactly(SELF, TWO, SELF, TWO);
  }

  /** One thread receives all requests of the OSD. */
  @Test
  void candidateLookupDoesNotBlockTheReceiverThread() {
    Optional<ReadLoadBalancer.RedirectTarget> choice =
        sharing.choose(
            selector,
            VOLUME,
            new ReadRedirectRequestFields(ReadRedirectRequestFields.Step.ASKS, READER, 2),
            BYTES,
            () -> {
              assertThat(CompletableFuture.runAsync(() -> sharing.recordRead(BYTES, now)))
                  .succeedsWithin(Duration.ofSeconds(30));
              return List.of(TWO);
            },
            now);

    assertThat(choice).map(ReadLoadBalancer.RedirectTarget::member).contains(TWO);
  }

  @Test
  void canBeSwitchedOff() {
    ReadLoadBalancer off = new ReadLoadBalancer(false);
    for (int i = 0; i < 10; i++) {
      assertThat(read(off, i, 2, ONE, TWO)).isEmpty();
    }
  }
}
