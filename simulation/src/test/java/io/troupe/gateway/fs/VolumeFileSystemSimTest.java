package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.RenameMode;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.testkit.SimEventLoop;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Two writers in one client of a {@link ClusterSim} race with flushes and truncates. After a
 * successful flush, every change that had succeeded before it began must be durable, and the MRC
 * must have the size.
 */
final class VolumeFileSystemSimTest {
  private static final int CHANGES = 40;
  private static final int UNIT = SingleClientFileModel.UNIT;
  private static final int UNITS = SingleClientFileModel.UNITS;
  private static final Duration STALL = Duration.ofSeconds(40);

  private static final class Run {
    final ClusterSimDriver sim;
    final ClusterSim cluster;
    final SimEventLoop events;
    final VolumeFileSystem fs;
    final SingleClientFileModel model = new SingleClientFileModel();
    final List<Long> handles = new ArrayList<>();
    boolean truncates;
    boolean restarts;
    boolean mustNotFail;
    int successfulFlushes;

    Run(long seed) throws IOException {
      this(seed, MetadataDurability.ALWAYS, ClusterSimSettings.withTimeouts(5));
    }

    Run(long seed, MetadataDurability durability, ClusterSimSettings settings) throws IOException {
      sim =
          new ClusterSimDriver(
              seed,
              ClusterSimSafetyRules.ALL,
              settings,
              ClusterSimDriver.javaClients(2, durability, 0, 0));
      cluster = sim.cluster;
      events = sim.events;
      fs = sim.client(0);
      handles.add(sim.open(fs));
      handles.add(sim.open(fs));
    }

    /** Issues writes one after the other, with an occasional truncate by either client. */
    void write(long handle) {
      if (model.count() >= CHANGES) {
        return;
      }
      sim.madeProgress();
      if (truncates && events.oneIn(6)) {
        truncate(handle);
        return;
      }
      int from = events.random.nextInt(UNITS - 1);
      int to = Math.min(UNITS, from + 1 + events.random.nextInt(30));
      SingleClientFileModel.Change c = model.write(from, to);
      MemorySegment bytes = MemorySegment.ofArray(new byte[(to - from) * UNIT]).fill(c.value);
      sim.then(
          fs.write(handle, (long) from * UNIT, bytes, false),
          r -> {
            model.ended(c, succeeded(r));
            sim.within(2, () -> write(handle));
          });
    }

    private void truncate(long handle) {
      int to = events.random.nextInt(UNITS);
      SingleClientFileModel.Change c = model.truncate(to);
      sim.then(
          events.oneOf(cluster.mounts).fs().truncate(sim.inode, (long) to * UNIT),
          r -> {
            if (r instanceof Result.Ok<?>) {
              model.ended(c, true);
            } // a failed truncate may still be completed by the next open
            sim.within(2, () -> write(handle));
          });
    }

    private void repeat(Runnable step) {
      if (model.count() < CHANGES) {
        sim.repeat(2, step);
      }
    }

    void openAndClose() {
      sim.then(
          fs.open(sim.inode, false).thenCompose(opened -> fs.release(opened.orThrow().handle())),
          closed -> repeat(this::openAndClose));
    }

    private void flush() {
      long begun = model.tick();
      boolean closesDurably = cluster.scenario.durability() == MetadataDurability.ALWAYS;
      sim.then(
          closesDurably ? fs.flush(handles.getFirst()) : fs.fsync(handles.getFirst()),
          r -> {
            if (succeeded(r)) {
              successfulFlushes++;
              model.check(sim, begun);
            } else if (restarts) {
              model.lostUntilNow();
            }
            repeat(this::flush);
          });
    }

    /** Issues stats, and occasional reports and crashes. */
    private void backgroundActivity() {
      if (events.oneIn(4)) {
        fs.report();
      }
      if (restarts && events.oneIn(8)) {
        events.oneOf(cluster.osds).losePower();
      }
      if (restarts && events.oneIn(8)) {
        sim.restartMrc(true);
      }
      sim.then(fs.getAttributes(sim.inode), a -> repeat(this::backgroundActivity));
    }

    /** Opens or closes the file so many times, while the MRC restarts. One handle stays open. */
    private void openOrClose(int left) {
      if (left == 0) {
        return;
      }
      Runnable next = () -> sim.within(2, () -> openOrClose(left - 1));
      int what = events.random.nextInt(8);
      if (what == 0) {
        sim.restartMrc(false);
      }
      if (what < 3) {
        fs.report();
      }
      if (what < 5 || handles.size() == 1) {
        sim.then(
            fs.open(sim.inode, false),
            r -> {
              if (r instanceof Result.Ok<OpenedFile>(OpenedFile o)) {
                handles.add(o.handle());
              }
              next.run();
            });
      } else {
        sim.then(fs.release(handles.removeLast()), r -> next.run());
      }
    }

