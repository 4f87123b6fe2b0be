package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** Splits and moves the parts of files on the cluster simulators. */
final class PartSplitSimTest {
  private static final ClusterSimSettings SETTINGS = ClusterSimSettings.DEFAULT.withShortSpans();

  /** For the scripted runs. Smaller objects may stay in the index, where they are never coded. */
  private static final int OBJECT = 32 << 10;

  private static final int OBJECTS = 20;
  private static final int SEEDS = 40;

  @Test
  void splitsCombineWithGrowthTruncatesSnapshotsCodesAndFullDisks() {
    AtomicInteger splitCodedAndFull = new AtomicInteger();
    long runs =
        SeededSimulationRunner.each(
            SEEDS,
            seed -> {
              List<SimOsd> osds = new ArrayList<>();
              SnapshotSim sim =
                  new SnapshotSim(
                      seed,
                      ClusterSimSafetyRules.ALL,
                      SnapshotSimFocus.FULL_DISKS,
                      SETTINGS,
                      cluster -> {
                        osds.addAll(cluster.osds);
                        osds.forEach(osd -> osd.useCode(new ErasureCode(2, 1)));
                      });
              sim.run();
              if (sim.startedSplits() > 0
                  && osds.stream().anyMatch(SimOsd::hasCoded)
                  && osds.stream().anyMatch(SimOsd::wasWrittenWhileFull)) {
                splitCodedAndFull.incrementAndGet();
              }
            });

    if (runs >= SEEDS) {
      assertThat(splitCodedAndFull).hasPositiveValue();
    }
  }

  @Test
  void mountsThatShareAFileStayCoherentWhileItIsSplit() {
    SeededSimulationRunner.each(
        SEEDS,
        seed -> {
          ClusterSim cluster =
              new ClusterSim(
                  seed,
                  ClusterSimSafetyRules.ALL,
                  SETTINGS,
                  events -> SimScenarioFocus.of(seed).narrow(ClusterSimScenario.draw(events)));
          for (int i = 0; i < 20; i++) {
            cluster.events.after(
                Duration.ofMillis(cluster.events.random.nextInt(3_000)),
                () -> {
                  var unused =
                      split(
                          cluster,
                          cluster.events.oneOf(cluster.sharedFiles),
                          cluster.events.oneOf(cluster.stores()));
                });
          }
          cluster.run();
        });
  }

  private static CompletableFuture<Result<ReplicasStatus>> split(
      ClusterSim cluster, long inode, OsdId store) {
    CompletableFuture<Result<ReplicasStatus>> reply = new CompletableFuture<>();
    cluster.mrc.askFile(
        new FileId(SimMrc.PARTITION.volume(), inode),
        new FileCommand.Rebalance(store, Optional.empty(), 1, SimActorRefs.to(reply::complete)));
    return reply;
  }

  @Test
  void olderClientsDelayASplitAndAreRefusedFromItsStart() throws IOException {
    OldFile old = new OldFile(2, false);

    assertThat(old.startSplit().toString()).contains("before release 0.4");
    old.upgradeClients();
    old.startSplit().orThrow();

    assertThat(old.layout().osds()).containsExactly(old.source);
    assertThat(old.openAsOlderClient().toString()).contains("upgrade");
  }

  @Test
  void aClientWithTheOldLayoutReachesAllRanges() throws IOException {
    OldFile old = new OldFile(2, false);
    old.upgradeClients();
    old.write(0, 2);

    old.splitAndWait();

    assertThat(old.layout().osds())
        .hasSize(2)
        .allMatch(part -> old.layout().bytesOn(part, 0, OBJECTS * OBJECT) == OBJECTS * OBJECT / 2);
    assertThat(old.<Long>call(fs -> fs.seek(old.file.handle, 0, true))).isEqualTo(OBJECTS * OBJECT);
    assertThat(old.read(old.file.handle, 0)).containsOnly(2);
    old.sim.await(old.file.fsync()).orThrow();
    old.write(0, 3);
    assertThat(old.read(old.file.handle, 0)).containsOnly(3);
  }

