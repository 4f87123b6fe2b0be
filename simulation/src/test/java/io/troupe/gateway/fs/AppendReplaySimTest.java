package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Result;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.content.WriteMemoryBudget;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIo;
import io.troupe.gateway.ports.Mrc;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/**
 * Clients append to one file while its OSDs crash and restart. A single client loses nothing. With
 * several clients, each keeps its lines or gets an error from a flush.
 */
final class AppendReplaySimTest {
  private static final ActorRef<SessionEvent> SESSION = TestInbox.<SessionEvent>create().getRef();
  private static final int APPENDS = 60;
  private static final int MAX_FAULTS = 8;

  /** About 10 s on two cores; {@code -Dseeds=} runs more. */
  private static final long SEEDS = 300;

  /** An append that succeeded. */
  private record Line(int client, long offset, int length, byte value) {}

  private static final class Run {
    final SimTimer sim;
    final SimClusterWithRealOsds cluster;
    final List<VolumeFileSystem> clients = new ArrayList<>();
    final List<Long> handles = new ArrayList<>();
    final List<Line> lines = new ArrayList<>();
    final Set<Integer> notifiedOfLoss = new HashSet<>();
    int appends;
    int faults;
    boolean isFlushed;

    /** A failed truncate may still take effect, even after later writes. */
    boolean mayBeTruncated;

    Run(long seed, int clientCount, String disabledRule) throws IOException {
      sim = new SimTimer(seed);
      sim.stepsPerTimeAdvance = 30;
      cluster = new SimClusterWithRealOsds(sim, 0, () -> {}, disabledRule);
      cluster.isShared = clientCount > 1;
      cluster.lossPercent = sim.random.nextInt(2) * 5;
      cluster.losesConnections = true;
      Retry retry = new Retry(sim, Duration.ofSeconds(30));
      for (int i = 0; i < clientCount; i++) {
        VolumeFileSystem fs =
            new VolumeFileSystem(
                SimClusterWithRealOsds.FILE.volume(),
                cluster,
                new Mrc(cluster, retry, MetadataDurability.ALWAYS),
                new StripedIo(new ThrottledObjectIo(cluster, retry)),
                retry,
                SESSION,
                sim,
                new WriteMemoryBudget(1 << 20, Duration.ofSeconds(30), sim));
        clients.add(fs);
        var opened = fs.open(FakeSingleFileCluster.INODE, false).toCompletableFuture();
        settle();
        handles.add(opened.join().orThrow().handle());
      }
    }

    private void settle() {
      for (int steps = 0; sim.step(); steps++) {
        assertThat(steps).as("it goes on for ever").isLessThan(1_000_000);
      }
    }

    private void append(int client) {
      if (appends >= APPENDS) {
        return;
      }
      byte value = (byte) ++appends;
      byte[] line = new byte[1 + sim.random.nextInt(sim.random.nextInt(4) == 0 ? 9000 : 300)];
      Arrays.fill(line, value);
      clients
          .get(client)
          .append(handles.get(client), MemorySegment.ofArray(line), false)
          .thenAccept(
              r -> {
                if (r instanceof Result.Ok<Long>(Long offset)) {
                  if (!mayBeTruncated) {
                    lines.add(new Line(client, offset, line.length, value));
                  }
                } else {
                  recordResult(client, r);
                }
                if (sim.random.nextInt(8) == 0) {
                  flush(client);
                }
                if (clients.size() == 1 && sim.random.nextInt(8) == 0) {
                  truncate(client);
                } else {
                  sim.soon(() -> append(client));
                }
              });
    }

    private void truncate(int client) {
      long size = sim.random.nextInt(20_000);
      clients
          .get(client)
          .truncate(FakeSingleFileCluster.INODE, size)
          .thenAccept(
              r -> {
                mayBeTruncated = r instanceof Result.Failed<?>;
                lines.removeIf(l -> mayBeTruncated || l.offset() + l.length() > size);
                sim.soon(() -> append(client));
              });
    }

    private void flush(int client) {
      clients.get(client).fsync(handles.get(client)).thenAccept(r -> recordResult(client, r));
    }

    /**
     * Records reported losses. Other failures are timeouts, which do not affect earlier appends.
     */
    private void recordResult(int client, Result<?> r) {
      isFlushed = r instanceof Result.Ok<?>;
      if (r instanceof Result.Failed<?> f && f.detail().contains("lost writes")) {
        notifiedOfLoss.add(client);
      }
    }

    private void injectFault() {
      if (appends >= APPENDS || ++faults > MAX_FAULTS) {
        return;
      }
      SimOsd osd = cluster.real.get(sim.random.nextInt(cluster.real.size()));
      switch (sim.random.nextInt(5)) {
        case 0 -> osd.losePower();
        case 1 -> osd.kill();
        case 2 -> osd.passivateAll();
        case 3 -> osd.restart();
        default -> clients.get(sim.random.nextInt(clients.size())).report();
      }
      sim.after(Duration.ofMillis(sim.random.nextInt(60)), this::injectFault);
    }

    void run() {
      for (int c = 0; c < clients.size(); c++) {
        int client = c;
        sim.soon(() -> append(client));
      }
      sim.soon(this::injectFault);
      settle();
      for (int c = 0; c < clients.size(); c++) {
        isFlushed = false;
        for (int tries = 0; !isFlushed && tries < 9; tries++) {
          flush(c);
          settle();
        }
        assertThat(isFlushed).isTrue();
      }
      cluster.real.forEach(SimOsd::losePower);
    }

    void check() {
      Map<Long, byte[]> objects = new HashMap<>();
      for (Line line : lines) {
        if (notifiedOfLoss.contains(line.client())) {
          continue;
        }
        for (int i = 0; i < line.length(); i++) {
          long at = line.offset() + i;
          byte[] object =
              objects.computeIfAbsent(FakeSingleFileCluster.STRIPING.objectOf(at), this::content);
          assertThat(object[FakeSingleFileCluster.STRIPING.offsetInObject(at)] == line.value())
              .as("%s, byte %d", line, i)
              .isTrue();
        }
      }
    }

    private byte[] content(long object) {
      return cluster.content(object).orElseThrow();
    }
  }

  @Test
  void singleAppenderLosesNothing() {
    SeededSimulationRunner.each(
        SEEDS,
        seed -> {
          Run run = new Run(seed, 1, "");
          run.run();
          run.check();
          assertThat(run.notifiedOfLoss).isEmpty();
        });
  }

  @Test
  void eachAppenderKeepsItsLinesOrGetsAnError() {
    AtomicInteger withoutLoss = new AtomicInteger();
    SeededSimulationRunner.each(
        SEEDS,
        seed -> {
          Run run = new Run(seed, 3, "");
          run.run();
          run.check();
          withoutLoss.addAndGet(3 - run.notifiedOfLoss.size());
        });
    assertThat(withoutLoss).hasPositiveValue();
  }

  @Test
  void detectsAnOsdThatAssignsARangeTwice() {
    assertThat(
            SeededSimulationRunner.anyFails(
                1,
                5000,
                seed -> {
                  Run run = new Run(seed, 3, "ONE_HAS_A_PLACE");
                  run.run();
                  run.check();
                }))
        .isTrue();
  }
}
