package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.RenameMode;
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
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/**
 * Interleaves two writers with flushes and truncates at random. After a successful flush, every
 * change that had succeeded before it began must be durable, and the MRC must have the size.
 */
final class VolumeFileSystemSimTest {
  private static final ActorRef<SessionEvent> SESSION = TestInbox.<SessionEvent>create().getRef();
  private static final Name NAME = Name.of("f");
  private static final int CHANGES = 40;

  private static final class Run {
    final SimTimer sim;
    final FakeSingleFileCluster cluster;
    final VolumeFileSystem fs;
    final SingleClientFileModel singleClientFileModel = new SingleClientFileModel();
    final List<Long> handles = new ArrayList<>();
    boolean truncates;
    boolean restarts;
    boolean mustNotFail;
    int successfulFlushes;
    final List<Throwable> failures = new ArrayList<>();

    Run(long seed) {
      this(seed, MetadataDurability.ALWAYS);
    }

    Run(long seed, MetadataDurability durability) {
      this(seed, durability, Duration.ofSeconds(5), Duration.ofSeconds(5));
    }

    Run(long seed, MetadataDurability durability, Duration withMrc, Duration withOsds) {
      sim = new SimTimer(seed);
      cluster = new FakeSingleFileCluster(sim);
      cluster.durability = durability;
      Retry retry = new Retry(sim, withOsds, withOsds.multipliedBy(20));
      fs =
          new VolumeFileSystem(
              new VolumeId(new UUID(0, 1)),
              cluster,
              new Mrc(cluster, new Retry(sim, withMrc), durability),
              new StripedIo(new ThrottledObjectIo(cluster, retry)),
              retry,
              SESSION,
              sim);
      open();
      open();
    }

    private void open() {
      CompletableFuture<Result<OpenedFile>> opened =
          fs.open(FakeSingleFileCluster.INODE, false).toCompletableFuture();
      sim.run();
      handles.add(opened.join().orThrow().handle());
    }

    /** Issues writes one after the other, with an occasional truncate. */
    void writer(int handle) {
      if (singleClientFileModel.count() >= CHANGES) {
        return;
      }
      if (truncates && sim.random.nextInt(6) == 0) {
        truncate(handle);
        return;
      }
      int from = sim.random.nextInt(SingleClientFileModel.UNITS - 1);
      int to = Math.min(SingleClientFileModel.UNITS, from + 1 + sim.random.nextInt(30));
      SingleClientFileModel.Change c = singleClientFileModel.write(from, to);
      byte[] bytes = new byte[(to - from) * SingleClientFileModel.UNIT];
      Arrays.fill(bytes, c.value);
      recordFailures(
          fs.write(
                  handles.get(handle),
                  (long) from * SingleClientFileModel.UNIT,
                  MemorySegment.ofArray(bytes),
                  false)
              .thenAccept(
                  r -> {
                    assertExpected(r);
                    singleClientFileModel.ended(c, r instanceof Result.Ok<Integer>);
                    sim.soon(() -> writer(handle));
                  }));
    }

    private void truncate(int handle) {
      int to = sim.random.nextInt(SingleClientFileModel.UNITS);
      SingleClientFileModel.Change c = singleClientFileModel.truncate(to);
      long bytes = (long) to * SingleClientFileModel.UNIT;
      recordFailures(
          (sim.random.nextBoolean()
                  ? fs.truncate(FakeSingleFileCluster.INODE, bytes)
                  : cluster.truncate(bytes))
              .thenAccept(
                  r -> {
                    if (r instanceof Result.Ok<?>) {
                      singleClientFileModel.ended(c, true);
                    } // a failed truncate may still be completed by the next open
                    sim.soon(() -> writer(handle));
                  }));
    }

    private CompletionStage<Result<Done>> durably(long handle) {
      return cluster.durability == MetadataDurability.ALWAYS ? fs.flush(handle) : fs.fsync(handle);
    }

    /** Opens and closes the file repeatedly. */
    void closer() {
      if (singleClientFileModel.count() >= CHANGES) {
        return;
      }
      recordFailures(
          fs.open(FakeSingleFileCluster.INODE, false)
              .thenCompose(opened -> fs.release(opened.orThrow().handle()))
              .thenAccept(closed -> sim.soon(this::closer)));
    }

