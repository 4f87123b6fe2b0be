package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.osd.replica.SimOsd;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A read returns zeros only for holes, and never for data that an OSD has lost. */
final class LostDataSimTest {
  private static final int BLOCK = 4096;
  private static final int SEEDS = 12;

  private enum Outcome {
    RIGHT,
    ZEROS,
    EIO
  }

  @ParameterizedTest
  @CsvSource({
    "0, 3000, false",
    "3000, 500, false",
    "0, 20000, false",
    "3000, 500, true",
    "0, 3000, true"
  })
  void dataThatIsLostWithItsWriterGivesEio(int synced, int lost, boolean isAppendedTo)
      throws IOException {
    assertThat(losePower(ClusterSimSafetyRules.ALL, synced, lost, isAppendedTo, true))
        .contains(Outcome.EIO)
        .doesNotContain(Outcome.ZEROS);
  }

  @Test
  void detectsAReaderThatTakesLostDataForAHole() throws IOException {
    assertThat(losePower(new ClusterSimSafetyRules("DETECT_LOST_DATA"), 0, 3000, false, true))
        .contains(Outcome.ZEROS);
  }

  @Test
  void aReadWaitsForTheReplayOfALiveWriter() throws IOException {
    assertThat(losePower(ClusterSimSafetyRules.ALL, 3000, 500, false, false))
        .containsOnly(Outcome.RIGHT);
  }

  private static Set<Outcome> losePower(
      ClusterSimSafetyRules rules, int synced, int lost, boolean isAppendedTo, boolean writerDies)
      throws IOException {
    Set<Outcome> seen = EnumSet.noneOf(Outcome.class);
    for (long seed = 1; seed <= SEEDS; seed++) {
      ScriptedClusterSim run =
          new ScriptedClusterSim(seed, true, rules, ClusterSimSettings.DEFAULT);
      ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
      write(run, writer, 0, synced);
      run.await(writer.fsync()).orThrow();
      write(run, writer, synced, lost);
      losePowerOnceReported(run, synced + lost);
      if (writerDies) {
        writer.mount.losePower(1_000, () -> {});
      }

      ScriptedClusterSim.File reader = run.open(run.second);
      if (isAppendedTo) {
        write(run, reader, synced + lost, 5);
      }
      Outcome outcome = read(run, reader, 0, synced + lost);
      seen.add(outcome);
      if (outcome == Outcome.EIO) {
        assertThat(run.call(reader.mount, fs -> fs.seek(reader.handle, 0, false)).orThrow())
            .as("the first data of a sparse copy")
            .isZero();
        write(run, reader, synced, lost);
        assertThat(read(run, reader, 0, synced + lost)).isEqualTo(Outcome.RIGHT);
      }
    }
    return seen;
  }

  @Test
  void aSnapshotOfLostDataGivesEio() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    write(run, writer, 0, BLOCK);
    losePowerOnceReported(run, BLOCK);
    writer.mount.losePower(1_000, () -> {});
    run.pass(120);

    run.call(run.second, fs -> fs.snapshots().create("s", SnapshotInfo.Origin.MANUAL)).orThrow();

