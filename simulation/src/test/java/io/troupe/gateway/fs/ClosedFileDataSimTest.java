package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The data of a closed file survives full disks, outages and power failures of its OSD. */
final class ClosedFileDataSimTest {
  /** The seed decides how much a power failure loses. */
  private static final int SEEDS = 10;

  private static final Name FILE = Name.of("file");
  private static final Name ORIGINAL = Name.of("old1");
  private static final int LENGTH = 1024;

  /** A writer of the given kind, and a Java client that reads. */
  private static final class Run {
    final ClusterSim cluster;
    final SimMount writer;
    final SimMount other;
    final long directory;

    Run(SimMount.Kind kind) throws IOException {
      this(kind, 1, ClusterSimSafetyRules.ALL, 1 << 20);
    }

    Run(SimMount.Kind kind, long seed, ClusterSimSafetyRules rules, long memoryBytes)
        throws IOException {
      this(kind, seed, rules, memoryBytes, 0);
    }

    Run(SimMount.Kind kind, long seed, ClusterSimSafetyRules rules, long memoryBytes, int sets)
        throws IOException {
      List<SimMount.Kind> kinds = List.of(kind, SimMount.Kind.CLOSE_TO_OPEN);
      ClusterSimScenario quiet =
          ClusterSimScenario.quiet(MetadataDurability.INTERVAL, 1, sets, memoryBytes, kinds, true);
      cluster = new ClusterSim(seed, rules, events -> quiet);
      cluster.startServers();
      cluster.setNetwork(SimNetworkLink.Profile.RELIABLE);
      writer = cluster.mounts.get(0);
      other = cluster.mounts.get(1);
      directory = cluster.directory;
      // The mount gets its lease, and then caches the directory.
      call(writer, fs -> fs.open(cluster.sharedFiles.getFirst(), false)).orThrow();
      pass(1);
      call(writer, fs -> fs.readDirectory(directory, 0, 10)).orThrow();
    }

    <T> Result<T> call(
        SimMount mount, Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
      CompletableFuture<Result<T>> reply = new CompletableFuture<>();
      mount.call(call, reply::complete);
      cluster.events.runUntil(reply::isDone, Duration.ofHours(1));
      return reply.join();
    }

    void pass(long seconds) {
      cluster.events.runFor(Duration.ofSeconds(seconds));
    }

    OpenedFile create(Name name) {
      return call(writer, fs -> fs.create(directory, name, 0644, Caller.ROOT, true, false))
          .orThrow();
    }

    OpenedFile open(SimMount mount) {
      long inode = call(mount, fs -> fs.lookup(directory, FILE)).orThrow().inode();
      return call(mount, fs -> fs.open(inode, false)).orThrow();
    }

    void write(SimMount mount, OpenedFile file, byte[] data) {
      call(mount, fs -> fs.write(file.handle(), 0, MemorySegment.ofArray(data), false)).orThrow();
    }

    Result<?> close(SimMount mount, OpenedFile file) {
      Result<?> closed = call(mount, fs -> fs.flush(file.handle()));
      var unused = call(mount, fs -> fs.release(file.handle())); // the kernel discards this result
      return closed;
    }

    void writeAndClose() {
      OpenedFile file = create(FILE);
      write(writer, file, bytes(LENGTH, 1));
      close(writer, file).orThrow();
    }

    void assertContent(byte[] expected) {
      OpenedFile file = open(other);
      byte[] data = new byte[expected.length];
      assertThat(call(other, fs -> fs.read(file.handle(), 0, MemorySegment.ofArray(data))))
          .isEqualTo(Result.ok(data.length));
      assertThat(data).isEqualTo(expected);
    }

    void losePowerAtOsds(long downSeconds) {
      long until = cluster.events.nanos() + Duration.ofSeconds(downSeconds).toNanos();
      for (int osd = 0; osd < ClusterSimScenario.OSDS; osd++) {
        cluster.crashOsd(osd, SimOsd::losePower, until);
      }
    }
  }