    void flusher() {
      long begun = singleClientFileModel.tick();
      recordFailures(
          durably(handles.getFirst())
              .thenAccept(
                  r -> {
                    assertExpected(r);
                    if (r instanceof Result.Ok<?>) {
                      successfulFlushes++;
                      singleClientFileModel.check(cluster, begun);
                    } else if (restarts) {
                      singleClientFileModel.lostUntilNow();
                    }
                    if (singleClientFileModel.count() < CHANGES) {
                      sim.soon(this::flusher);
                    }
                  }));
    }

    /** Issues stats, and occasional ticks and crashes. */
    void backgroundActivity() {
      if (singleClientFileModel.count() >= CHANGES) {
        return;
      }
      if (sim.random.nextInt(4) == 0) {
        fs.report();
      }
      if (restarts && sim.random.nextInt(8) == 0) {
        cluster.osds.get(sim.random.nextInt(cluster.osds.size())).restart();
      }
      if (restarts && sim.random.nextInt(8) == 0) {
        cluster.losePower();
      }
      recordFailures(
          fs.getAttributes(FakeSingleFileCluster.INODE)
              .thenAccept(a -> sim.soon(this::backgroundActivity)));
    }

    void run() {
      sim.soon(() -> writer(0));
      sim.soon(() -> writer(1));
      sim.soon(this::flusher);
      sim.soon(this::backgroundActivity);
      // A task whose stage failed stops, and the others would wait for it forever.
      while (failures.isEmpty() && sim.step()) {}
      assertThat(failures).isEmpty();
    }

    /** Records the exceptions of a stage that is not awaited. */
    private void recordFailures(CompletionStage<?> stage) {
      var unused =
          stage.exceptionally(
              e -> {
                failures.add(e);
                throw new CompletionException(e);
              });
    }

    /** Releases the handles while messages may still be lost, and then stops the faults. */
    void end() {
      handles.forEach(h -> recordFailures(fs.release(h)));
      fs.close();
      sim.run();
      cluster.lossPercent = 0;
      cluster.busyPercent = 0;
      for (int i = 0; i < 3 && !fs.isDone(); i++) {
        sim.advance(Duration.ofSeconds(1));
        fs.report();
        sim.run();
      }
      assertThat(failures).isEmpty();
      assertThat(fs.isDone()).isTrue();
    }

    private void assertExpected(Result<?> r) {
      if (r instanceof Result.Failed<?> f) {
        assertThat(mustNotFail).as(f.detail()).isFalse();
        assertThat(f.errno()).as(f.detail()).isEqualTo(Errno.EIO);
      }
    }
  }

  @Test
  void flushesAreDurableWhateverGetsLost() {
    SeededSimulationRunner.each(
        400,
        seed -> {
          Run run = new Run(seed);
          run.cluster.lossPercent = 3;
          run.cluster.busyPercent = 10;

          run.run();
          run.end();

          run.singleClientFileModel.check(run.cluster, Long.MAX_VALUE);
        });
  }

  @Test
  void truncatesAndWritesAreSerialized() {
    SeededSimulationRunner.each(
        400,
        seed -> {
          Run run = new Run(seed);
          run.truncates = true;
          run.cluster.lossPercent = 2;

          run.run();
          run.end();

          run.singleClientFileModel.check(run.cluster, Long.MAX_VALUE);
        });
  }

  @Test
  void aFlushThatSucceedsHasLostNothingToARestart() {
    SeededSimulationRunner.each(
        400,
        seed -> {
          Run run = new Run(seed);
          run.restarts = true;

          run.run();
          run.end();
        });
  }

  @Test
  void fsyncCoversThePendingSyncsOfCloses() {
    SeededSimulationRunner.each(
        1_000,
        seed -> {
          Run run = new Run(seed, MetadataDurability.INTERVAL);
          run.restarts = seed % 4 != 0;
          run.sim.soon(run::closer);

          run.run();

          if (!run.restarts) {
            assertThat(run.successfulFlushes).isPositive();
          }
          run.end();
        });
  }