    long inode = FileId.ROOT_INODE;
    for (Name name :
        List.of(SnapshotInodeNumbers.DIRECTORY_NAME, Name.of("s"), Name.of("shared-0"))) {
      long parent = inode;
      inode = run.call(run.second, fs -> fs.lookup(parent, name)).orThrow().inode();
    }
    long inSnapshot = inode;
    long handle = run.call(run.second, fs -> fs.open(inSnapshot, false)).orThrow().handle();
    assertThat(
            run.call(run.second, fs -> fs.read(handle, 0, MemorySegment.ofArray(new byte[BLOCK]))))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
    assertThat(run.call(run.second, fs -> fs.seek(handle, 0, true)).orThrow()).isEqualTo(BLOCK);
  }

  private static void losePowerOnceReported(ScriptedClusterSim run, long sizeBytes) {
    run.cluster.events.runUntil(
        () -> run.cluster.mrc.describe(run.inode).attributes().sizeBytes() == sizeBytes,
        Duration.ofNanos(run.in(60)));
    for (int osd = 0; osd < ClusterSimScenario.OSDS; osd++) {
      run.cluster.crashOsd(osd, SimOsd::losePower, run.in(0));
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0, 1", "4096, 0", "4096, 1"})
  void aTakeoverKnowsWhetherTheDeadProcessLeftAGap(int gap, int mount) throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.get(mount));
    write(run, writer, 0, BLOCK);
    run.await(writer.fsync()).orThrow();
    write(run, writer, BLOCK + gap, BLOCK + 100);
    writer.mount.written(writer.handle);

    writer.mount.killFor(Duration.ofMillis(10));
    run.await(writer.fsync()).orThrow();

    var file = run.cluster.mrc.describe(run.inode);
    assertThat(file.attributes().sizeBytes()).isEqualTo(2 * BLOCK + gap + 100);
    assertThat(file.gaplessBytes()).isEqualTo(gap == 0 ? 2 * BLOCK + 100 : BLOCK);
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 300", "0, -50, 250", "0, 50, 200", "50, 0, 100"})
  void aTruncateKeepsUnreportedWritesGapless(int gap, int growth, int gapless) throws IOException {
    for (int mount = 0; mount < 2; mount++) {
      ScriptedClusterSim run = new ScriptedClusterSim(1, true);
      ScriptedClusterSim.File writer = run.open(run.cluster.mounts.get(mount));
      write(run, writer, 0, 100);
      run.await(writer.fsync()).orThrow();
      write(run, writer, 100 + gap, 100);
      int size = 200 + gap + growth;
      assertThat(run.cluster.mrc.describe(run.inode).attributes().sizeBytes()).isEqualTo(100);

      run.call(writer.mount, fs -> fs.truncate(run.inode, size)).orThrow();
      write(run, writer, size, 100);
      run.await(writer.fsync()).orThrow();

      assertThat(run.cluster.mrc.describe(run.inode).gaplessBytes()).isEqualTo(gapless);
    }
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void aTruncateDoesNotCountWritesThatWereRemoved(boolean isPunched) throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    write(run, writer, 0, 3 * BLOCK);
    if (isPunched) {
      run.call(writer.mount, fs -> fs.punch(writer.handle, BLOCK, BLOCK, false)).orThrow();
    } else {
      run.call(run.second, fs -> fs.truncate(run.inode, 0)).orThrow();
    }

    run.call(writer.mount, fs -> fs.truncate(run.inode, 3 * BLOCK)).orThrow();

    assertThat(read(run, run.open(run.second), BLOCK, BLOCK)).isEqualTo(Outcome.ZEROS);
  }

  @Test
  void holesReadAsZeros() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File reader = run.open(run.second);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    write(run, writer, 0, 100);
    run.await(writer.fsync()).orThrow();

    write(run, writer, 3 * BLOCK, 100);
    run.await(writer.fsync()).orThrow();
    assertThat(read(run, reader, 100, 2 * BLOCK)).as("a gap").isEqualTo(Outcome.ZEROS);

    run.call(writer.mount, fs -> fs.truncate(run.inode, 50)).orThrow();
    run.call(writer.mount, fs -> fs.truncate(run.inode, 2 * BLOCK)).orThrow();
    assertThat(read(run, reader, 50, BLOCK)).as("an extension").isEqualTo(Outcome.ZEROS);
  }

  @Test
  void aHoleThatADeadClientHasPunchedReadsAsZeros() throws IOException {
    assertThat(punchAndDie(ClusterSimSafetyRules.ALL)).isEqualTo(Outcome.ZEROS);
  }

  @Test
  void aHoleReadsAsZerosAfterAnEarlierPunchFoundTheFileEmptied() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    write(run, writer, 0, 3 * BLOCK);
    run.await(writer.fsync()).orThrow();
    run.call(run.second, fs -> fs.truncate(run.inode, 0)).orThrow();
    run.call(writer.mount, fs -> fs.punch(writer.handle, BLOCK, BLOCK, false)).orThrow();
    write(run, writer, 0, 3 * BLOCK);
    run.await(writer.fsync()).orThrow();

    run.call(writer.mount, fs -> fs.punch(writer.handle, BLOCK, BLOCK, false)).orThrow();
    run.await(writer.fsync()).orThrow();

    assertThat(read(run, run.open(run.second), BLOCK, BLOCK)).isEqualTo(Outcome.ZEROS);
  }

  @Test
  void detectsAnUnannouncedHole() throws IOException {
    assertThat(punchAndDie(new ClusterSimSafetyRules("ANNOUNCE_HOLES"))).isEqualTo(Outcome.EIO);
  }

  private static Outcome punchAndDie(ClusterSimSafetyRules rules) throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true, rules, ClusterSimSettings.DEFAULT);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    write(run, writer, 0, 3 * BLOCK);
    run.await(writer.fsync()).orThrow();

    run.call(writer.mount, fs -> fs.punch(writer.handle, BLOCK, BLOCK, false)).orThrow();
    writer.mount.losePower(1_000, () -> {});
    run.restartMrc();

    return read(run, run.open(run.second), BLOCK, BLOCK);
  }

  private static void write(
      ScriptedClusterSim run, ScriptedClusterSim.File file, int offset, int length) {
    byte[] ones = new byte[length];
    Arrays.fill(ones, (byte) 1);
    run.call(file.mount, fs -> fs.write(file.handle, offset, MemorySegment.ofArray(ones), false))
        .orThrow();
  }

  private static Outcome read(
      ScriptedClusterSim run, ScriptedClusterSim.File file, int offset, int length) {
    byte[] bytes = new byte[length];
    Result<Integer> result =
        run.call(file.mount, fs -> fs.read(file.handle, offset, MemorySegment.ofArray(bytes)));
    if (result instanceof Result.Failed<Integer> f && f.errno() == Errno.EIO) {
      return Outcome.EIO;
    }
    assertThat(result.orThrow()).isEqualTo(length);
    for (byte b : bytes) {
      if (b == 0) {
        return Outcome.ZEROS;
      }
    }
    return Outcome.RIGHT;
  }
}
