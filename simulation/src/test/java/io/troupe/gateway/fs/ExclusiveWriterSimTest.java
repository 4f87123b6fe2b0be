package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The calls that a file's only user completes locally, and the round trips of the others. */
final class ExclusiveWriterSimTest {
  private static final int PAGE = 4096;
  private static final long ROOT = FileId.ROOT_INODE;

  /** A file that the first mount has created, and the bytes that it must have. */
  private static final class NewFile {
    final ScriptedClusterSim sim;
    final Name name;
    final long inode;
    long handle;
    byte[] expected = {};
    int writes;

    NewFile(ScriptedClusterSim sim, String name) {
      this.sim = sim;
      this.name = Name.of(name);
      var unused = sim.call(sim.first, fs -> fs.lookup(ROOT, Name.of(name)));
      OpenedFile file = call(fs -> fs.create(ROOT, Name.of(name), 0644, Caller.ROOT, true, false));
      inode = file.attributes().inode();
      handle = file.handle();
      sim.first.opened(handle, inode);
    }

    <T> T call(Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
      return sim.call(sim.first, call).orThrow();
    }

    MemorySegment nextData(int offset, int length) {
      expected = Arrays.copyOf(expected, Math.max(expected.length, offset + length));
      Arrays.fill(expected, offset, offset + length, (byte) (1 + writes++ % 255));
      return MemorySegment.ofArray(Arrays.copyOfRange(expected, offset, offset + length));
    }

    void write(int offset, int length) {
      write(offset, length, WriteMode.BACK);
    }

    void write(int offset, int length, WriteMode mode) {
      MemorySegment data = nextData(offset, length);
      call(
          fs ->
              switch (mode) {
                case BACK -> fs.write(handle, offset, data, false);
                case THROUGH -> fs.writeThrough(handle, offset, data, false);
                case BEFORE_SYNC -> fs.writeBeforeSync(handle, offset, data, false);
              });
      sim.first.written(handle);
    }

    private long openOnOtherMount() {
      sim.call(sim.second, fs -> fs.lookup(ROOT, name)).orThrow();
      return sim.call(sim.second, fs -> fs.open(inode, false)).orThrow().handle();
    }

    void writeFromOtherMount(int offset, int length) {
      MemorySegment data = nextData(offset, length);
      long other = openOnOtherMount();
      sim.call(sim.second, fs -> fs.write(other, offset, data, false)).orThrow();
      sim.call(sim.second, fs -> fs.fsync(other)).orThrow();
      sim.call(sim.second, fs -> fs.release(other)).orThrow();
    }

    /** Returns whether the MRC was not involved. */
    boolean truncate(int size) {
      Attributes before = call(fs -> fs.getAttributes(inode));
      Attributes after = call(fs -> fs.truncateOpenFile(inode, size));
      sim.first.written(handle);
      expected = Arrays.copyOf(expected, size);
      assertThat(after.sizeBytes()).isEqualTo(size);
      return after.truncateEpoch() == before.truncateEpoch();
    }

    void sync() {
      call(fs -> fs.fdatasync(handle));
    }

    void close() {
      call(fs -> fs.flush(handle));
      call(fs -> fs.release(handle));
      sim.first.released(handle);
    }

    long openAgain() {
      long other = call(fs -> fs.open(inode, false)).handle();
      sim.first.opened(other, inode);
      return other;
    }

    /** Replaces the handle, either after its close or before it. */
    void reopen(boolean closesFirst) {
      if (closesFirst) {
        close();
        handle = openAgain();
      } else {
        long next = openAgain();
        close();
        handle = next;
      }
    }

    void check(int offset, int length) {
      check(sim.first, handle, offset, length);
    }

    void checkFromOtherMount() {
      check(sim.second, openOnOtherMount(), 0, expected.length + 1);
    }

    private void check(SimMount mount, long through, int offset, int length) {
      byte[] found = new byte[length];
      int read =
          sim.call(mount, fs -> fs.read(through, offset, MemorySegment.ofArray(found))).orThrow();
      assertThat(Arrays.copyOf(found, read))
          .isEqualTo(
              Arrays.copyOfRange(
                  expected,
                  Math.min(offset, expected.length),
                  Math.min(offset + length, expected.length)));
    }
  }