  private static byte[] bytes(int length, int value) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) value);
    return bytes;
  }

  private static void assertFails(Result<?> result, Errno errno) {
    assertThat(result)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  /**
   * Asserts that a scenario passes with every seed, and fails with some if the rule is disabled.
   */
  private static void assertNeedsRule(String rule, SimMount.Kind kind, Consumer<Run> scenario)
      throws IOException {
    for (long seed = 1; seed <= SEEDS; seed++) {
      scenario.accept(new Run(kind, seed, ClusterSimSafetyRules.ALL, 1 << 20));
    }
    assertThatThrownBy(
            () -> {
              for (long seed = 1; seed <= SEEDS; seed++) {
                scenario.accept(new Run(kind, seed, new ClusterSimSafetyRules(rule), 1 << 20));
              }
            })
        .isInstanceOfAny(AssertionError.class, FsException.class);
  }

  @Test
  void anFsyncMakesTheDataOfADeadWriterDurable() throws IOException {
    assertNeedsRule(
        "SYNC_FOR_OTHERS",
        SimMount.Kind.CLOSE_TO_OPEN,
        run -> {
          run.writeAndClose();
          run.writer.losePower(1, () -> {});
          OpenedFile file = run.open(run.other);
          run.call(run.other, fs -> fs.fsync(file.handle())).orThrow();
          run.losePowerAtOsds(0);
          run.assertContent(bytes(LENGTH, 1));
        });
  }

  private static void survivesAFullDisk(Run run) {
    run.cluster.osds.forEach(SimOsd::fill);
    run.writeAndClose();

    run.pass(60);
    assertFails(run.call(run.writer, VolumeFileSystem::sync), Errno.ENOSPC);
    run.cluster.osds.forEach(SimOsd::heal);

    run.call(run.writer, VolumeFileSystem::sync).orThrow();
    run.assertContent(bytes(LENGTH, 1));
  }

  @Test
  void aClosedFileWaitsForSpace() throws IOException {
    assertNeedsRule(
        "KEEP_CLOSED_FILES", SimMount.Kind.DEFERRING, ClosedFileDataSimTest::survivesAFullDisk);
  }

  @Test
  void anUnlinkFreesAClosedFileThatWaitsForSpace() throws IOException {
    Run run = new Run(SimMount.Kind.DEFERRING);
    run.cluster.osds.forEach(SimOsd::fill);
    run.writeAndClose();
    run.pass(60);
    assertFails(
        run.call(
            run.writer, fs -> fs.makeDirectory(run.directory, Name.of("d"), 0755, Caller.ROOT)),
        Errno.ENOSPC);

    run.call(run.writer, fs -> fs.unlink(run.directory, FILE)).orThrow();

    run.call(run.writer, VolumeFileSystem::sync).orThrow();
    assertFails(run.call(run.other, fs -> fs.lookup(run.directory, FILE)), Errno.ENOENT);
  }

  /** {@link DataBeforeMetadataCheck} fails if a batch has the size, but not the unlink. */
  @Test
  void aFileWhoseDataAnUnlinkDiscardsIsNeverPublished() throws IOException {
    Run run = new Run(SimMount.Kind.DEFERRING);
    run.losePowerAtOsds(60);
    run.writeAndClose();
    run.cluster.events.runFor(Duration.ofMillis(500)); // the batch now waits for the data

    run.call(run.writer, fs -> fs.unlink(run.directory, FILE)).orThrow();
    run.pass(10);

    assertThat(run.writer.hasBacklog()).isFalse();
    assertFails(run.call(run.other, fs -> fs.lookup(run.directory, FILE)), Errno.ENOENT);
  }

  @Test
  void aClosedFileThatWaitsForSpaceOutlastsAnEviction() throws IOException {
    Run run = new Run(SimMount.Kind.DEFERRING);
    run.cluster.clusterFaultInjector.countScriptedFault();
    run.cluster.osds.forEach(SimOsd::fill);
    run.writeAndClose();
    run.call(run.other, fs -> fs.readDirectory(run.directory, 0, 10)).orThrow();
    assertFails(run.call(run.other, fs -> fs.lookup(run.directory, FILE)), Errno.ENOENT);
    assertFails(run.call(run.writer, VolumeFileSystem::sync), Errno.ENOSPC);
    assertThat(run.writer.fs().lossesFoundBySync()).isZero();

    run.cluster.osds.forEach(SimOsd::heal);

    run.call(run.writer, VolumeFileSystem::sync).orThrow();
    run.assertContent(bytes(LENGTH, 1));
  }

  private static Run withReserves(long seed, int sets) throws IOException {
    Run run = new Run(SimMount.Kind.DEFERRING, seed, ClusterSimSafetyRules.ALL, 1 << 20, sets);
    run.cluster.osds.forEach(SimOsd::keepReserve);
    run.losePowerAtOsds(0);
    run.pass(5);
    return run;
  }

  /** Stores an original, fills the OSDs, and writes a copy. */
  private static void copyOntoFullOsds(Run run, Consumer<SimOsd> fill) {
    writeFiles(run, run.directory, "old");
    run.call(run.writer, VolumeFileSystem::sync).orThrow();
    run.cluster.osds.forEach(fill);
    run.writeAndClose();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 60})
  void aCopyOnAFullOsdOutlastsItsOriginalAndTheClientsMachine(int pauseSeconds) throws IOException {
    for (long seed = 1; seed <= SEEDS; seed++) {
      Run run = withReserves(seed, 0);
      copyOntoFullOsds(run, SimOsd::fillToReserve);
      run.pass(pauseSeconds);

      run.call(run.writer, fs -> fs.unlink(run.directory, ORIGINAL)).orThrow();
      assertFails(run.call(run.other, fs -> fs.lookup(run.directory, ORIGINAL)), Errno.ENOENT);
      run.writer.losePower(1, () -> {});

      run.assertContent(bytes(LENGTH, 1));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void removalsWorkAfterManyClosedFilesHaveReachedFullReplicaSets(boolean refusesCopies)
      throws IOException {
    for (long seed = 1; seed <= 3; seed++) {
      Run run = withReserves(seed, ClusterSimScenario.OSDS);
      run.cluster.clusterFaultInjector.countScriptedFault();
      long tree = makeDirectory(run, run.directory, "tree");
      copyOntoFullOsds(run, SimOsd::fillToReserve);
      for (int i = 0; refusesCopies && i < 20; i++) {
        run.cluster.osds.forEach(SimOsd::fill); // one random member each time
      }
      int accepted = 0;
      for (int i = 0; i < 40; i++) {
        accepted += tryWriteFile(run, tree, Name.of("f" + i)) ? 1 : 0;
      }
      assertThat(accepted).isGreaterThan(2);
      run.pass(20);

      run.call(run.writer, fs -> fs.unlink(run.directory, ORIGINAL)).orThrow();
      assertThat(deleteRecursively(run, run.directory, Name.of("tree"))).isEqualTo(41);

      assertFails(run.call(run.other, fs -> fs.lookup(run.directory, ORIGINAL)), Errno.ENOENT);
      if (refusesCopies) {
        run.cluster.osds.forEach(SimOsd::heal);
      }
      run.call(run.writer, VolumeFileSystem::sync).orThrow();
      run.writer.losePower(1, () -> {});
      run.losePowerAtOsds(0);
      run.assertContent(bytes(LENGTH, 1));
    }
  }

  @Test
  void anUnlinkDoesNotOvertakeACopyForWhichNoReserveIsLeft() throws IOException {
    Run run = withReserves(1, 0);
    run.cluster.clusterFaultInjector.countScriptedFault();
    copyOntoFullOsds(run, SimOsd::fill);
    run.pass(60);

    assertFails(run.call(run.writer, fs -> fs.unlink(run.directory, ORIGINAL)), Errno.ENOSPC);
    run.writer.losePower(1, () -> {});

    run.call(run.other, fs -> fs.lookup(run.directory, ORIGINAL)).orThrow();
  }

  @Test
  void theMountsNextProcessStoresAClosedFileOnAFullOsd() throws IOException {
    Run run = withReserves(1, 0);
    copyOntoFullOsds(run, SimOsd::fillToReserve);

    run.writer.killFor(Duration.ofMillis(100));
    run.pass(30);

    run.assertContent(bytes(LENGTH, 1));
  }

  @Test
  void aMountThatHasUsedTheReserveFailsWritesButNoMetadataChanges() throws IOException {
    Run run = withReserves(1, 0);
    copyOntoFullOsds(run, SimOsd::fillToReserve);
    run.pass(60);

    makeDirectory(run, run.directory, "d");
    OpenedFile file = run.open(run.writer);
    MemorySegment more = MemorySegment.ofArray(bytes(LENGTH, 2));

    assertFails(
        run.call(run.writer, fs -> fs.write(file.handle(), LENGTH, more, false)), Errno.ENOSPC);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTreeOfStoredAndBufferedFilesCanBeDeletedFromFullOsds(boolean isRecalled)
      throws IOException {
    Run run = withReserves(1, 0);
    long tree = makeDirectory(run, run.directory, "tree");
    long stored = makeDirectory(run, tree, "stored");
    writeFiles(run, stored, "old");
    run.call(run.writer, VolumeFileSystem::sync).orThrow();
    run.cluster.osds.forEach(SimOsd::fillToReserve);
    run.writeAndClose();
    writeFiles(run, stored, "new");
    writeFiles(run, makeDirectory(run, tree, "queued"), "new");
    if (isRecalled) {
      run.call(run.other, fs -> fs.readDirectory(stored, 0, 10)).orThrow();
    }
    run.pass(60);
    assertFails(
        run.call(run.writer, fs -> fs.removeDirectory(tree, Name.of("queued"))), Errno.ENOTEMPTY);

    assertThat(deleteRecursively(run, run.directory, Name.of("tree"))).isEqualTo(9);

    run.call(run.writer, VolumeFileSystem::sync).orThrow();
    run.assertContent(bytes(LENGTH, 1));
    assertFails(run.call(run.other, fs -> fs.lookup(run.directory, Name.of("tree"))), Errno.ENOENT);
  }

  private static long makeDirectory(Run run, long parent, String name) {
    return run.call(run.writer, fs -> fs.makeDirectory(parent, Name.of(name), 0755, Caller.ROOT))
        .orThrow()
        .inode();
  }

  /** Creates an empty file, and one with data. */
  private static boolean tryWriteFile(Run run, long parent, Name name) {
    OpenedFile file =
        run.call(run.writer, fs -> fs.create(parent, name, 0644, Caller.ROOT, true, false))
            .orThrow();
    MemorySegment data = MemorySegment.ofArray(bytes(LENGTH, 1));
    Result<?> written = run.call(run.writer, fs -> fs.write(file.handle(), 0, data, false));
    return run.close(run.writer, file) instanceof Result.Ok<?> && written instanceof Result.Ok<?>;
  }

  private static void writeFiles(Run run, long parent, String prefix) {
    for (int i = 0; i < 2; i++) {
      Name name = Name.of(prefix + i);
      OpenedFile file =
          run.call(run.writer, fs -> fs.create(parent, name, 0644, Caller.ROOT, true, false))
              .orThrow();
      if (i > 0) {
        run.write(run.writer, file, bytes(LENGTH, i));
      }
      run.close(run.writer, file).orThrow();
    }
  }

  /** Makes the calls of {@code rm -r}, and returns the number of removed names. */
  private static int deleteRecursively(Run run, long parent, Name name) {
    long inode = run.call(run.writer, fs -> fs.lookup(parent, name)).orThrow().inode();
    if (!run.call(run.writer, fs -> fs.getAttributes(inode)).orThrow().isDirectory()) {
      run.call(run.writer, fs -> fs.unlink(parent, name)).orThrow();
      return 1;
    }
    int removed = 1;
    for (var page = new DirectoryPage(List.of(), parent, false); !page.last(); ) {
      long cookie = page.next();
      page = run.call(run.writer, fs -> fs.readDirectory(inode, cookie, 2)).orThrow();
      for (var entry : page.entries()) {
        removed += deleteRecursively(run, inode, entry.name());
      }
    }
    run.call(run.writer, fs -> fs.removeDirectory(parent, name)).orThrow();
    return removed;
  }

  @Test
  void aSyncCountsTheWritesThatItFindsDiscarded() throws IOException {
    Run run = new Run(SimMount.Kind.DEFERRING);
    run.cluster.osds.forEach(SimOsd::fill);
    run.write(run.writer, run.create(FILE), bytes(LENGTH, 1));

    assertFails(run.call(run.writer, VolumeFileSystem::sync), Errno.ENOSPC);

    assertThat(run.writer.fs().lossesFoundBySync()).isEqualTo(1);
  }

  @Test
  void aClosedFileOutlastsTheDiskTimeout() throws IOException {
    Run run = new Run(SimMount.Kind.DEFERRING);
    long outage = run.cluster.settings.slowOsdTimeout().toSeconds() + 60;
    run.losePowerAtOsds(outage);
    run.writeAndClose();

    run.pass(outage + 30);

    run.assertContent(bytes(LENGTH, 1));
  }

  /** The program writes after the MRC has got the create. */
  private static void closeWaitsForTheOsd(Run run) {
    OpenedFile file = run.create(FILE);
    run.cluster.events.runFor(Duration.ofMillis(400));
    run.write(run.writer, file, bytes(LENGTH, 1));
    run.call(run.writer, fs -> fs.flush(file.handle())).orThrow();

    FileId id = new FileId(run.writer.fs().volume(), file.attributes().inode());
    assertThat(run.cluster.osds)
        .anyMatch(
            osd ->
                osd.content(id, 0, ClusterSim.OBJECT_BYTES)
                    .filter(data -> data[0] == 1)
                    .isPresent());
  }

  @Test
  void theCloseOfAFileThatOthersCanSeeWaitsForItsOsd() throws IOException {
    assertNeedsRule(
        "CLOSE_WAITS_IF_PUBLISHED",
        SimMount.Kind.DEFERRING,
        ClosedFileDataSimTest::closeWaitsForTheOsd);
  }

  private static void survivesAPowerFailure(Run run) {
    run.writeAndClose();

    run.losePowerAtOsds(400);
    assertFails(run.call(run.writer, VolumeFileSystem::sync), Errno.EIO);
    run.pass(430);

    run.assertContent(bytes(LENGTH, 1));
    run.call(run.writer, VolumeFileSystem::sync).orThrow();
  }

  @ParameterizedTest
  @EnumSource(names = {"STRICT", "CLOSE_TO_OPEN"})
  void aClosedFileIsResentAfterAPowerFailure(SimMount.Kind kind) throws IOException {
    assertNeedsRule("KEEP_UNTIL_DURABLE", kind, ClosedFileDataSimTest::survivesAPowerFailure);
  }

  private static void survivesAStartOnAFullDisk(Run run) {
    run.writeAndClose();
    run.cluster.osds.forEach(SimOsd::refuseStartRecords);

    run.losePowerAtOsds(0);
    run.cluster.osds.forEach(SimOsd::fill);
    run.pass(30);
    run.cluster.osds.forEach(SimOsd::heal);

    run.call(run.writer, VolumeFileSystem::sync).orThrow();
    run.losePowerAtOsds(0);
    run.assertContent(bytes(LENGTH, 1));
  }

  @Test
  void aClosedFileIsResentToAnOsdThatStartsOnAFullDisk() throws IOException {
    assertNeedsRule(
        "KEEP_UNTIL_DURABLE",
        SimMount.Kind.CLOSE_TO_OPEN,
        ClosedFileDataSimTest::survivesAStartOnAFullDisk);
  }

  @Test
  void newWritesAreResentOnceAnOsdThatStartedOnAFullDiskHasSpace() throws IOException {
    assertNeedsRule(
        "KEEP_UNTIL_DURABLE",
        SimMount.Kind.CLOSE_TO_OPEN,
        run -> {
          run.cluster.osds.forEach(SimOsd::refuseStartRecords);
          run.losePowerAtOsds(0);
          run.pass(30);
          run.cluster.osds.forEach(SimOsd::acceptStartRecords);

          survivesAPowerFailure(run);
        });
  }

  private static void survivesAPowerFailureOfTheMrc(Run run) {
    OpenedFile file = run.create(FILE);
    run.call(run.writer, VolumeFileSystem::sync).orThrow();
    run.write(run.writer, file, bytes(LENGTH, 1));
    run.close(run.writer, file).orThrow();

    run.cluster.mrc.losePower();
    run.cluster.mrc.start();
    run.pass(30);

    run.assertContent(bytes(LENGTH, 1));
  }

  @Test
  void theSizeOfAClosedFileIsResentAfterAPowerFailure() throws IOException {
    assertNeedsRule(
        "KEEP_UNTIL_DURABLE",
        SimMount.Kind.CLOSE_TO_OPEN,
        ClosedFileDataSimTest::survivesAPowerFailureOfTheMrc);
  }

  @Test
  void theMountsNextProcessResendsAClosedFile() throws IOException {
    Run run = new Run(SimMount.Kind.STRICT);
    run.writeAndClose();

    run.losePowerAtOsds(0);
    run.writer.killFor(Duration.ofMillis(100));
    run.pass(30);

    run.assertContent(bytes(LENGTH, 1));
  }

  @Test
  void aClosedFileSurvivesATakeoverDuringAnOutageAndAnAppend() throws IOException {
    Run run = new Run(SimMount.Kind.DEFERRING);
    run.cluster.clusterFaultInjector.countScriptedFault();
    run.losePowerAtOsds(20);
    run.writeAndClose();
    run.writer.killFor(Duration.ofMillis(100));
    run.pass(15);
    OpenedFile appender = run.open(run.other);
    MemorySegment more = MemorySegment.ofArray(bytes(100, 2));

    run.call(run.other, fs -> fs.write(appender.handle(), LENGTH, more, false)).orThrow();
    run.call(run.other, fs -> fs.fsync(appender.handle())).orThrow();
    run.pass(30);

    byte[] expected = bytes(LENGTH + 100, 2);
    Arrays.fill(expected, 0, LENGTH, (byte) 1);
    run.assertContent(expected);
  }

  @Test
  void aResentWriteKeepsTheLaterWriteOfAnotherClient() throws IOException {
    Run run = new Run(SimMount.Kind.CLOSE_TO_OPEN);
    run.writeAndClose();
    run.writer.pauseUntil(run.cluster.events.nanos() + Duration.ofSeconds(20).toNanos());
    run.losePowerAtOsds(0);
    OpenedFile later = run.open(run.other);
    run.write(run.other, later, bytes(100, 2));
    run.close(run.other, later).orThrow();

    run.pass(30);

    byte[] expected = bytes(LENGTH, 1);
    Arrays.fill(expected, 0, 100, (byte) 2);
    run.assertContent(expected);
  }

  @Test
  void aSyncOfTheVolumeReportsAnEarlierLossOnce() throws IOException {
    Run run = new Run(SimMount.Kind.CLOSE_TO_OPEN, 1, ClusterSimSafetyRules.ALL, 0);
    run.writeAndClose();
    run.losePowerAtOsds(0);
    run.pass(5);

    assertFails(run.call(run.writer, VolumeFileSystem::sync), Errno.EIO);
    run.call(run.writer, VolumeFileSystem::sync).orThrow();
  }

  @Test
  void aJavaClientLeavesNothingToResendWhenItEnds() throws IOException {
    Run run = new Run(SimMount.Kind.CLOSE_TO_OPEN);
    run.writeAndClose();

    run.call(run.writer, VolumeFileSystem::syncDataBeforeExit).orThrow();
    run.call(run.writer, VolumeFileSystem::syncMetadataBeforeExit).orThrow();
    run.writer.losePower(1, () -> {});
    run.losePowerAtOsds(0);
    run.cluster.mrc.losePower();
    run.cluster.mrc.start();

    run.assertContent(bytes(LENGTH, 1));
  }

  @Test
  void theKernelForgetsAnOpenFileWhoseWritesAreDiscarded() throws IOException {
    Run run = new Run(SimMount.Kind.STRICT);
    OpenedFile file = run.create(FILE);
    run.pass(1);
    run.cluster.osds.forEach(SimOsd::fill);
    run.write(run.writer, file, bytes(LENGTH, 1));

    assertFails(run.close(run.writer, file), Errno.ENOSPC);

    assertThat(run.writer.changedSubjects).contains(file.attributes().inode());
  }
}
