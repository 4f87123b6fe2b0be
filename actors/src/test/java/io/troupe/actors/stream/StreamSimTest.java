package io.troupe.actors.stream;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.testkit.Loggers;
import io.troupe.testkit.Seeds;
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
  private static final long DISK_NANOS = 4 * SimStreams.MILLI;

  /** Covers several outages and one or two disk pauses. */
  private static final long RUN_NANOS = 6 * SimStreams.SECOND;

  /** Silenced, because injected corruption is logged every simulated second. */
  private static final Logger LOG = Loggers.of(Reception.class);

  @BeforeAll
  static void quiet() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void loud() {
    LOG.setLevel(null);
  }

  /** Clients that each write increasing versions to their own object. */
  private static final class Writers {
    private static final StreamSettings HASTY =
        TestSettings.of(
            "silence = 300ms, connect-timeout = 300ms, send-timeout = 300ms, request-timeout ="
                + " 200ms");
    private static final Duration LIMIT = Duration.ofSeconds(2);

    private final SimStreams sim;
    private final Map<Long, Long> acknowledged = new HashMap<>();
    private final Map<Long, Set<Long>> failed = new HashMap<>();
    private int writes;

    Writers(long seed, Rules rules, boolean badWays) {
      this.sim = new SimStreams(seed, HASTY, rules, DISK_NANOS, this::carried);
      if (badWays) {
        sim.cut(310 * SimStreams.MILLI, 700 * SimStreams.MILLI);
        sim.lose(sim.random.nextInt(30));
        sim.damage(sim.random.nextInt(3));
      }
      sim.every(
          SimStreams.SECOND,
          () -> {
            if (sim.random.nextInt(4) == 0) {
              sim.pauseDisk(sim.random.nextInt(3_000) * SimStreams.MILLI);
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
          new ObjectRequest(ObjectRequest.Kind.WRITE, FILE, place, 0, (int) bytes.byteSize(), 0, 1),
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

    private void carried(ObjectRequest request, long version) {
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
  void noOlderVersionOverANewerOneAndNothingThatHasFailed() {
    Seeds.each(
        SEEDS, seed -> assertThat(new Writers(seed, Rules.ALL, true).run()).isGreaterThan(5));
  }

  @ParameterizedTest
  @EnumSource
  void eachRuleIsMissedWhereItIsLeftOut(Rules.Rule rule) {
    // Few seeds detect this rule's absence, so the search starts near the first one.
    long first = rule == Rules.Rule.NEWEST_CONNECTION ? 1_540 : 1;
    assertThat(
            Seeds.anyFails(
                first,
                SEEDS_WITHOUT_A_RULE,
                seed -> new Writers(seed, Rules.without(rule), true).run()))
        .isTrue();
  }

  @Test
  void aClockThatStoodStillLetsNothingLateThrough() {
    Seeds.each(
        4,
        seed -> {
          Writers writers = new Writers(seed, Rules.ALL, false);
          SimStreams sim = writers.sim;
          // Each stall is too short to end the connection, but their sum exceeds every timeout.
          for (int i = 1; i <= 15; i++) {
            sim.after(i * 50L * SimStreams.MILLI, () -> sim.stopOsdsClock(200 * SimStreams.MILLI));
          }
          sim.after(SimStreams.SECOND, () -> sim.pauseDisk(3 * SimStreams.SECOND));
          sim.run(6 * SimStreams.SECOND);
          assertThat(writers.writes).isGreaterThan(50);
        });
  }

  /**
   * Returns the useful share of the disk's throughput when clients queue more than it can finish in
   * time.
   */
  private static double goodput(Rules rules, int clients, Duration pause) {
    StreamSettings shipped = TestSettings.of("window = 6MiB, silence = 3s, connect-timeout = 3s");
    long[] answered = {0};
    SimStreams sim =
        new SimStreams(1, shipped, rules, 10 * SimStreams.MILLI, (request, version) -> {});
    List<SimStreamClient> all = new ArrayList<>();
    for (int c = 0; c < clients; c++) {
      SimStreamClient client = new SimStreamClient(sim, c + 1);
      all.add(client);
      for (int i = 0; i < 64; i++) {
        read(sim, client, answered);
      }
    }
    sim.run(10 * SimStreams.SECOND);
    sim.pauseDisk(pause.toNanos());
    sim.run(pause.toNanos() + 40 * SimStreams.SECOND);
    answered[0] = 0;
    sim.run(40 * SimStreams.SECOND);
    assertThat(all).as("a slow OSD is not a dead one").allMatch(c -> c.connections() == 1);
    return answered[0] / 4_000.0;
  }

  private static void read(SimStreams sim, SimStreamClient client, long[] answered) {
    client.transfer(
        new ObjectRequest(ObjectRequest.Kind.READ, FILE, 1, 0, 16, 0, 1),
        MemorySegment.ofArray(new byte[16]),
        Duration.ofSeconds(30),
        done -> {
          answered[0] += done ? 1 : 0;
          sim.after(1, () -> read(sim, client, answered));
        });
  }

  @Test
  void answersKeepUpWithTheDiskUnderAnyLoad() {
    assertThat(goodput(Rules.ALL, 7, Duration.ofSeconds(6))).isGreaterThan(0.95);
    assertThat(goodput(Rules.ALL, 40, Duration.ofSeconds(6))).isGreaterThan(0.95);
    assertThat(goodput(Rules.without(Rules.Rule.DEADLINE), 40, Duration.ofSeconds(6)))
        .isLessThan(0.5);
  }
}
