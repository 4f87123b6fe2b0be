package io.troupe.gateway.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.SnapshotInodeChange;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ClusterVolumeSnapshotsTest {
  private static final long IN_SECOND_PARTITION = (1L << PartitionId.INODE_BITS) + 1;
  private static final List<OsdId> OSDS = FakeSnapshotCluster.OSDS;

  private final FakeSnapshotCluster cluster = new FakeSnapshotCluster();
  private final SnapshotReader reader = cluster.snapshots.reader(FakeSnapshotCluster.info(2));

  @Test
  void repeatsEachCreateWithItsOwnToken() {
    cluster.await(cluster.snapshots.create("a", SnapshotInfo.Origin.MANUAL)).orThrow();
    cluster.await(cluster.snapshots.create("b", SnapshotInfo.Origin.MANUAL)).orThrow();

    assertThat(cluster.createTokens.subList(0, 3)).containsOnly(cluster.createTokens.getFirst());
    assertThat(cluster.createTokens.subList(3, 6)).doesNotContain(cluster.createTokens.getFirst());
  }

  @Test
  void asksForAnUpgradeOfAnOlderCluster() {
    cluster.protocol = ProtocolVersions.RELEASE_0_2;

    assertThatThrownBy(() -> cluster.await(cluster.snapshots.list()).orThrow())
        .hasMessageContaining("upgrade all nodes");
  }

  @Test
  void changesIncludeWritesThatOnlyTheStoresKnow() {
    cluster.changedAtMrc = List.of(3L, 5L, 8L, IN_SECOND_PARTITION);
    cluster.changedAtOsd.putAll(
        Map.of(OSDS.get(0), List.of(9L, 2L, 5L), OSDS.get(1), List.of(6L, 9L)));
    cluster.refusals.put(OSDS.get(2), Errno.ETIMEDOUT);

    assertThat(reader.inodes(1, 4))
        .toIterable()
        .extracting(SnapshotInodeChange::inode)
        .containsExactly(5L, 6L, 8L, 9L, IN_SECOND_PARTITION);
    assertThat(reader.scanInodes(1, 4, false))
        .toIterable()
        .filteredOn(SnapshotReader.ScannedInode::mayBeWritten)
        .extracting(scanned -> scanned.change().inode())
        .containsExactly(5L, 6L, 9L);
    assertThat(reader.inodes(0, 0))
        .toIterable()
        .extracting(SnapshotInodeChange::inode)
        .isEqualTo(cluster.changedAtMrc);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void changesIncludeAFileThatMigratesDuringTheScan(boolean isTargetNew) {
    OsdId target = OSDS.get(0);
    OsdId source = OSDS.get(2);
    cluster.changedAtOsd.put(source, List.of(7L));
    if (isTargetNew) {
      cluster.refusals.put(target, Errno.ETIMEDOUT);
    }
    cluster.beforeAnswer =
        osd -> {
          if (osd.equals(source)) {
            cluster.refusals.clear();
            cluster.changedAtOsd.remove(source);
            cluster.changedAtOsd.put(target, List.of(7L));
          }
        };

    assertThat(reader.inodes(1, 0))
        .toIterable()
        .extracting(SnapshotInodeChange::inode)
        .containsExactly(7L);
  }

  @Test
  void fetchesOmittedXattrs() {
    assertThat(reader.inode(9).orElseThrow().xattrs())
        .extracting(x -> Name.of(x.value()).toString())
        .containsExactly("user.a", "user.b");
  }

  @Test
  void listsEachObjectOfAllColumnsOnceAndWithinTheSize() {
    cluster.changedAtOsd.putAll(
        Map.of(OSDS.get(0), List.of(0L, 4L, 6L), OSDS.get(1), List.of(3L, 5L)));

    assertThat(reader.objects(cluster.inode(9), 0)).toIterable().containsExactly(0L, 3L, 4L);
  }

  @Test
  void addsUpExclusiveBytesOverPagesAndStores() {
    cluster.changedAtOsd.putAll(Map.of(OSDS.get(0), List.of(1L, 20L), OSDS.get(2), List.of(300L)));

    assertThat(cluster.await(cluster.snapshots.exclusiveBytes()).orThrow())
        .isEqualTo(Map.of(1, 321L, 2, 0L));
  }

  @Test
  void changesAreUnknownWhileAStoreWithDataIsOffline() {
    cluster.changedAtMrc = List.of(3L);
    cluster.refusals.put(OSDS.get(1), Errno.ETIMEDOUT);

    assertThatThrownBy(() -> reader.inodes(1, 0))
        .hasMessageContaining(
            "whether inode 3 has changed, because OSD " + OSDS.get(1) + " is offline");
    assertThatThrownBy(() -> reader.requireOnline(cluster.inode(3)))
        .hasMessageContaining("cannot read inode 3, because OSD " + OSDS.get(1) + " is offline");
  }

  @Test
  void theFilesOfAnOfflineStoreCanCountAsWritten() {
    cluster.changedAtMrc = List.of(3L, 5L);
    cluster.changedAtOsd.put(OSDS.get(0), List.of(4L, 5L));
    assertThat(reader.isOffline(cluster.inode(3))).isFalse();
    cluster.refusals.put(OSDS.get(1), Errno.ETIMEDOUT);

    assertThat(reader.isOffline(cluster.inode(3))).isTrue();
    assertThat(reader.scanInodes(1, 0, true))
        .toIterable()
        .filteredOn(SnapshotReader.ScannedInode::mayBeWritten)
        .extracting(scanned -> scanned.change().inode())
        .containsExactly(3L, 4L, 5L);
  }

  @Test
  void changedFilesComeInBoundedPages() {
    cluster.changedAtOsd.putAll(
        Map.of(OSDS.get(0), List.of(9L, 2L, 5L, 1L), OSDS.get(1), List.of(6L, 9L, 3L)));

    var first = new ObjectStoreScanner(cluster.rpc).changedFiles(1, 2, 2, 2);

    assertThat(cluster.await(first).orThrow().items()).containsExactly(2L, 3L);
    assertThat(new PrefetchingPageIterator<>(first))
        .toIterable()
        .containsExactly(2L, 3L, 5L, 6L, 9L);
  }

  @Test
  void aRemovalWaitsUntilThePartitionsRefuseTheSnapshot() {
    cluster.timer.after(Duration.ofMillis(100), () -> cluster.existing = List.of(2));

    cluster.await(cluster.snapshots.remove("s1")).orThrow();

    assertThat(cluster.existing).containsExactly(2);
  }

  @Test
  void aRemovalSucceedsEvenIfAPartitionLagsBehind() {
    assertThat(cluster.await(cluster.snapshots.remove("s1"))).isEqualTo(Result.ok(Done.DONE));
  }

  @Test
  void aScanCoversPartitionsThatTheViewLacks() {
    cluster.protocol = ProtocolVersions.NEWEST;
    cluster.readyPartitions = 3;
    cluster.changedAtMrc = List.of(3L, IN_SECOND_PARTITION, 2 * IN_SECOND_PARTITION);

    assertThat(reader.inodes(0, 0))
        .toIterable()
        .extracting(SnapshotInodeChange::inode)
        .isEqualTo(cluster.changedAtMrc);
  }
}