  @Test
  void dataThatOnlyASnapshotHasIsSplit() throws IOException {
    OldFile old = new OldFile(2, false);
    long size = 16L * OBJECTS * OBJECT;
    old.write(size - 2 * OBJECTS * OBJECT, 2);
    old.write(size - OBJECTS * OBJECT, 2);
    old.upgradeClients();
    long snapshot = old.openInNewSnapshot();
    old.call(fs -> fs.truncate(old.sim.inode, 0));
    assertThat(old.layout().placedBytes()).isGreaterThan(size + OBJECT);

    old.splitAndWait();

    assertThat(old.read(snapshot, 0)).containsOnly(1);
    assertThat(old.read(snapshot, size - OBJECTS * OBJECT)).containsOnly(2);
    assertThat(old.layout().osds())
        .allMatch(part -> old.layout().bytesOn(part, 0, size) == size / 2);
  }

  @Test
  void aSplitOfAGrownTruncatedAndCodedFileSucceedsOnceItsTargetHasRoom() throws IOException {
    OldFile old = new OldFile(2, true);

    old.upgradeClients();
    long end = old.layout().placedBytes();
    old.write(end, 2);
    long snapshot = old.openInNewSnapshot();
    old.call(fs -> fs.truncate(old.sim.inode, 0));
    old.write(0, 3);
    old.sim.await(old.file.fsync()).orThrow();
    old.sim.pass(30);
    assertThat(old.layout().osds()).hasSizeGreaterThan(1);
    assertThat(old.sim.cluster.runningOsd(old.source).orElseThrow().hasCoded()).isTrue();
    SimOsd target = old.sim.cluster.runningOsd(old.layout().osds().getLast().store()).orElseThrow();

    target.fill();
    old.startSplit().orThrow();
    old.sim.pass(70);
    assertThat(old.layout().osds()).contains(old.source);
    target.heal();
    old.startSplit().orThrow();
    old.sim.pass(30);

    assertThat(old.layout().osds()).doesNotContain(old.source);
    assertThat(old.read(snapshot, 0)).containsOnly(1);
    assertThat(old.read(snapshot, end)).containsOnly(2);
    assertThat(old.read(old.file.handle, 0)).containsOnly(3);
  }

  /**
   * Unlike the snapshot workload, each run combines all features in one file, and compares every
   * byte.
   */
  @Test
  void aGrownAndCodedFileKeepsAllVersionsIfItChangesDuringSplitsToFullDisks() {
    SeededSimulationRunner.each(
        8,
        seed -> {
          OldFile old = new OldFile(seed, true);

          old.upgradeClients();
          ChangingFile file = new ChangingFile(old);
          file.write((int) old.layout().placedBytes(), 6 * OBJECT);
          assertThat(old.layout().osds()).hasSizeGreaterThan(1);

          for (int round = 0; round < 2; round++) {
            // Without holes, so that the range of the full target has data.
            file.write(0, Math.max(file.content.length, OBJECTS * OBJECT));
            file.snapshot();
            old.sim.pass(30);
            OsdId part = old.layout().osds().getFirst();
            assertThat(old.osd(part).hasCoded()).isTrue();
            SimOsd target =
                old.sim.cluster.events.oneOf(
                    old.sim.cluster.osds.stream().filter(osd -> osd != old.osd(part)).toList());
            target.fill();
            old.startSplit().orThrow();
            old.sim.pass(70);
            assertThat(old.layout().osds()).contains(part);
            target.heal();
            old.sim.pass(10);
            int parts = old.layout().osds().size();

            old.startSplit().orThrow();
            file.change();
            old.sim.pass(30);

            assertThat(old.layout().osds()).doesNotContain(part).hasSizeGreaterThan(parts);
            file.verify();
            file.change();
            file.verify();
          }
        });
  }

  /** Changes a file at random, and knows what it and its snapshots must contain. */
  private static final class ChangingFile {
    private final OldFile old;
    private final RandomGenerator random;
    private final Map<Long, byte[]> snapshots = new LinkedHashMap<>();
    private byte[] content;

    ChangingFile(OldFile old) {
      this.old = old;
      this.random = old.sim.cluster.events.random;
      this.content = old.read(old.file.handle, 0);
    }

    void change() {
      List<Runnable> steps =
          Arrays.asList(
              this::snapshot,
              () -> truncate(random.nextInt(content.length)),
              () -> write(random.nextInt(OBJECTS * OBJECT), 1 + random.nextInt(8 * OBJECT)),
              () -> write((int) old.layout().placedBytes(), OBJECT));
      Collections.shuffle(steps, random);
      steps.forEach(Runnable::run);
    }

    void write(int offset, int length) {
      byte[] data = new byte[length];
      random.nextBytes(data);
      old.call(fs -> fs.write(old.file.handle, offset, MemorySegment.ofArray(data), false));
      content = Arrays.copyOf(content, Math.max(content.length, offset + length));
      System.arraycopy(data, 0, content, offset, length);
    }

