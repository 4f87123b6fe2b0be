package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.testkit.SimEventLoop;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * The clients of a {@link ClusterSim} append to one file. Each successful append must be intact at
 * the returned offset, unless its client gets an error for lost writes. Objects are small, so that
 * many appends span two.
 */
final class AppendSimTest {
  private static final int APPENDS = 60;
  private static final int OBJECT = ClusterSim.OBJECT_BYTES;

  /** An append that succeeded. */
  private record Line(int client, long offset, int length, byte value) {
    long end() {
      return offset + length;
    }
  }

  private static final class Run {
    final ClusterSimDriver sim;
    final SimEventLoop events;
    final List<Long> handles = new ArrayList<>();
    final List<Line> lines = new ArrayList<>();
    final Set<Integer> notifiedOfLoss = new HashSet<>();

    /** OSDs crash, and clients fsync and replay their writes. A sole client also truncates. */
    final boolean hasCrashes;

    List<Consumer<SimOsd>> faults = List.of();
    int appends;
    int failed;

    /** A failed truncate may still take effect, even after later writes. */
    boolean mayBeTruncated;

    Run(long seed, int clients, boolean hasCrashes, ClusterSimSafetyRules rules)
        throws IOException {
      this.hasCrashes = hasCrashes;
      sim =
          new ClusterSimDriver(
              seed,
              rules,
              ClusterSimSettings.withTimeouts(hasCrashes ? 30 : 12),
              ClusterSimDriver.javaClients(
                  clients, MetadataDurability.ALWAYS, 0, hasCrashes ? 1 << 20 : 0));
      events = sim.events;
      sim.cluster.mounts.forEach(mount -> handles.add(sim.open(mount.fs())));
    }

    void appendAll(int threads) {
      for (int i = 0; i < threads * handles.size(); i++) {
        append(i % handles.size());
      }
      sim.settle();
      assertThat(appends).isEqualTo(APPENDS);
    }

    private void append(int client) {
      if (appends == APPENDS) {
        return;
      }
      byte value = (byte) ++appends;
      int length = 1 + events.random.nextInt(events.oneIn(4) ? 9000 : 300);
      MemorySegment line = MemorySegment.ofArray(new byte[length]).fill(value);
      sim.then(
          sim.client(client).append(handles.get(client), line, false),
          result -> {
            if (succeeded(client, result) && !mayBeTruncated) {
              lines.add(new Line(client, result.orThrow(), length, value));
            }
            sim.within(1, () -> afterAppend(client));
          });
    }

    private void afterAppend(int client) {
      if (!faults.isEmpty() && events.oneIn(8)) {
        sim.within(
            events.oneIn(4) ? 2_000 : 10,
            () -> events.oneOf(faults).accept(events.oneOf(sim.cluster.osds)));
      }
      if (events.oneIn(10)) {
        events.oneOf(sim.cluster.mounts).fs().report();
      }
      if (hasCrashes && events.oneIn(8)) {
        sim.then(fsync(client), result -> succeeded(client, result));
      }
      if (handles.size() == 1 && events.oneIn(8)) {
        truncate(client);
      } else {
        append(client);
      }
    }

    private void truncate(int client) {
      long size = events.random.nextInt(20_000);
      sim.then(
          sim.client(client).truncate(sim.inode, size),
          result -> {
            mayBeTruncated = result instanceof Result.Failed<?>;
            lines.removeIf(line -> mayBeTruncated || line.end() > size);
            sim.within(1, () -> append(client));
          });
    }

    private CompletionStage<Result<Done>> fsync(int client) {
      return sim.client(client).fsync(handles.get(client));
    }

    /** Records reported losses. Other failures are timeouts, which spare earlier appends. */
    private boolean succeeded(int client, Result<?> result) {
      if (result instanceof Result.Failed<?> f) {
        failed++;
        assertThat(f.errno()).as(f.detail()).isEqualTo(Errno.EIO);
        if (hasCrashes && f.detail().contains("lost writes")) {
          notifiedOfLoss.add(client);
        }
      }
      return result instanceof Result.Ok<?>;
    }

