package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.cache.VersionList;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.cache.ReadOnlyReplicas;
import io.troupe.gateway.cache.ReplicaCompleteness;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.osd.cache.SimCaches;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Fixed scenarios for read-only replicas on the simulated cluster. */
final class CacheScenarioSimTest {
  /** More than one page of versions. */
  private static final int OBJECTS = 300;

  private static final int FILE_BYTES = OBJECTS * ClusterSim.OBJECT_BYTES;

  /** With its checksums, an object takes two blocks. */
  private static final int FILE_DISK_BYTES = 2 * FILE_BYTES;

  private static final class Scenario {
    final ScriptedClusterSim sim;
    final SimCaches caches;
    final byte[] content = new byte[FILE_BYTES];

    Scenario(long seed, String disabledRule, int sites, int cachesPerSite) throws IOException {
      this(
          new ScriptedClusterSim(
              seed, true, new ClusterSimSafetyRules(disabledRule), ClusterSimSettings.DEFAULT),
          sites,
          cachesPerSite);
    }

    Scenario(ScriptedClusterSim sim, int sites, int cachesPerSite) {
      this.sim = sim;
      caches = sim.cluster.addCaches(sites, cachesPerSite);
      sim.pass(5);
    }

    /** The entities restart, because only new ones can migrate. */
    Scenario withMigrations() {
      sim.cluster.osds.forEach(
          osd -> osd.enableSnapshots(sim.cluster, ClusterSimSafetyRules.ALL.ofSnapshots()));
      sim.cluster.osds.forEach(SimOsd::losePower);
      return this;
    }

    Scenario withLargeFile() {
      new Random(1).nextBytes(content);
      ScriptedClusterSim.File file = sim.open(sim.first);
      for (int at = 0; at < FILE_BYTES; at += FILE_BYTES / 10) {
        MemorySegment part = MemorySegment.ofArray(content).asSlice(at, FILE_BYTES / 10);
        sim.call(sim.first, fs -> fs.write(file.handle, part.address(), part, false)).orThrow();
        sim.await(file.fsync()).orThrow();
      }
      sim.await(file.close()).orThrow();
      return this;
    }

    /** A Java client, which does not read ahead itself. */
    SimMount javaClient() {
      return sim.cluster.mounts.get(2);
    }

    void read(int objects) {
      ScriptedClusterSim.File file = sim.open(javaClient());
      byte[] read = new byte[objects * ClusterSim.OBJECT_BYTES];
      for (int at = 0; at < read.length; at += ClusterSim.OBJECT_BYTES) {
        MemorySegment part = MemorySegment.ofArray(read).asSlice(at, ClusterSim.OBJECT_BYTES);
        sim.call(file.mount, fs -> fs.read(file.handle, part.address(), part)).orThrow();
      }
      sim.await(file.close()).orThrow();
      assertThat(read).isEqualTo(Arrays.copyOf(content, read.length));
    }

    CompletableFuture<Result<ReplicaCompleteness>> fill(int site, Instant until) {
      return sim.start(
          sim.second,
          fs -> fs.readOnlyReplicas().fill(sim.inode, caches.siteName(site), until, bytes -> {}));
    }

    Result<ReplicaCompleteness> fill() {
      return sim.await(fill(0, ReadOnlyReplicas.FOR_EVER));
    }

    void migrate() {
      CompletableFuture<Result<ReplicasStatus>> started = new CompletableFuture<>();
      sim.cluster.mrc.askFile(
          new FileId(SimMrc.PARTITION.volume(), sim.inode),
          new FileCommand.MoveFrom(
              sim.cluster.stores().get(Math.floorMod(sim.inode, ClusterSimScenario.OSDS)),
              SimActorRefs.to(started::complete)));
      sim.await(started).orThrow();
    }

    ReplicaCompleteness completeness() {
      return sim.call(
              sim.second, fs -> fs.readOnlyReplicas().completeness(sim.inode, caches.siteName(0)))
          .orThrow();
    }

    int read(ScriptedClusterSim.File file) {
      return sim.await(file.read()).orThrow();
    }
  }

