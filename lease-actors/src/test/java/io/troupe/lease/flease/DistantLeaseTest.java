package io.troupe.lease.flease;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseMessage;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a lease with the default settings on three nodes in different sites, in simulated time. */
final class DistantLeaseTest {
  private static final LeaseTimingParameters TIMING =
      new LeaseTimingParameters(4_000_000, 200_000, 400_000, 3);
  private static final long DURATION = 3_000_000;
  private static final LeasedResourceId CELL = new LeasedResourceId("partition");
  private static final List<NodeId> NODES =
      IntStream.range(0, 3).mapToObj(i -> new NodeId(new UUID(0, i))).toList();

  private final SimEventLoop events = new SimEventLoop(1);
  private final List<LeaseStateMachine> machines = new ArrayList<>();
  private final List<LeaseEvent.Lost> lost = new ArrayList<>();
  private int cutOff = -1;
  private Duration oneWay = Duration.ZERO;

  private void start(Duration actualRoundTrip, Duration measuredRoundTrip) {
    for (NodeId node : NODES) {
      var machine =
          new LeaseStateMachine(
              node,
              events.random.nextLong(),
              TIMING,
              new LeaseResourceLimits(10, 10, 100, 100),
              LeaseSafetyRules.ALL,
              event -> {
                if (event instanceof LeaseEvent.Lost l) {
                  lost.add(l);
                }
              },
              now() - TIMING.mutePeriod());
      machine.setDistances(nodes -> new NetworkDistance(measuredRoundTrip));
      machine.open(CELL, 0, MasterEpoch.NONE, now());
      machine.acquire(CELL, new LeaseGroupMembership(1, NODES), DURATION, true, now());
      machines.add(machine);
    }
    oneWay = actualRoundTrip.dividedBy(2);
    tick();
  }

  private long now() {
    return events.epochMicros();
  }

  private void tick() {
    for (int i = 0; i < NODES.size(); i++) {
      int from = i;
      machines.get(from).confirm(CELL, now());
      machines.get(from).tick(now());
      machines
          .get(from)
          .flush(
              (node, batch) -> {
                int to = NODES.indexOf(node);
                List<LeaseMessage> messages = List.copyOf(batch);
                if (from != cutOff && to != cutOff) {
                  events.after(
                      oneWay, () -> machines.get(to).receive(NODES.get(from), messages, now()));
                }
              });
    }
    assertThat(holders()).hasSizeLessThan(2);
    events.after(Duration.ofMillis(10), this::tick);
  }

  private List<Integer> holders() {
    return IntStream.range(0, NODES.size())
        .filter(i -> machines.get(i).held(CELL, now()).isPresent())
        .boxed()
        .toList();
  }

  @Test
  void theLocalTimeoutAloneGrantsNoLeaseOverAFullLink() {
    start(Duration.ofMillis(600), Duration.ZERO);
    events.runFor(Duration.ofSeconds(30));

    assertThat(holders()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"50, 50, 4200", "100, 50, 4300", "300, 300, 5400", "600, 300, 6000"})
  void keepsTheLeaseAndReplacesAHolderThatIsCutOff(
      int actualMillis, int measuredMillis, int failoverMillis) {
    start(Duration.ofMillis(actualMillis), Duration.ofMillis(measuredMillis));
    events.runFor(Duration.ofSeconds(60));
    assertThat(holders()).hasSize(1);
    assertThat(lost).isEmpty();

    cutOff = holders().getFirst();
    events.runFor(Duration.ofMillis(failoverMillis));

    assertThat(holders()).hasSize(1).doesNotContain(cutOff);
  }

  @Test
  void aHolderKeepsItsLeaseWhileRepliesComeAfterTheTimeout() {
    start(Duration.ofMillis(2), Duration.ZERO);
    events.runFor(Duration.ofSeconds(10));

    oneWay = Duration.ofMillis(300);
    events.runFor(Duration.ofSeconds(60));

    assertThat(holders()).hasSize(1);
    assertThat(lost).isEmpty();
  }
}
