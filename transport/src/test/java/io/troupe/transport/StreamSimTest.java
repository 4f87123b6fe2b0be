package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.testkit.LogbackLoggers;
import io.troupe.testkit.SeededSimulationRunner;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the object stream's guarantees with a faulty network and a slow disk. */
final class StreamSimTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);

  /** About ten seconds of CPU time. */
  private static final int SEEDS = 1_000;

  private static final int SEEDS_WITHOUT_A_RULE = 10_000;

  /** A slow disk suffices, since more writes between two outages would cover nothing new. */
  private static final long DISK_NANOS = 4 * ObjectStreamSimulator.MILLI;

  /** Covers several outages and one or two disk pauses. */
  private static final long RUN_NANOS = 6 * ObjectStreamSimulator.SECOND;

  /** Silenced, because injected corruption is logged every simulated second. */
  private static final Logger LOG = LogbackLoggers.of(ObjectStreamServerProtocol.class);

  @BeforeAll
  static void disableLogging() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void restoreLogging() {
    LOG.setLevel(null);
  }

  /** Clients that each write increasing versions to their own object. */
  private static final class VersionedWriteWorkload {
    private static final ObjectStreamSettings SHORT_TIMEOUTS =
        ObjectStreamSettingsFixture.of(
            "silence = 300ms, connect-timeout = 300ms, send-timeout = 300ms, request-timeout ="
                + " 200ms");
    private static final Duration LIMIT = Duration.ofSeconds(2);

    private final ObjectStreamSimulator sim;
    private final Map<Long, Long> acknowledged = new HashMap<>();
    private final Map<Long, Set<Long>> failed = new HashMap<>();
    private int writes;

    VersionedWriteWorkload(long seed, ObjectStreamSafetyRules rules, boolean faultyNetwork) {
      this.sim =
          new ObjectStreamSimulator(seed, SHORT_TIMEOUTS, rules, DISK_NANOS, this::onExecute);
      if (faultyNetwork) {
        sim.injectOutages(310 * ObjectStreamSimulator.MILLI, 700 * ObjectStreamSimulator.MILLI);
        sim.lose(sim.random.nextInt(30));
        sim.damage(sim.random.nextInt(3));
      }
      sim.every(
          ObjectStreamSimulator.SECOND,
          () -> {
            if (sim.random.nextInt(4) == 0) {
              sim.pauseDisk(sim.random.nextInt(3_000) * ObjectStreamSimulator.MILLI);
            }
          });
      for (long place = 0; place < 4; place++) {
        write(new SimStreamClient(sim, place + 1), place, 1);
      }
    }

    private void write(SimStreamClient client, long place, long version) {
      MemorySegment bytes = MemorySegment.ofArray(new byte[8 + sim.random.nextInt(2_000)]);
      bytes.set(ValueLayout.JAVA_LONG_UNALIGNED, 0, version);
      client.transfer(
          new ObjectRequest.Write(
              ObjectTarget.live(FILE, 0, 1), new ObjectExtent(place, 0, (int) bytes.byteSize())),
          bytes,
          LIMIT,
          done -> {
            if (done) {
              acknowledged.put(place, version);
              writes++;
            } else {
              failed.computeIfAbsent(place, p -> new HashSet<>()).add(version);
            }
            sim.after(1, () -> write(client, place, version + 1));
          });
    }

    private void onExecute(ObjectRequest request, long version) {
      long place = request.object();
      assertThat(version)
          .as("written over what was acknowledged at place %d", place)
          .isGreaterThanOrEqualTo(acknowledged.getOrDefault(place, 0L));
      assertThat(failed.getOrDefault(place, Set.of()))
          .as("carried out after its caller was told that it failed, at place %d", place)
          .doesNotContain(version);
    }

    int run() {
      sim.run(RUN_NANOS);
      return writes;
    }
  }

  @Test
  void neverAppliesStaleOrFailedWrite() {
    SeededSimulationRunner.each(
        SEEDS,
        seed ->
            assertThat(new VersionedWriteWorkload(seed, ObjectStreamSafetyRules.ALL, true).run())
                .isGreaterThan(5));
  }

  @ParameterizedTest
  @EnumSource
  void detectsEachDisabledRule(ObjectStreamSafetyRules.Rule rule) {
    // Few seeds detect this rule's absence, so the search starts near the first one.
    long first = rule == ObjectStreamSafetyRules.Rule.NEWEST_CONNECTION ? 1_540 : 1;
    assertThat(
            SeededSimulationRunner.anyFails(
                first,
                SEEDS_WITHOUT_A_RULE,
                seed ->
                    new VersionedWriteWorkload(seed, ObjectStreamSafetyRules.without(rule), true)
                        .run()))
        .isTrue();
  }

  @Test
  void stalledOsdClockAdmitsNoExpiredRequest() {
    SeededSimulationRunner.each(
        4,
        seed -> {
          VersionedWriteWorkload versionedWriteWorkload =
              new VersionedWriteWorkload(seed, ObjectStreamSafetyRules.ALL, false);
          ObjectStreamSimulator sim = versionedWriteWorkload.sim;
          // Each stall is too short to end the connection, but their sum exceeds every timeout.
          for (int i = 1; i <= 15; i++) {
            sim.after(
                i * 50L * ObjectStreamSimulator.MILLI,
                () -> sim.stallOsdClock(200 * ObjectStreamSimulator.MILLI));
          }
          sim.after(
              ObjectStreamSimulator.SECOND, () -> sim.pauseDisk(3 * ObjectStreamSimulator.SECOND));
          sim.run(6 * ObjectStreamSimulator.SECOND);
          assertThat(versionedWriteWorkload.writes).isGreaterThan(50);
        });
  }

  /**
   * Returns the useful share of the disk's throughput when clients queue more than it can finish in
   * time.
   */
  private static double goodput(ObjectStreamSafetyRules rules, int clients, Duration pause) {
    ObjectStreamSettings shipped =
        ObjectStreamSettingsFixture.of("window = 6MiB, silence = 3s, connect-timeout = 3s");
    long[] answered = {0};
    ObjectStreamSimulator sim =
        new ObjectStreamSimulator(
            1, shipped, rules, 10 * ObjectStreamSimulator.MILLI, (request, version) -> {});
    List<SimStreamClient> all = new ArrayList<>();
    for (int c = 0; c < clients; c++) {
      SimStreamClient client = new SimStreamClient(sim, c + 1);
      all.add(client);
      for (int i = 0; i < 64; i++) {
        read(sim, client, answered);
      }
    }
    sim.run(10 * ObjectStreamSimulator.SECOND);
    sim.pauseDisk(pause.toNanos());
    sim.run(pause.toNanos() + 40 * ObjectStreamSimulator.SECOND);
    answered[0] = 0;
    sim.run(40 * ObjectStreamSimulator.SECOND);
    assertThat(all).as("a slow OSD is not a dead one").allMatch(c -> c.connections() == 1);
    return answered[0] / 4_000.0;
  }

  private static void read(ObjectStreamSimulator sim, SimStreamClient client, long[] answered) {
    client.transfer(
        ObjectRequest.of(
            ObjectRequest.Kind.READ, ObjectTarget.live(FILE, 0, 1), new ObjectExtent(1, 0, 16)),
        MemorySegment.ofArray(new byte[16]),
        Duration.ofSeconds(30),
        done -> {
          answered[0] += done ? 1 : 0;
          sim.after(1, () -> read(sim, client, answered));
        });
  }

  @Test
  void answersKeepUpWithTheDiskUnderAnyLoad() {
    assertThat(goodput(ObjectStreamSafetyRules.ALL, 7, Duration.ofSeconds(6))).isGreaterThan(0.95);
    assertThat(goodput(ObjectStreamSafetyRules.ALL, 40, Duration.ofSeconds(6))).isGreaterThan(0.95);
    assertThat(
            goodput(
                ObjectStreamSafetyRules.without(ObjectStreamSafetyRules.Rule.DEADLINE),
                40,
                Duration.ofSeconds(6)))
        .isLessThan(0.5);
  }
}