  @ParameterizedTest
  @CsvSource({"8, 1, true", "8, 1, false", "2, 4, true"})
  void theOriginSendsEachObjectOnce(int sites, int cachesPerSite, boolean isAtOnce) {
    SeededSimulationRunner.each(
        40,
        seed -> {
          Scenario s = new Scenario(seed, "", sites, cachesPerSite).withLargeFile();

          List<CompletableFuture<Result<ReplicaCompleteness>>> fills = new ArrayList<>();
          for (int site = 0; site < sites; site++) {
            fills.add(s.fill(site, ReadOnlyReplicas.FOR_EVER));
            if (!isAtOnce) {
              s.sim.await(fills.getLast()).orThrow();
            }
          }

          assertThat(fills)
              .allMatch(fill -> s.sim.await(fill).orThrow().pinnedBytes() == FILE_BYTES);
          assertThat(s.caches.counters.bytesFromMasters()).isEqualTo(FILE_BYTES);
          assertThat(s.caches.storedBytes()).isEqualTo((long) sites * FILE_DISK_BYTES);
        });
  }

  @Test
  void timeoutsDoNotMakeTheOriginSendAnObjectTwice() {
    SeededSimulationRunner.each(
        2,
        seed -> {
          Scenario s = new Scenario(seed, "", 4, 1).withLargeFile();
          s.caches.loseRequests(10);

          List<CompletableFuture<Result<ReplicaCompleteness>>> fills =
              IntStream.range(0, 4)
                  .mapToObj(site -> s.fill(site, ReadOnlyReplicas.FOR_EVER))
                  .toList();

          assertThat(fills)
              .allMatch(fill -> s.sim.await(fill).orThrow().pinnedBytes() == FILE_BYTES);
          assertThat(s.caches.counters.bytesFromMasters()).isEqualTo(FILE_BYTES);
        });
  }

  @ParameterizedTest
  @CsvSource({"30, 1", "3600, 2"})
  void aFillWaitsForASilentPeerForALimitedTime(int outageSeconds, int copiesFromOrigin)
      throws IOException {
    Scenario s = new Scenario(1, "", 2, 1).withLargeFile();
    s.sim.await(s.fill(1, ReadOnlyReplicas.FOR_EVER)).orThrow();
    s.caches.restartSite(1, Duration.ofSeconds(outageSeconds));
    long limit = s.sim.in(90);

    s.fill().orThrow();

    assertThat(s.sim.in(0)).isLessThan(limit);
    assertThat(s.caches.counters.bytesFromMasters())
        .isEqualTo((long) copiesFromOrigin * FILE_BYTES);
  }

  @Test
  void aFillSkipsAPeerThatAnswersProbesButSendsNothing() throws IOException {
    Scenario s = new Scenario(1, "", 2, 1).withLargeFile();
    s.sim.await(s.fill(1, ReadOnlyReplicas.FOR_EVER)).orThrow();
    s.caches.hangFetchesFrom(1);
    long limit = s.sim.in(100);

    assertThat(s.fill().orThrow().pinnedBytes()).isEqualTo(FILE_BYTES);

    assertThat(s.sim.in(0)).isLessThan(limit);
  }

  @Test
  void aReaderDoesNotWaitWithAFillForASilentPeer() throws IOException {
    Scenario s = new Scenario(1, "", 2, 1).withLargeFile();
    s.caches.restartSite(1, Duration.ofHours(1));
    CompletableFuture<Result<ReplicaCompleteness>> fill = s.fill(0, ReadOnlyReplicas.FOR_EVER);
    s.sim.pass(5);
    ScriptedClusterSim.File file = s.sim.open(s.javaClient());
    long limit = s.sim.in(1);

    s.sim
        .call(
            file.mount,
            fs -> fs.read(file.handle, FILE_BYTES - 1, MemorySegment.ofArray(new byte[1])))
        .orThrow();

    assertThat(s.sim.in(0)).isLessThan(limit);
    assertThat(s.caches.counters.servedBytes()).isPositive();
    assertThat(fill).isNotDone();
  }

