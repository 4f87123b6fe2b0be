package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.FreeSpacePlacement;
import io.troupe.actors.policy.LoadedPolicy;
import io.troupe.actors.policy.OsdInfo;
import io.troupe.actors.policy.PlacementPolicy;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PlacementEvaluatorTest {
  private static final ClusterPolicies LABELS =
      ClusterPolicies.NONE
          .with(new NodePolicies(node(1), List.of("disk=ssd", "tier=a"), List.of()))
          .with(new NodePolicies(node(2), List.of("disk=ssd"), List.of()));

  private final AtomicLong now = new AtomicLong();
  private final AtomicInteger calls = new AtomicInteger();
  private PolicyRegistry registry = PolicyRegistry.withBuiltIn(List.of());
  private PlacementEvaluator evaluator = new PlacementEvaluator(registry, now::get);

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private static ClusterView view(long freeBytes) {
    return ClusterViewFixtures.create(
        ViewVersion.NONE,
        Stream.of(1, 2, 3)
            .map(
                n ->
                    new RegisteredNode(
                        NodeRegistrationFixtures.create(
                            node(n),
                            List.of(Role.OSD),
                            "h:" + n,
                            Optional.empty(),
                            1_000,
                            freeBytes),
                        true,
                        0,
                        0,
                        false,
                        false,
                        0,
                        false))
            .toList(),
        List.of());
  }

  private void usePlugin(Duration timeout, Function<List<OsdInfo>, Map<OsdInfo, Double>> answer) {
    PlacementPolicy plugin =
        new PlacementPolicy() {
          @Override
          public String name() {
            return "test";
          }

          @Override
          public Map<OsdInfo, Double> weigh(List<OsdInfo> osds, String argument) {
            calls.incrementAndGet();
            return answer.apply(osds);
          }
        };
    registry =
        new PolicyRegistry(
            List.of(new LoadedPolicy(PolicyKind.PLACEMENT, "test", plugin, "Test.java", "")),
            timeout,
            now::get);
    evaluator = new PlacementEvaluator(registry, now::get);
  }

  private PlacementWeights weights(String policy) {
    return evaluator.weights(view(500), LABELS, policy);
  }

  private void assertFallsBack(
      Duration timeout, Function<List<OsdInfo>, Map<OsdInfo, Double>> answer, String fault) {
    usePlugin(timeout, answer);
    assertThat(weights("test"))
        .isEqualTo(new PlacementWeights(weights("").weights(), PlacementWeights.Origin.FALLBACK));
    assertThat(registry.list().getFirst().fault().orElseThrow()).contains(fault);
  }

  @Test
  void aLabelPolicyNeedsAllItsLabels() {
    assertThat(weights("label:disk=ssd").weights()).containsOnlyKeys(node(1), node(2));
    assertThat(weights("label:disk=ssd,tier=a").weights()).containsOnlyKeys(node(1));
    assertThat(weights("label:disk=tape").weights()).isEmpty();
  }

  @Test
  void aFullOsdKeepsItsReplicas() {
    PlacementWeights weights = evaluator.weights(view(0), LABELS, "label:disk=ssd");

    assertThat(weights.evicts(node(1))).isFalse();
    assertThat(weights.evicts(node(3))).isTrue();
  }

  @Test
  void aBusyOsdGetsLessWeightButNotNone() {
    OsdInfo idle = new OsdInfo(node(1), "h", "", Map.of(), 1_000, 800, 0, true);
    OsdInfo busy = new OsdInfo(node(2), "h", "", Map.of(), 1_000, 800, 5_000, true);

    assertThat(new FreeSpacePlacement().weigh(List.of(idle, busy), ""))
        .isEqualTo(Map.of(idle, 800.0, busy, 200.0));
  }

  @Test
  void aPluginIsNotAskedForEachFile() {
    usePlugin(Duration.ofMinutes(1), osds -> Map.of(osds.getLast(), 2.0));

    for (int i = 0; i < 100; i++) {
      assertThat(weights("test"))
          .isEqualTo(new PlacementWeights(Map.of(node(3), 2.0), PlacementWeights.Origin.PLUGIN));
    }
    assertThat(calls).hasValue(1);
    assertThat(weights("test").evicts(node(1))).isFalse();
  }

  @Test
  void aFaultyPluginIsReportedAndReplacedByTheDefault() {
    Duration never = Duration.ofMinutes(1);
    assertFallsBack(
        never,
        osds -> {
          throw new IllegalStateException("broken");
        },
        "IllegalStateException");
    assertFallsBack(never, osds -> Map.of(osds.getFirst(), Double.NaN), "weight NaN");
    assertFallsBack(never, osds -> Map.of(osds.getFirst(), -1.0), "weight -1.0");
    assertFallsBack(never, osds -> Map.of(), "no OSD a positive weight");
    assertFallsBack(
        never,
        osds -> Map.of(new OsdInfo(node(9), "h", "", Map.of(), 1, 1, 0, true), 1.0),
        "not given");
    CompletableFuture<Map<OsdInfo, Double>> late = new CompletableFuture<>();
    assertFallsBack(Duration.ofMillis(1), osds -> late.join(), "did not answer");
    late.complete(Map.of());
  }

  @Test
  void thePreviousAnswerAppliesWhileAPluginHangs() {
    CompletableFuture<Map<OsdInfo, Double>> late = new CompletableFuture<>();
    usePlugin(
        Duration.ofHours(1), osds -> calls.get() == 1 ? Map.of(osds.getFirst(), 1.0) : late.join());
    PlacementWeights first = weights("test");

    assertThat(evaluator.weights(view(400), LABELS, "test")).isEqualTo(first);
    assertThat(evaluator.weights(view(300), LABELS, "test")).isEqualTo(first);
    assertThat(calls).hasValueLessThanOrEqualTo(2);
    late.complete(Map.of());
  }

  @Test
  void aMissingPluginIsReplacedByTheDefault() {
    assertThat(weights("absent").origin()).isEqualTo(PlacementWeights.Origin.FALLBACK);
  }
}