    void checkLines() {
      Map<Long, byte[]> objects = new HashMap<>();
      lines.removeIf(line -> notifiedOfLoss.contains(line.client()));
      for (Line line : lines) {
        for (long at = line.offset(); at < line.end(); at++) {
          byte[] object = objects.computeIfAbsent(at / OBJECT, o -> sim.content(o).orElseThrow());
          if (object[(int) (at % OBJECT)] != line.value()) {
            throw new AssertionError(line + " is damaged at offset " + at);
          }
        }
      }
      if (failed == 0 && faults.isEmpty()) {
        assertThat(lines.stream().mapToLong(Line::end).max())
            .as("the size without holes")
            .hasValue(lines.stream().mapToLong(Line::length).sum());
      }
    }
  }

  /** Three clients with two threads each. */
  private static Run withoutCrashes(long seed, Consumer<Run> setUp) throws IOException {
    Run run = new Run(seed, 3, false, ClusterSimSafetyRules.ALL);
    setUp.accept(run);
    run.appendAll(2);
    run.checkLines();
    return run;
  }

  /** Returns the clients that got an error for lost writes. */
  private static Set<Integer> withCrashes(long seed, int clients, ClusterSimSafetyRules rules)
      throws IOException {
    Run run = new Run(seed, clients, true, rules);
    run.faults = List.of(SimOsd::losePower, SimOsd::kill, SimOsd::passivateAll, SimOsd::restart);
    run.sim.cluster.setNetwork(SimNetworkLink.Profile.LOSSY.losing(seed % 2 == 0 ? 0 : 3));
    run.appendAll(1);
    for (int client = 0; client < clients; client++) {
      for (int tries = 1; !run.succeeded(client, run.sim.await(run.fsync(client))); tries++) {
        assertThat(tries).as("failed fsyncs").isLessThan(9);
      }
    }
    run.sim.cluster.osds.forEach(SimOsd::losePower);
    run.checkLines();
    return run.notifiedOfLoss;
  }

  @Test
  void appendsNeverOverlap() {
    SeededSimulationRunner.each(
        500,
        seed ->
            assertThat(withoutCrashes(seed, run -> run.sim.cluster.busyPercent = 5).failed)
                .isZero());
  }

  @Test
  void restartedReplicaAssignsNoRangeTwice() {
    Consumer<Run> passivation =
        run -> {
          run.faults = List.of(SimOsd::passivateAll);
          run.sim.cluster.setNetwork(SimNetworkLink.Profile.LOSSY);
        };
    SeededSimulationRunner.each(500, seed -> withoutCrashes(seed, passivation));
  }

  @Test
  void retriedAppendIsWrittenOnce() {
    Consumer<Run> losses =
        run -> run.sim.cluster.setNetwork(SimNetworkLink.Profile.LOSSY.losing(2));
    SeededSimulationRunner.each(500, seed -> withoutCrashes(seed, losses));
  }

  @Test
  void singleAppenderLosesNothing() {
    SeededSimulationRunner.each(
        300, seed -> assertThat(withCrashes(seed, 1, ClusterSimSafetyRules.ALL)).isEmpty());
  }

  @Test
  void eachAppenderKeepsItsLinesOrGetsAnError() {
    AtomicInteger withoutLoss = new AtomicInteger();
    SeededSimulationRunner.each(
        300,
        seed -> withoutLoss.addAndGet(3 - withCrashes(seed, 3, ClusterSimSafetyRules.ALL).size()));
    assertThat(withoutLoss).hasPositiveValue();
  }

  @Test
  void detectsAnOsdThatAssignsARangeTwice() throws IOException {
    ClusterSimSafetyRules.assertDetected(
        "ONE_HAS_A_PLACE", 1, (seed, rules) -> withCrashes(seed, 3, rules));
  }
}