  @Test
  void aFillFollowsAFileThatMigrates() throws IOException {
    Scenario s = new Scenario(1, "", 2, 1).withMigrations().withLargeFile();
    AtomicLong progress = new AtomicLong();
    CompletableFuture<Result<ReplicaCompleteness>> fill =
        s.sim.start(
            s.sim.second,
            fs ->
                fs.readOnlyReplicas()
                    .fill(
                        s.sim.inode,
                        s.caches.siteName(0),
                        ReadOnlyReplicas.FOR_EVER,
                        progress::addAndGet));
    s.sim.cluster.events.runUntil(() -> progress.get() > 0, Duration.ofDays(1));
    s.caches.restartSite(1, Duration.ofSeconds(40)); // the fill waits for this peer

    s.migrate();

    assertThat(s.sim.await(fill).orThrow())
        .isEqualTo(new ReplicaCompleteness(FILE_BYTES, FILE_BYTES, FILE_BYTES))
        .isEqualTo(s.completeness());
    assertThat(progress).hasValue(FILE_BYTES);
    assertThat(s.caches.counters.bytesFromMasters()).isGreaterThan(FILE_BYTES);
  }

  /** The cache has room for one page, and a reader of the next page evicts whatever is unpinned. */
  @Test
  void aFillWhosePinHasExpiredEndsInAFullCache() throws IOException {
    Scenario s = new Scenario(1, "", 1, 1).withLargeFile();
    s.caches.limit(FILE_DISK_BYTES / OBJECTS * VersionList.PAGE_OBJECTS);
    s.caches.delayRequests(Duration.ofMillis(1_150));
    ScriptedClusterSim.File file = s.sim.open(s.javaClient());
    s.sim.pass(1);

    CompletableFuture<Result<ReplicaCompleteness>> fill = s.fill(0, Instant.EPOCH);
    s.sim.pass(1);
    s.caches.delayRequests(Duration.ZERO);
    long limit = s.sim.in(10);
    for (int i = 0; !fill.isDone() && s.sim.in(0) < limit; i++) {
      long offset =
          (OBJECTS - 1L - i % (OBJECTS - VersionList.PAGE_OBJECTS)) * ClusterSim.OBJECT_BYTES;
      s.sim
          .call(file.mount, fs -> fs.read(file.handle, offset, MemorySegment.ofArray(new byte[1])))
          .orThrow();
    }

    assertThat(fill).isDone();
  }

  @Test
  void aSequentialReaderIsPrefetchedForAndItsObjectsSurviveARestart() throws IOException {
    Scenario s = new Scenario(1, "", 1, 2).withLargeFile();

    s.read(4);
    s.sim.pass(1);
    assertThat(s.completeness().cachedBytes())
        .isBetween(16L * ClusterSim.OBJECT_BYTES, 32L * ClusterSim.OBJECT_BYTES);
    s.read(OBJECTS);
    s.caches.restartAll(Duration.ZERO);
    long servedBefore = s.caches.counters.servedBytes();
    s.read(OBJECTS);

    assertThat(s.caches.counters.bytesFromMasters()).isEqualTo(FILE_BYTES);
    assertThat(s.caches.counters.servedBytes() - servedBefore).isEqualTo(FILE_BYTES);
  }

  @Test
  void aDeadCacheCostsOneTimeout() throws IOException {
    Scenario s = new Scenario(1, "", 1, 1).withLargeFile();
    s.caches.restartAll(Duration.ofHours(1));
    long twoTimeouts = s.sim.in(4);

    s.read(50);

    assertThat(s.sim.in(0)).isLessThan(twoTimeouts);
  }

