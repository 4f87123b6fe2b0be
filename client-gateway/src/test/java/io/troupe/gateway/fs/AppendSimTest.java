package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIo;
import io.troupe.gateway.ports.Mrc;
import io.troupe.testkit.SeededSimulationRunner;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/**
 * Several clients without delegations append to one file. Each successful append must be intact at
 * the returned offset. Objects are small, so that many appends span two.
 */
final class AppendSimTest {
  private static final ActorRef<SessionEvent> SESSION = TestInbox.<SessionEvent>create().getRef();
  private static final int CLIENTS = 3;
  private static final int APPENDS = 40;

  /** An append that succeeded. */
  private record Line(long offset, int length, byte value) {}

  private static final class Run {
    final SimTimer sim;
    final FakeSingleFileCluster cluster;
    final List<VolumeFileSystem> clients = new ArrayList<>();
    final List<Long> handles = new ArrayList<>();
    final List<Line> lines = new ArrayList<>();
    int appends;
    int failed;

    /** Whether OSDs drop their in-memory state of the file during the appends. */
    boolean passivates;

    Run(long seed) {
      sim = new SimTimer(seed);
      cluster = new FakeSingleFileCluster(sim);
      Retry retry = new Retry(sim, Duration.ofSeconds(5));
      for (int i = 0; i < CLIENTS; i++) {
        VolumeFileSystem fs =
            new VolumeFileSystem(
                new VolumeId(new UUID(0, 1)),
                cluster,
                new Mrc(cluster, retry, MetadataDurability.ALWAYS),
                new StripedIo(new ThrottledObjectIo(cluster, retry)),
                retry,
                SESSION,
                sim);
        clients.add(fs);
        handles.add(open(fs));
      }
    }

    private long open(VolumeFileSystem fs) {
      CompletableFuture<Result<OpenedFile>> opened =
          fs.open(FakeSingleFileCluster.INODE, false).toCompletableFuture();
      sim.run();
      return opened.join().orThrow().handle();
    }

    void append(int client) {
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
                  lines.add(new Line(offset, line.length, value));
                } else {
                  failed++;
                  assertThat(((Result.Failed<Long>) r).errno()).isEqualTo(Errno.EIO);
                }
                backgroundActivity();
                sim.soon(() -> append(client));
              });
    }

    /** Sometimes passivates a replica, or makes a client report its size. */
    private void backgroundActivity() {
      switch (sim.random.nextInt(10)) {
        case 0 -> {
          if (passivates) {
            cluster.osds.get(sim.random.nextInt(cluster.osds.size())).passivate();
          }
        }
        case 1 -> clients.get(sim.random.nextInt(CLIENTS)).report();
        default -> {}
      }
    }

    void run() {
      for (int c = 0; c < CLIENTS; c++) {
        int client = c;
        sim.soon(() -> append(client));
        sim.soon(() -> append(client)); // two threads
      }
      for (int steps = 0; sim.step(); steps++) {
        assertThat(steps).as("it goes on for ever").isLessThan(1_000_000);
      }
    }

    void check() {
      assertThat(lines.size() + failed).isEqualTo(APPENDS);
      long end = 0;
      long bytes = 0;
      for (Line line : lines) {
        for (int i = 0; i < line.length(); i++) {
          assertThat(cluster.byteAt(line.offset() + i))
              .as("%s, byte %d", line, i)
              .isEqualTo(line.value());
        }
        end = Math.max(end, line.offset() + line.length());
        bytes += line.length();
      }
      if (failed == 0 && !passivates) {
        assertThat(end).as("holes").isEqualTo(bytes);
      }
    }
  }

  @Test
  void appendsNeverOverlap() {
    SeededSimulationRunner.each(
        500,
        seed -> {
          Run run = new Run(seed);
          run.cluster.busyPercent = 5;
          run.run();
          run.check();
          assertThat(run.failed).isZero();
        });
  }

  @Test
  void restartedReplicaAssignsNoRangeTwice() {
    SeededSimulationRunner.each(
        500,
        seed -> {
          Run run = new Run(seed);
          run.passivates = true;
          run.cluster.lossPercent = 2;
          run.cluster.silent = true;
          run.run();
          run.check();
        });
  }

  @Test
  void retriedAppendIsWrittenOnce() {
    SeededSimulationRunner.each(
        500,
        seed -> {
          Run run = new Run(seed);
          run.cluster.lossPercent = 5;
          run.cluster.silent = true;
          run.run();
          run.check();
        });
  }
}
