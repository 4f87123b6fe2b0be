package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Fsyncs of a growing file that bypass the MRC, on the parts of a {@link ClusterSim}. */
final class SizeMarkSimTest {
  private static final Name LOG = Name.of("log");
  private static final int RECORD_BYTES = 1024;
  private static final Duration LIMIT = Duration.ofMinutes(5);

  /** A cluster in which the first mount has created a log, striped over all OSDs. */
  private static final class Run {
    final ClusterSim cluster;
    final SimMount writer;
    final SimMount reader;
    final long handle;
    final long inode;
    long sizeBytes;

    Run(MetadataDurability durability) throws IOException {
      List<SimMount.Kind> mounts = List.of(SimMount.Kind.DEFERRING, SimMount.Kind.DEFERRING);
      ClusterSimScenario quiet =
          ClusterSimScenario.quiet(durability, ClusterSimScenario.OSDS, 0, 1 << 20, mounts, false);
      cluster = new ClusterSim(1, ClusterSimSafetyRules.ALL, events -> quiet);
      cluster.startServers();
      writer = cluster.mounts.getFirst();
      reader = cluster.mounts.getLast();
      var unused = lookup(writer, LOG); // acquires a delegation lease
      pass(Duration.ofMillis(100));
      OpenedFile created =
          call(writer, fs -> fs.create(FileId.ROOT_INODE, LOG, 0644, Caller.ROOT, true, false))
              .orThrow();
      handle = created.handle();
      inode = created.attributes().inode();
    }

    <T> Result<T> call(
        SimMount mount, Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
      CompletableFuture<Result<T>> reply = new CompletableFuture<>();
      mount.call(call, reply::complete);
      cluster.events.runUntil(reply::isDone, LIMIT);
      return reply.join();
    }

    void pass(Duration time) {
      long end = cluster.events.nanos() + time.toNanos();
      cluster.events.after(time, () -> {});
      cluster.events.runUntil(() -> cluster.events.nanos() >= end, LIMIT);
    }

    Result<Attributes> lookup(SimMount mount, Name name) {
      return call(mount, fs -> fs.lookup(FileId.ROOT_INODE, name));
    }

    void appendAndSync(int records) {
      appendAndSync(records, RECORD_BYTES);
    }

    void appendAndSync(int records, int bytes) {
      MemorySegment record = MemorySegment.ofArray(new byte[bytes]).fill((byte) 1);
      for (int i = 0; i < records; i++) {
        sizeBytes += call(writer, fs -> fs.write(handle, sizeBytes, record, false)).orThrow();
        call(writer, fs -> fs.fsync(handle)).orThrow();
      }
    }

    /** Makes the calls of one-byte writes with O_SYNC. */
    void appendSynchronously(int writes) {
      MemorySegment data = MemorySegment.ofArray(new byte[] {1});
      for (int i = 0; i < writes; i++) {
        sizeBytes +=
            call(writer, fs -> fs.writeBeforeSync(handle, sizeBytes, data, false)).orThrow();
        call(writer, fs -> fs.fsync(handle)).orThrow();
      }
    }

    long sizeAtMrc() {
      return cluster.mrc.describe(inode).attributes().sizeBytes();
    }

    void allLosePower(Duration osdOutage) {
      writer.losePower(1, () -> {});
      for (int osd = 0; osd < ClusterSimScenario.OSDS; osd++) {
        cluster.crashOsd(osd, SimOsd::losePower, cluster.events.nanos() + osdOutage.toNanos());
      }
      var unused = cluster.mrc.losePower();
      cluster.mrc.start();
    }
  }

  private static Run marked() throws IOException {
    Run run = new Run(MetadataDurability.INTERVAL);
    run.appendAndSync(14);
    assertThat(run.sizeAtMrc()).isLessThan(run.sizeBytes);
    return run;
  }