  @Test
  void aCacheStaysWithinItsLimitAndGivesWayToData() throws IOException {
    Scenario s = new Scenario(1, "", 1, 1).withLargeFile();
    s.caches.limit(FILE_DISK_BYTES / 2);
    s.sim.pass(1);

    s.read(OBJECTS);
    assertThat(s.caches.storedBytes()).isEqualTo(FILE_DISK_BYTES / 2);
    assertThat(s.fill())
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ENOSPC));
    s.sim.pass(5);
    s.read(OBJECTS);
    assertThat(s.completeness().pinnedBytes()).isEqualTo(FILE_BYTES / 2);
    s.caches.limit(0);
    s.sim.pass(1);

    assertThat(s.caches.storedBytes()).isZero();
  }

  @Test
  void aPinEndsAtItsTimeOrOnRequestOrWithItsData() throws IOException {
    Scenario s = new Scenario(1, "", 1, 1).withLargeFile();
    ReplicaCompleteness unpinned = new ReplicaCompleteness(FILE_BYTES, FILE_BYTES, 0);

    s.sim.await(s.fill(0, s.sim.cluster.events.instant().plusSeconds(30))).orThrow();
    s.sim.pass(31);
    assertThat(s.completeness()).isEqualTo(unpinned);

    s.fill().orThrow();
    s.sim
        .call(s.sim.second, fs -> fs.readOnlyReplicas().unpin(s.sim.inode, s.caches.siteName(0)))
        .orThrow();
    assertThat(s.completeness()).isEqualTo(unpinned);

    s.fill().orThrow();
    s.sim.call(s.sim.second, fs -> fs.truncate(s.sim.inode, FILE_BYTES / 2)).orThrow();
    s.sim.pass(1_800);
    assertThat(s.caches.storedBytes()).isEqualTo(FILE_DISK_BYTES / 2);
  }

  @ParameterizedTest
  @CsvSource({"'', 2", "RELIST_AFTER_OPEN, 1"})
  void anOpenSeesWhatWasClosedBefore(String disabledRule, int expected) throws IOException {
    Scenario s = new Scenario(1, disabledRule, 1, 1);
    ScriptedClusterSim.File writer = s.sim.open(s.sim.first);
    writer.store(1);
    assertThat(s.read(s.sim.open(s.javaClient()))).isEqualTo(1);

    writer.store(2);

    assertThat(s.read(s.sim.open(s.javaClient()))).isEqualTo(expected);
  }

  /** A mount lists the versions while the OSD lacks a write, which the writer then replays. */
  @ParameterizedTest
  @CsvSource({"'', 2", "AWAIT_EXPIRY_AFTER_REPLAY, 1", "EXPIRE_VERSIONS, 1"})
  void aMountSeesAReplayedWriteAfterItsFsync(String disabledRule, int expected) throws IOException {
    Scenario s = new Scenario(1, disabledRule, 1, 1);
    ScriptedClusterSim.File writer = s.sim.open(s.sim.first);
    ScriptedClusterSim.File reader = s.sim.open(s.sim.second);
    writer.store(1);
    assertThat(s.read(reader)).isEqualTo(1);
    s.sim.await(writer.write(2)).orThrow();
    s.sim.cluster.osds.forEach(SimOsd::losePower);
    assertThat(s.read(reader)).isEqualTo(1);

    s.sim.await(writer.fsync()).orThrow();

    assertThat(s.read(reader)).isEqualTo(expected);
  }

  /** After a write to the first page of objects, the reader lists only the second. */
  @ParameterizedTest
  @CsvSource({"'', 2", "COMPARE_CHANGE_COUNTERS, 1"})
  void aListConfirmsOtherPagesOnlyIfTheFileIsUnchanged(String disabledRule, int expected)
      throws IOException {
    Scenario s = new Scenario(1, disabledRule, 1, 1).withLargeFile();
    ScriptedClusterSim.File writer = s.sim.open(s.sim.first);
    ScriptedClusterSim.File reader = s.sim.open(s.sim.second);
    writer.store(1);
    assertThat(s.read(reader)).isEqualTo(1);

    writer.store(2);
    s.sim
        .call(
            reader.mount,
            fs -> fs.read(reader.handle, FILE_BYTES - 1, MemorySegment.ofArray(new byte[1])))
        .orThrow();

    assertThat(s.read(reader)).isEqualTo(expected);
  }

  /** A chmod takes the ctime back from the future, where a writer with a fast clock has left it. */
  @Test
  void aReaderThatSeesAnEarlierCtimeReadsNewData() throws IOException {
    Scenario s = new Scenario(1, "", 1, 1);
    ScriptedClusterSim.File writer = s.sim.open(s.sim.second);
    writer.store(1);
    FileTime future = FileTime.of(s.sim.cluster.events.instant().plusSeconds(3_600));
    s.sim
        .call(
            writer.mount,
            fs -> fs.setAttributes(s.sim.inode, AttributeChange.NONE.withCtime(future)))
        .orThrow();
    ScriptedClusterSim.File reader = s.sim.open(s.javaClient());
    assertThat(s.read(reader)).isEqualTo(1);

    s.sim
        .call(
            writer.mount, fs -> fs.setAttributes(s.sim.inode, AttributeChange.NONE.withMode(0666)))
        .orThrow();
    writer.store(2);
    Attributes seen = s.sim.call(reader.mount, fs -> fs.getAttributes(s.sim.inode)).orThrow();

    assertThat(seen.ctime()).isLessThan(future);
    assertThat(s.read(reader)).isEqualTo(2);
  }

  @Test
  void aFillThatFindsNoRoomDiscardsObsoletePins() throws IOException {
    Scenario s = new Scenario(1, "", 1, 1).withLargeFile();
    s.caches.limit(FILE_DISK_BYTES);
    s.fill().orThrow();
    s.sim.call(s.sim.second, fs -> fs.truncate(s.sim.inode, 0)).orThrow();
    ScriptedClusterSim.File file = s.sim.open(s.sim.second);
    s.sim
        .call(
            file.mount,
            fs -> fs.write(file.handle, FILE_BYTES, MemorySegment.ofArray(new byte[] {1}), false))
        .orThrow();
    s.sim.await(file.fsync()).orThrow();

    assertThat(s.fill().orThrow().pinnedBytes()).isEqualTo(1);
    assertThat(s.caches.storedBytes()).isLessThanOrEqualTo(FILE_DISK_BYTES / OBJECTS);
  }

  @Test
  void aFillNeverShortensAPinAndUnpinningItsVolumeEndsIt() throws IOException {
    Scenario s = new Scenario(1, "", 1, 1);
    s.sim.open(s.sim.second).store(1);
    s.fill().orThrow();

    s.sim.await(s.fill(0, s.sim.cluster.events.instant().plusSeconds(30))).orThrow();
    s.sim.pass(31);
    assertThat(s.completeness().pinnedBytes()).isPositive();

    s.sim
        .call(
            s.sim.second,
            fs -> fs.readOnlyReplicas().unpinVolume(fs.volume(), s.caches.siteName(0)))
        .orThrow();
    assertThat(s.completeness().pinnedBytes()).isZero();
  }

  @Test
  void aPinEndsWhenItsOsdIsDecommissioned() throws IOException {
    Scenario s = new Scenario(1, "", 1, 1);
    s.sim.open(s.sim.second).store(1);
    assertThat(s.fill().orThrow().pinnedBytes()).isPositive();

    s.caches.decommissionStores();
    s.sim.pass(1_810);

    assertThat(s.caches.storedBytes()).isZero();
  }

  @Test
  void aFillWithAPinThatHasExpiredCachesTheFile() throws IOException {
    Scenario s = new Scenario(1, "", 1, 1);
    s.sim.open(s.sim.second).store(1);

    long totalBytes = s.sim.await(s.fill(0, Instant.EPOCH)).orThrow().totalBytes();
    s.sim.pass(6);

    assertThat(s.completeness()).isEqualTo(new ReplicaCompleteness(totalBytes, totalBytes, 0));
  }

  @Test
  void thePinsOfAGrownFileLastAsLongAsTheirData() throws IOException {
    Scenario s =
        new Scenario(
                new ScriptedClusterSim(
                    2,
                    true,
                    ClusterSimSafetyRules.ALL,
                    ClusterSimSettings.DEFAULT.withShortSpans()),
                1,
                1)
            .withMigrations()
            .withLargeFile();
    assertThat(s.sim.cluster.mrc.describe(s.sim.inode).xlocs().orElseThrow().isSpread()).isTrue();
    s.fill().orThrow();

    s.sim.call(s.sim.second, fs -> fs.truncate(s.sim.inode, FILE_BYTES / 2)).orThrow();
    s.sim.pass(1_810);

    assertThat(s.caches.storedBytes()).isEqualTo(FILE_DISK_BYTES / 2);
  }
}