  @Test
  void stalledDisksDelayCallsButFailNone() {
    SeededSimulationRunner.each(
        200,
        seed -> {
          MetadataDurability durability =
              seed % 2 == 0 ? MetadataDurability.ALWAYS : MetadataDurability.INTERVAL;
          Run run = new Run(seed, durability, Duration.ofSeconds(60), Duration.ofSeconds(30));
          run.mustNotFail = true;
          run.truncates = seed % 3 == 0;
          run.sim.after(
              Duration.ofMillis(run.sim.random.nextInt(20)),
              () -> run.cluster.stallDisks(Duration.ofSeconds(40)));

          run.run();

          assertThat(run.sim.nanos()).isGreaterThan(Duration.ofSeconds(40).toNanos());
          assertThat(run.successfulFlushes).isPositive();
          run.end();
          if (durability == MetadataDurability.ALWAYS) {
            run.singleClientFileModel.check(run.cluster, Long.MAX_VALUE);
          }
        });
  }

  @Test
  void aFileThatIsRenamedAndUnlinkedIsWrittenAsBefore() {
    SeededSimulationRunner.each(
        100,
        seed -> {
          Run run = new Run(seed);
          run.sim.soon(() -> run.fs.rename(1, NAME, 1, Name.of("g"), RenameMode.REPLACE));
          run.sim.soon(() -> run.fs.unlink(1, NAME));

          run.run();

          assertThat(run.cluster.unlinked).isTrue();
          assertThat(run.successfulFlushes).isPositive();
          run.singleClientFileModel.check(run.cluster, 0);
          run.end();
          assertThat(run.cluster.deleted).isTrue();
        });
  }

  /** Applications that open, close and reopen the file while the MRC restarts occasionally. */
  private static final class OpenCloseWorkload {
    final Run run;
    final List<Long> open = new ArrayList<>();
    int left = 60;

    OpenCloseWorkload(Run run) {
      this.run = run;
      open.addAll(run.handles);
    }

    void next() {
      if (left-- <= 0) {
        return;
      }
      int what = run.sim.random.nextInt(8);
      if (what == 0) {
        run.cluster.restartMrc();
      }
      if (what < 3) {
        run.fs.report();
      }
      // The last handle is never closed, so the file stays open.
      if (what < 5 || open.size() == 1) {
        run.recordFailures(
            run.fs
                .open(FakeSingleFileCluster.INODE, false)
                .thenAccept(
                    r -> {
                      if (r instanceof Result.Ok<OpenedFile>(OpenedFile o)) {
                        open.add(o.handle());
                      }
                      run.sim.soon(this::next);
                    }));
      } else {
        run.recordFailures(
            run.fs.release(open.removeLast()).thenAccept(r -> run.sim.soon(this::next)));
      }
    }

    /** Lets all pending reports reach the MRC. */
    void settle() {
      for (int i = 0; i < 4; i++) {
        run.fs.report();
        run.sim.run();
      }
    }
  }

  private static OpenCloseWorkload openers(long seed, int lossPercent) {
    Run run = new Run(seed);
    OpenCloseWorkload openCloseWorkload = new OpenCloseWorkload(run);
    run.cluster.lossPercent = lossPercent;
    openCloseWorkload.next();
    openCloseWorkload.next();
    openCloseWorkload.next();
    run.sim.run();
    run.cluster.lossPercent = 0;
    openCloseWorkload.settle();
    assertThat(run.failures).isEmpty();
    return openCloseWorkload;
  }

  @Test
  void restartedVolumeRecoversTheOpenCount() {
    SeededSimulationRunner.each(
        1_000,
        seed -> {
          OpenCloseWorkload openCloseWorkload = openers(seed, 0);

          assertThat(openCloseWorkload.run.cluster.opens).isEqualTo(openCloseWorkload.open.size());
        });
  }

  /** Lost messages may leave the count too high until the session ends, but never too low. */
  @Test
  void noOpenIsForgottenWhateverGetsLost() {
    SeededSimulationRunner.each(
        1_000,
        seed -> {
          OpenCloseWorkload openCloseWorkload = openers(seed, 3);

          assertThat(openCloseWorkload.run.cluster.opens)
              .isGreaterThanOrEqualTo(openCloseWorkload.open.size());
        });
  }
}