  /** Creates a file. After a burst of other creates, its name is buffered too. */
  private static NewFile newFile(long seed, boolean followsBurst) throws IOException {
    ScriptedClusterSim sim = new ScriptedClusterSim(seed, true);
    var unused = sim.call(sim.first, fs -> fs.getAttributes(ROOT));
    sim.pass(1);
    for (int i = 0; followsBurst && i < 12; i++) {
      new NewFile(sim, "earlier" + i).close();
    }
    return new NewFile(sim, "file");
  }

  /** Takes the upper quartile, because the first steps and periodic requests add round trips. */
  private static long usualRoundTrips(NewFile file, Runnable step) {
    file.sim.cluster.setNetwork(SimNetworkLink.Profile.IN_ORDER);
    long[] counts =
        IntStream.range(0, 60)
            .mapToLong(
                _ -> {
                  long before = file.sim.first.roundTrips();
                  step.run();
                  return file.sim.first.roundTrips() - before;
                })
            .sorted()
            .toArray();

    return counts[counts.length * 3 / 4];
  }

  @Test
  void aSyncedAppendTakesOneRoundTrip() throws IOException {
    for (WriteMode mode : new WriteMode[] {WriteMode.BACK, WriteMode.BEFORE_SYNC}) {
      NewFile log = newFile(1, false);

      long trips =
          usualRoundTrips(
              log,
              () -> {
                log.write(log.expected.length, 512, mode);
                log.call(fs -> fs.fsync(log.handle));
              });

      assertThat(trips).as("%s", mode).isEqualTo(1);
    }
  }

  @Test
  void aTransactionWithARollbackJournalTakesFourRoundTrips() throws IOException {
    NewFile database = newFile(1, true);
    database.write(0, 3 * PAGE);

    long trips =
        usualRoundTrips(
            database,
            () -> {
              database.check(0, 4 * PAGE);
              NewFile journal = new NewFile(database.sim, "journal");
              journal.write(0, 512);
              journal.write(512, 1024);
              journal.sync();
              journal.call(fs -> fs.fsyncDirectory(ROOT));
              journal.write(0, 12);
              journal.sync();
              database.write(0, 512);
              database.write(2 * PAGE, 512);
              database.sync();
              journal.close();
              journal.call(fs -> fs.unlink(ROOT, Name.of("journal")));
            });

    assertThat(trips).isEqualTo(4);
  }

  @Test
  void aNewFileIsReopenedWithoutARoundTrip() throws IOException {
    NewFile first = newFile(1, true);
    AtomicInteger names = new AtomicInteger();
    for (int i = 1; i <= 60; i++) { // caches the absence of the names
      Name name = Name.of("copy" + i);
      var unused = first.sim.call(first.sim.first, fs -> fs.lookup(ROOT, name));
    }

    long trips =
        usualRoundTrips(
            first,
            () -> {
              NewFile file = new NewFile(first.sim, "copy" + names.incrementAndGet());
              file.write(0, 100);
              file.reopen(true);
              file.reopen(false);
              file.close();
            });

    assertThat(trips).isZero();
  }

  @Test
  void aReopenedFileOutlivesItsNameUntilItsLastClose() throws IOException {
    NewFile file = newFile(1, true);
    ScriptedClusterSim sim = file.sim;
    file.write(0, 100);
    file.reopen(true);
    long last = file.openAgain();
    sim.call(sim.second, fs -> fs.unlink(ROOT, file.name)).orThrow();

    file.close();
    sim.pass(60);
    file.handle = last;
    file.check(0, 100);
    assertThat(sim.call(sim.second, fs -> fs.getAttributes(file.inode)))
        .isInstanceOf(Result.Ok.class);

    file.close();
    sim.pass(60);
    assertThat(sim.call(sim.second, fs -> fs.getAttributes(file.inode)))
        .isInstanceOf(Result.Failed.class);
  }

  @Test
  void aBatchCarriesTheCloseOfTheFileThatItRemoves() throws IOException {
    NewFile earlier = newFile(1, true);
    ScriptedClusterSim sim = earlier.sim;
    sim.pass(60); // ends the MRC's grace period
    sim.cluster.setNetwork(SimNetworkLink.Profile.IN_ORDER);
    IntStream.range(0, 12).forEach(i -> new NewFile(sim, "burst" + i).close());
    NewFile file = new NewFile(sim, "journal");
    file.sync();
    file.close();
    file.call(fs -> fs.unlink(ROOT, file.name));

    file.call(fs -> fs.fsyncDirectory(ROOT));

    assertThatThrownBy(() -> sim.cluster.mrc.describe(file.inode)).hasMessageContaining("ENOENT");
  }