    /** Returns the MRC's open count once all reports have reached it. */
    int runOpeners() {
      for (int thread = 0; thread < 3; thread++) {
        openOrClose(20);
      }
      sim.settle();
      sim.stopFaults();
      events.runFor(Duration.ofSeconds(5));
      return cluster.mrc.openCount(sim.inode);
    }

    void run() {
      handles.forEach(this::write);
      flush();
      backgroundActivity();
      sim.settle();
    }

    /** Releases the handles while messages may still be lost, and then stops the faults. */
    void end() {
      handles.forEach(h -> sim.then(fs.release(h), _ -> {}));
      fs.close();
      sim.settle();
      sim.stopFaults();
      sim.awaitDone(fs);
    }

    private boolean succeeded(Result<?> r) {
      if (r instanceof Result.Failed<?> f) {
        assertThat(mustNotFail).as(f.detail()).isFalse();
        assertThat(f.errno()).as(f.detail()).isEqualTo(Errno.EIO);
      }
      return r instanceof Result.Ok<?>;
    }

    void loseMessages() {
      cluster.setNetwork(SimNetworkLink.Profile.LOSSY);
      cluster.errorPercent = 3;
    }

    /** Either the OSDs' disks hang, or all servers stop taking requests. */
    void stall() {
      if (events.oneIn(2)) {
        cluster.stalledUntilNanos = events.nanos() + STALL.toNanos();
      } else {
        cluster.osds.forEach(osd -> osd.setHung(true));
        events.after(STALL, sim::stopFaults);
      }
    }
  }

  @Test
  void flushesAreDurableWhateverGetsLost() {
    SeededSimulationRunner.each(
        400,
        seed -> {
          Run run = new Run(seed);
          run.loseMessages();
          run.cluster.busyPercent = 10;
          run.run();
          run.end();
          run.model.check(run.sim, Long.MAX_VALUE);
        });
  }

  @Test
  void truncatesAndWritesAreSerialized() {
    SeededSimulationRunner.each(
        400,
        seed -> {
          Run run = new Run(seed);
          run.truncates = true;
          run.loseMessages();
          run.run();
          run.end();
          run.model.check(run.sim, Long.MAX_VALUE);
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
          Run run = new Run(seed, MetadataDurability.INTERVAL, ClusterSimSettings.DEFAULT);
          run.restarts = seed % 4 != 0;
          run.openAndClose();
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
          Run run = new Run(seed, durability, ClusterSimSettings.DEFAULT);
          run.mustNotFail = true;
          run.truncates = seed % 3 == 0;
          run.sim.within(20, run::stall);
          run.run();
          assertThat(run.events.nanos()).isGreaterThan(STALL.toNanos());
          assertThat(run.successfulFlushes).isPositive();
          run.end();
          if (durability == MetadataDurability.ALWAYS) {
            run.model.check(run.sim, Long.MAX_VALUE);
          }
        });
  }

  @Test
  void aFileThatIsRenamedAndUnlinkedIsWrittenAsBefore() {
    SeededSimulationRunner.each(
        100,
        seed -> {
          Run run = new Run(seed);
          long root = FileId.ROOT_INODE;
          Name renamed = Name.of("g");
          run.sim.then(
              run.fs
                  .rename(root, Name.of("shared-0"), root, renamed, RenameMode.REPLACE)
                  .thenCompose(done -> run.fs.unlink(root, renamed)),
              Result::orThrow);
          run.run();
          assertThat(run.successfulFlushes).isPositive();
          run.model.check(run.sim, 0);
          run.end();
          run.events.runFor(Duration.ofSeconds(1));
          assertThat(run.cluster.mrc.exists(run.sim.inode)).isFalse();
        });
  }

  @Test
  void restartedVolumeRecoversTheOpenCount() {
    SeededSimulationRunner.each(
        1_000,
        seed -> {
          Run run =
              new Run(
                  seed, MetadataDurability.ALWAYS, ClusterSimSettings.withProtocol(protocol(seed)));
          assertThat(run.runOpeners()).isEqualTo(run.handles.size());
        });
  }

  /** Lost messages may leave the count too high until the session ends, but never too low. */
  @Test
  void noOpenIsForgottenWhateverGetsLost() {
    SeededSimulationRunner.each(
        1_000,
        seed -> {
          Duration timeout = Duration.ofSeconds(2); // some opens fail after the MRC counted them
          Run run =
              new Run(
                  seed,
                  MetadataDurability.ALWAYS,
                  new ClusterSimSettings(protocol(seed), timeout, timeout, timeout));
          run.loseMessages();
          assertThat(run.runOpeners()).isGreaterThanOrEqualTo(run.handles.size());
        });
  }

  /** Half of the seeds have no durable sessions. */
  private static int protocol(long seed) {
    return seed % 2 == 0 ? ProtocolVersions.NEWEST : ClusterSimSettings.RELEASE_0_2;
  }
}
