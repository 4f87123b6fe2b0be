package io.troupe.gateway.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.assertj.core.groups.Tuple;
import org.junit.jupiter.api.Test;

final class SnapshotFileHandlesTest {
  /** Its slot sets the sign bit of inode numbers. */
  private static final int OLD = 1_000;

  private static final int SAME_SLOT = OLD + SnapshotInfo.SLOTS;
  private static final Attributes FILE =
      FakeSnapshotCluster.file((63L << PartitionId.INODE_BITS) + 9, 10);
  private static final long SHOWN = SnapshotInodeNumbers.inSnapshot(OLD, FILE.inode());

  private final FakeSnapshotCluster cluster = new FakeSnapshotCluster();
  private final SnapshotCatalog catalog = new SnapshotCatalog(cluster.rpc);
  private final SnapshotFileHandles handles = new SnapshotFileHandles(catalog, cluster.data);

  private long inheritHandle() {
    long handle =
        new SnapshotFileHandles(new SnapshotCatalog(cluster.rpc), cluster.data).open(OLD, FILE);
    handles.inherit(handle, SHOWN);
    return handle;
  }

  private Result<Integer> read(long handle) {
    return cluster.await(handles.read(handle, 0, MemorySegment.ofArray(new byte[4])));
  }

  @Test
  void inodeNumbersMayBeNegative() {
    assertThat(SHOWN).isNegative().matches(SnapshotInodeNumbers::isInSnapshot);
    assertThat(SnapshotInodeNumbers.inVolume(SHOWN)).isEqualTo(FILE.inode());
    assertThat(SnapshotInodeNumbers.isLive(FILE.inode())).isTrue();
  }

  @Test
  void anInheritedHandleReadsItsSnapshot() {
    cluster.existing = List.of(OLD);
    long inherited = inheritHandle();

    assertThat(read(inherited)).isEqualTo(Result.ok(4));
    assertThat(cluster.reads)
        .extracting(ObjectRequest::snapshot, r -> r.file().inode())
        .containsExactly(Tuple.tuple(OLD, FILE.inode()));
    assertThat(handles.open(OLD, FILE)).isNotEqualTo(inherited);
  }

  @Test
  void aHandleNeverReadsTheNextSnapshotInItsSlot() {
    cluster.existing = List.of(SAME_SLOT);
    catalog.bind(SAME_SLOT);

    assertThat(read(inheritHandle())).isEqualTo(Result.failed(Errno.ESTALE));
    assertThat(catalog.boundNumber(SHOWN)).isEqualTo(SAME_SLOT);
  }

  @Test
  void aSlotKeepsItsSnapshotUntilTheNextOneIsEntered() {
    cluster.existing = List.of(OLD);
    assertThat(cluster.await(catalog.numberOf(SHOWN))).isEqualTo(Result.ok(OLD));

    cluster.existing = List.of(SAME_SLOT);
    cluster.await(catalog.refresh()).orThrow();

    assertThat(cluster.await(catalog.numberOf(SHOWN))).isEqualTo(Result.ok(OLD));
  }
}