    void truncate(int size) {
      old.call(fs -> fs.truncate(old.sim.inode, size));
      content = Arrays.copyOf(content, size);
    }

    void snapshot() {
      snapshots.put(old.openInNewSnapshot(), content);
    }

    void verify() {
      old.sim.await(old.file.fsync()).orThrow();
      snapshots.forEach(this::verify);
      verify(old.file.handle, content);
    }

    private void verify(long handle, byte[] expected) {
      for (int at = 0; at < expected.length; at += OBJECTS * OBJECT) {
        assertThat(
                Arrays.mismatch(
                    old.read(handle, at), Arrays.copyOfRange(expected, at, at + OBJECTS * OBJECT)))
            .as("the first difference after offset %d of handle %d", at, handle)
            .isEqualTo(-1);
      }
    }
  }

  /** A file that lies on one OSD, because an older client has had it open while it grew. */
  private static final class OldFile {
    final ActorRef<SessionEvent> older = SimActorRefs.to(_ -> {});
    final ScriptedClusterSim sim;
    final ScriptedClusterSim.File file;
    final OsdId source;

    private int snapshots;

    OldFile(long seed, boolean isCoded) throws IOException {
      sim =
          new ScriptedClusterSim(
              seed, true, ClusterSimSafetyRules.ALL, SETTINGS.withObjectBytes(OBJECT));
      if (isCoded) { // first, because it replaces the store under the open files
        sim.cluster.osds.forEach(osd -> osd.useCode(new ErasureCode(2, 1)));
      }
      sim.cluster.osds.forEach(
          osd -> osd.enableSnapshots(sim.cluster, ClusterSimSafetyRules.ALL.ofSnapshots()));
      file = sim.open(sim.cluster.mounts.getLast());
      source = layout().osds().getFirst();
      sim.pass(5);
      openAsOlderClient().orThrow();
      write(0, 1);
      sim.await(file.fsync()).orThrow();
    }

    <T> T call(Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
      return sim.call(file.mount, call).orThrow();
    }

    SimOsd osd(OsdId part) {
      return sim.cluster.runningOsd(part.store()).orElseThrow();
    }

    long openInNewSnapshot() {
      String name = "s" + ++snapshots;
      call(fs -> fs.link(sim.inode, FileId.ROOT_INODE, Name.of(name)));
      call(fs -> fs.snapshots().create(name, SnapshotInfo.Origin.MANUAL));
      long all = lookup(FileId.ROOT_INODE, SnapshotInodeNumbers.DIRECTORY_NAME);
      long preserved = lookup(lookup(all, Name.of(name)), Name.of(name));
      return call(fs -> fs.open(preserved, false)).handle();
    }

    long lookup(long directory, Name name) {
      return call(fs -> fs.lookup(directory, name)).inode();
    }

    ReplicaLocationList layout() {
      return sim.cluster.mrc.describe(sim.inode).xlocs().orElseThrow();
    }

    void write(long offset, int value) {
      MemorySegment data = MemorySegment.ofArray(new byte[OBJECTS * OBJECT]).fill((byte) value);
      call(fs -> fs.write(file.handle, offset, data, false));
    }

    byte[] read(long handle, long offset) {
      byte[] data = new byte[OBJECTS * OBJECT];
      call(fs -> fs.read(handle, offset, MemorySegment.ofArray(data)));
      return data;
    }

    Result<AttributesAndLayout> openAsOlderClient() {
      CompletableFuture<Result<AttributesAndLayout>> reply = new CompletableFuture<>();
      sim.cluster.mrc.ask(
          new VolumeCommand.OpenFile(sim.inode, older, SimActorRefs.to(reply::complete), false));
      return sim.await(reply);
    }

    void upgradeClients() {
      sim.cluster.mrc.sessionDied(older);
      sim.pass(120);
    }

    Result<ReplicasStatus> startSplit() {
      return sim.await(split(sim.cluster, sim.inode, layout().osds().getFirst().store()));
    }

    void splitAndWait() {
      startSplit().orThrow();
      sim.pass(30);
      for (OsdId store : sim.cluster.stores()) {
        assertThat(
                sim.cluster.runningOsd(store).orElseThrow().contents().inodes().contains(sim.inode))
            .isEqualTo(!store.equals(source));
      }
    }
  }
}