  @Test
  void fiftyFsyncsCostTheMrcOnlyAFewCommits() throws IOException {
    Run run = marked();
    int before = run.cluster.mrc.commits();

    run.appendAndSync(50); // some of these fill an object

    // One periodic report, and two for a new mark if a write was sent just ahead of its fsync.
    assertThat(run.cluster.mrc.commits() - before).isLessThanOrEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLastOfSeveralWritesSyncsAllUnlessTheOsdHasRestarted(boolean restarts) throws IOException {
    Run run = marked();
    MemorySegment page = MemorySegment.ofArray(new byte[] {7});
    run.call(run.writer, fs -> fs.write(run.handle, 0, page, false)).orThrow();
    run.pass(Duration.ofMillis(200));
    if (restarts) {
      run.cluster.osds.forEach(SimOsd::losePower);
    } else {
      run.cluster.osds.forEach(osd -> osd.dropCommands(ReplicaCommand.Sync.class::isInstance));
    }

    run.call(run.writer, fs -> fs.write(run.handle, 2, page, false)).orThrow();
    run.call(run.writer, fs -> fs.fdatasync(run.handle)).orThrow();

    run.allLosePower(Duration.ZERO);
    byte[] found = new byte[3];
    long handle = run.call(run.reader, fs -> fs.open(run.inode, false)).orThrow().handle();
    run.call(run.reader, fs -> fs.read(handle, 0, MemorySegment.ofArray(found))).orThrow();
    assertThat(found).containsExactly(7, 1, 7);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void severalWritesShareASyncAndBypassTheMrc(boolean grows) throws IOException {
    Run run = marked();
    run.cluster.setNetwork(SimNetworkLink.Profile.IN_ORDER);
    MemorySegment page = MemorySegment.ofArray(new byte[] {7});
    long header = run.sizeBytes - 10;
    int before = run.cluster.mrc.commits();

    for (int i = 0; i < 30; i++) {
      long last = grows ? run.sizeBytes++ : header + 2;
      run.call(run.writer, fs -> fs.write(run.handle, header, page, false)).orThrow();
      run.call(run.writer, fs -> fs.write(run.handle, last, page, false)).orThrow();
      run.call(run.writer, fs -> fs.fsync(run.handle)).orThrow();
    }

    assertThat(run.cluster.mrc.commits() - before).isLessThanOrEqualTo(5);
    Attributes synced = run.lookup(run.writer, LOG).orThrow();
    run.allLosePower(Duration.ZERO);
    Attributes found = run.call(run.reader, fs -> fs.open(run.inode, false)).orThrow().attributes();
    assertThat(found.sizeBytes()).isEqualTo(run.sizeBytes);
    assertThat(found.mtime()).isEqualTo(synced.mtime());
  }

  @Test
  void theSyncsOfOsdAndMrcOverlapAfterAnAppendAndAHeaderRewrite() throws IOException {
    Run run = marked();
    run.cluster.setNetwork(SimNetworkLink.Profile.IN_ORDER);
    run.cluster.osds.forEach(osd -> osd.dropCommands(ReplicaCommand.Sync.class::isInstance));
    MemorySegment page = MemorySegment.ofArray(new byte[] {7});
    long end = run.sizeBytes;
    long header = end - 10; // on the same OSD
    run.call(run.writer, fs -> fs.write(run.handle, end, page, false)).orThrow();
    run.call(run.writer, fs -> fs.write(run.handle, header, page, false)).orThrow();

    CompletableFuture<Result<Done>> fsync = new CompletableFuture<>();
    run.writer.call(fs -> fs.fsync(run.handle), fsync::complete);
    run.pass(Duration.ofMillis(200));

    assertThat(fsync).as("waits for the OSD's separate sync").isNotDone();
    assertThat(run.sizeAtMrc()).isEqualTo(end + 1);
    run.cluster.osds.forEach(osd -> osd.dropCommands(_ -> false));
    run.cluster.events.runUntil(fsync::isDone, LIMIT);
    assertThat(fsync).isCompletedWithValue(Result.ok(Done.DONE));
  }

  @Test
  void synchronousWritesCarryTheirSyncsAndBypassTheMrc() throws IOException {
    Run run = new Run(MetadataDurability.INTERVAL);
    run.appendSynchronously(5);
    int before = run.cluster.mrc.commits();
    run.cluster.osds.forEach(osd -> osd.dropCommands(ReplicaCommand.Sync.class::isInstance));

    run.appendSynchronously(50);

    assertThat(run.cluster.mrc.commits() - before).as("a periodic report").isLessThanOrEqualTo(1);
    run.allLosePower(Duration.ZERO);
    byte[] found = new byte[55];
    long handle = run.call(run.reader, fs -> fs.open(run.inode, false)).orThrow().handle();
    run.call(run.reader, fs -> fs.read(handle, 0, MemorySegment.ofArray(found))).orThrow();
    assertThat(found).containsOnly(1);
  }

  @Test
  void allDiscardedSynchronousWritesFailAndSoDoesTheNextFsync() throws IOException {
    Run run = marked();
    run.cluster.osds.forEach(SimOsd::fill);
    MemorySegment data = MemorySegment.ofArray(new byte[] {1});

    List<Result<Integer>> results =
        run.call(
                run.writer,
                fs ->
                    fs.writeBeforeSync(run.handle, run.sizeBytes, data, false)
                        .thenCombine(
                            fs.writeBeforeSync(run.handle, run.sizeBytes + 1, data, false),
                            (first, second) -> Result.ok(List.of(first, second))))
            .orThrow();

    assertThat(results).hasOnlyElementsOfType(Result.Failed.class);
    assertThat(run.lookup(run.writer, LOG).orThrow().sizeBytes()).isEqualTo(run.sizeBytes);
    run.cluster.osds.forEach(SimOsd::heal);
    // The loss might include an earlier part of the same system call.
    assertThat(run.call(run.writer, fs -> fs.fsync(run.handle))).isInstanceOf(Result.Failed.class);
    run.appendSynchronously(1);
    assertThat(run.lookup(run.reader, LOG).orThrow().sizeBytes()).isEqualTo(run.sizeBytes);
  }

  @Test
  void theSizeAndTimeOfTheLastFsyncSurviveABlackout() throws IOException {
    Run run = marked();
    Attributes synced = run.lookup(run.writer, LOG).orThrow();

    run.allLosePower(Duration.ZERO);

    Attributes found = run.lookup(run.reader, LOG).orThrow();
    assertThat(found.sizeBytes()).isEqualTo(run.sizeBytes);
    assertThat(found.mtime()).isEqualTo(synced.mtime());
  }

  @Test
  void anFsyncAfterARenameMakesTheRenameDurable() throws IOException {
    Run run = marked();
    Name renamed = Name.of("renamed");
    long root = FileId.ROOT_INODE;
    run.call(run.writer, fs -> fs.rename(root, LOG, root, renamed, RenameMode.NO_REPLACE))
        .orThrow();

    run.appendAndSync(1);

    assertThat(run.sizeAtMrc()).isEqualTo(run.sizeBytes);
    run.allLosePower(Duration.ZERO);
    assertThat(run.lookup(run.reader, renamed).orThrow().sizeBytes()).isEqualTo(run.sizeBytes);
  }

  @Test
  void anFsyncMakesEarlierChangesOfOtherFilesDurable() throws IOException {
    Run run = marked();
    Name other = Name.of("other");
    run.call(run.writer, fs -> fs.makeDirectory(FileId.ROOT_INODE, other, 0755, Caller.ROOT))
        .orThrow();

    run.appendAndSync(1);

    assertThat(run.sizeAtMrc()).isEqualTo(run.sizeBytes);
    run.allLosePower(Duration.ZERO);
    assertThat(run.lookup(run.reader, other)).isInstanceOf(Result.Ok.class);
  }

  @Test
  void aTakeoverNeedsNoOsdToReopenTheFile() throws IOException {
    Run run = marked();
    run.writer.opened(run.handle, run.inode);
    run.writer.written(run.handle);
    run.cluster.crashOsd(0, SimOsd::kill, Long.MAX_VALUE);

    run.writer.kill(1);

    run.pass(Duration.ofSeconds(10));
    assertThat(run.writer.isServing()).isTrue();
    assertThat(run.sizeAtMrc()).isEqualTo(run.sizeBytes);
  }

  @Test
  void aTakeoverDoesNotResendAWriteThatWasDiscardedInFlight() throws IOException {
    Run run = new Run(MetadataDurability.INTERVAL);
    run.writer.opened(run.handle, run.inode);
    SimOsd first = run.cluster.osds.get(Math.floorMod(run.inode, ClusterSimScenario.OSDS));
    first.fill();
    int second = Math.floorMod(run.inode + 1, ClusterSimScenario.OSDS);
    run.cluster.crashOsd(
        second, SimOsd::kill, run.cluster.events.nanos() + Duration.ofSeconds(1).toNanos());
    MemorySegment data = MemorySegment.ofArray(new byte[2 * ClusterSim.OBJECT_BYTES]);
    run.call(run.writer, fs -> fs.write(run.handle, 0, data.fill((byte) 1), false)).orThrow();
    run.pass(Duration.ofMillis(100));
    assertThat(run.lookup(run.writer, LOG).orThrow().sizeBytes()).as("discarded").isZero();

    run.writer.kill(1);

    first.heal();
    run.pass(Duration.ofSeconds(30));

    assertThat(run.call(run.writer, fs -> fs.fsync(run.handle))).isInstanceOf(Result.Failed.class);
    assertThat(run.lookup(run.reader, LOG).orThrow().sizeBytes()).isZero();
  }

  @Test
  void aTakeoverKeepsATimeThatWasSetAfterTheLastWrite() throws IOException {
    Run run = marked();
    run.writer.opened(run.handle, run.inode);
    run.writer.written(run.handle);
    FileTime past = new FileTime(-1, 0);
    run.call(run.writer, fs -> fs.setAttributes(run.inode, AttributeChange.NONE.withMtime(past)))
        .orThrow();
    run.call(run.writer, fs -> fs.fsync(run.handle)).orThrow();
    run.cluster.mrc.kill();
    run.cluster.mrc.start();

    run.writer.kill(1);

    run.pass(Duration.ofSeconds(30));
    assertThat(run.lookup(run.reader, LOG).orThrow().mtime()).isEqualTo(past);
  }

  @Test
  void whileAnOsdIsDownTheFileCanBeLookedUpButNotOpened() throws IOException {
    Run run = marked();
    Duration outage = Duration.ofMinutes(2);

    run.allLosePower(outage);

    assertThat(run.lookup(run.reader, LOG).orThrow().inode()).isEqualTo(run.inode);
    assertThat(run.call(run.reader, fs -> fs.open(run.inode, false)))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
    run.pass(outage);
    assertThat(run.lookup(run.reader, LOG).orThrow().sizeBytes()).isEqualTo(run.sizeBytes);
  }

  @Test
  void aFileChangesItsOsdOnlyWhenTheMrcHasItsSize() throws IOException {
    Run run = marked();
    var xlocs = run.cluster.mrc.describe(run.inode).xlocs().orElseThrow();
    OsdId from = xlocs.first().osds().getFirst();
    CompletableFuture<Result<?>> moved = new CompletableFuture<>();

    run.cluster.mrc.ask(
        new VolumeCommand.Relocate(
            run.inode,
            xlocs.version(),
            from,
            new OsdId(new UUID(9, 9)),
            SimActorRefs.to(moved::complete),
            List.of()));
    run.cluster.events.runUntil(moved::isDone, LIMIT);

    assertThat(moved.join()).isInstanceOf(Result.Ok.class);
    assertThat(run.sizeAtMrc()).isEqualTo(run.sizeBytes);
  }

  @Test
  void aFileThatIsNoLongerSyncedLosesItsMarkAndNeedsNoOsdToBeOpened() throws IOException {
    Run run = marked();
    run.pass(Duration.ofSeconds(3));
    run.call(run.writer, fs -> fs.fsyncDirectory(FileId.ROOT_INODE)).orThrow();

    run.allLosePower(LIMIT);

    OpenedFile opened = run.call(run.reader, fs -> fs.open(run.inode, false)).orThrow();
    assertThat(opened.attributes().sizeBytes()).isEqualTo(run.sizeBytes);
  }

  @Test
  void withDurabilityAlwaysEveryFsyncReachesTheMrc() throws IOException {
    Run run = new Run(MetadataDurability.ALWAYS);

    run.appendAndSync(14);

    assertThat(run.sizeAtMrc()).isEqualTo(run.sizeBytes);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRecoveredSizeIsGaplessOnlyIfTheWriterLeftNoGap(boolean leavesGap) throws IOException {
    Run run = marked();
    long beforeGap = run.sizeBytes;
    run.sizeBytes += leavesGap ? RECORD_BYTES : 0;
    run.appendAndSync(1);

    run.allLosePower(Duration.ofMillis(1));
    run.pass(Duration.ofSeconds(30));

    assertThat(run.lookup(run.reader, LOG).orThrow().sizeBytes()).isEqualTo(run.sizeBytes);
    assertThat(run.cluster.mrc.describe(run.inode).gaplessBytes())
        .isBetween(leavesGap ? 1 : run.sizeBytes, leavesGap ? beforeGap : run.sizeBytes);
  }

  @Test
  void aGapBelowTheSizeBeforeATruncateIsNotRecoveredAsWritten() throws IOException {
    Run run = marked();
    run.call(run.writer, fs -> fs.truncate(run.inode, RECORD_BYTES)).orThrow();
    run.lookup(run.writer, LOG).orThrow();
    MemorySegment record = MemorySegment.ofArray(new byte[RECORD_BYTES]).fill((byte) 1);
    run.call(run.writer, fs -> fs.write(run.handle, 8L * RECORD_BYTES, record, false)).orThrow();

    run.cluster.mrc.kill();
    run.writer.call(fs -> fs.fsync(run.handle), reply -> {});
    run.pass(Duration.ofMillis(500));
    run.writer.losePower(1, () -> {});
    run.pass(Duration.ofSeconds(1));
    run.cluster.mrc.start();
    run.pass(Duration.ofSeconds(30));

    run.lookup(run.reader, LOG).orThrow();
    assertThat(run.cluster.mrc.describe(run.inode).gaplessBytes()).isEqualTo(RECORD_BYTES);
  }
}