  @Test
  void onlyATruncateOfDataThatWasSentNeedsTheMrc() throws IOException {
    NewFile file = newFile(1, false);
    file.write(0, 300);
    assertThat(file.truncate(200)).isTrue();
    file.sync();
    assertThat(file.truncate(200)).isTrue();

    assertThat(file.truncate(100)).isFalse();

    file.write(100, 100);
    assertThat(file.truncate(100)).isTrue();
    assertThat(file.truncate(PAGE)).isTrue();
    file.checkFromOtherMount();
  }

  @Test
  void anExtensionLeavesEarlierWritesInTheGaplessLength() throws IOException {
    NewFile file = newFile(1, false);
    file.write(0, 300);

    file.truncate(PAGE);
    file.sync();

    assertThat(file.sim.cluster.mrc.describe(file.inode).gaplessBytes()).isEqualTo(300);
  }

  @Test
  void anExtensionDoesNotExposeTheUnreportedWriteOfADeadClient() throws IOException {
    NewFile file = newFile(1, false);
    ScriptedClusterSim sim = file.sim;
    SimMount dying = sim.cluster.mounts.getLast();
    long other = sim.call(dying, fs -> fs.open(file.inode, false)).orThrow().handle();
    sim.call(dying, fs -> fs.write(other, 50, MemorySegment.ofArray(new byte[] {9}), false))
        .orThrow();
    dying.losePower(1, () -> {});
    sim.pass(600);
    for (int i = 0; i < 3; i++) { // the mount becomes the exclusive writer again
      file.write(0, 1);
      sim.pass(1);
    }

    assertThat(file.truncate(1)).isFalse();
    assertThat(file.truncate(100)).isTrue();

    file.check(0, 100);
  }

  @Test
  void randomCallsAndCrashesKeepTheContentExact() {
    AtomicInteger localCuts = new AtomicInteger();

    SeededSimulationRunner.each(
        1_000,
        seed -> {
          Random random = new Random(seed * 0x9E3779B97F4A7C15L);
          NewFile file = newFile(seed, random.nextBoolean());
          for (int steps = random.nextInt(1, 50); steps > 0; steps--) {
            step(file, random, localCuts);
          }
          end(file, random);
          file.checkFromOtherMount();
        });

    assertThat(localCuts).hasPositiveValue();
  }

  private static void step(NewFile file, Random random, AtomicInteger localCuts) {
    int size = file.expected.length;
    int offset = random.nextBoolean() ? size : random.nextInt(size + PAGE);
    int length = random.nextInt(1, PAGE);
    int what = random.nextInt(60);
    if (what < 20) {
      file.write(offset, length);
    } else if (what < 35) {
      int newSize = random.nextBoolean() ? offset : Math.max(0, size - length / 2);
      localCuts.addAndGet(file.truncate(newSize) && newSize < size ? 1 : 0);
    } else if (what < 40) {
      file.reopen(random.nextBoolean());
    } else if (what < 50) {
      file.check(random.nextBoolean() ? 0 : offset, 8 * length);
    } else if (what < 54) {
      file.write(offset, length, random.nextBoolean() ? WriteMode.THROUGH : WriteMode.BEFORE_SYNC);
    } else if (what < 57) {
      file.sync();
    } else if (what == 57) {
      file.sim.pass(1);
    } else if (what == 58) {
      file.writeFromOtherMount(offset, length);
    } else {
      killMount(file.sim);
    }
  }

  private static void end(NewFile file, Random random) {
    switch (random.nextInt(4)) {
      case 0 -> killMount(file.sim);
      case 1 -> {
        file.close();
        killMount(file.sim);
      }
      case 2 -> {
        file.sync();
        file.sim.first.losePower(1, () -> {});
        file.sim.cluster.osds.forEach(SimOsd::losePower);
        file.sim.restartMrc();
        file.sim.pass(120);
      }
      default -> {}
    }
  }

  private static void killMount(ScriptedClusterSim sim) {
    sim.first.kill(1);
    sim.pass(10);
  }
}
