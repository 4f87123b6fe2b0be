package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.actors.volume.XattrMode;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.lifecycle.BeforeTry;

/** Tests the removal of a volume in steps, each with its own commit. */
class VolumeDestructionTest {
  private static final StripingPolicy STRIPING = new StripingPolicy(4096, 1);
  private static final ReplicaLocationList XLOCS =
      new ReplicaLocationList(
          1, List.of(new ReplicaLocation(STRIPING, List.of(new OsdId(new UUID(9, 9))))));

  private InMemoryMetadataRecords committed = new InMemoryMetadataRecords();

  @BeforeTry
  void emptyStore() {
    committed = new InMemoryMetadataRecords();
  }

  private static PartitionId partition(long volume) {
    return new PartitionId(new VolumeId(new UUID(volume, 0)), 0);
  }

  private static NamespaceWriter change(PartitionId partition, UncommittedRecordOverlay overlay) {
    return new NamespaceWriter(partition, overlay, FileTime.EPOCH, inode -> Result.ok(XLOCS));
  }

  private void fill(PartitionId partition, int files) {
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(committed);
    NamespaceWriter change = change(partition, overlay);
    change.lifecycle().initialize(new VolumePolicy(STRIPING, 0755, 0, 0)).orThrow();
    for (int i = 0; i < files; i++) {
      Name name = Name.of("file" + i);
      long inode =
          change
              .creates()
              .createFile(FileId.ROOT_INODE, name, 0644, Caller.ROOT, true)
              .orThrow()
              .file()
              .attributes()
              .inode();
      change.xattrs().setXattr(inode, Name.of("user.a"), new byte[3], XattrMode.SET).orThrow();
      if (i % 3 == 0) {
        change.unlinks().unlink(FileId.ROOT_INODE, name).orThrow();
      }
    }
    committed.commit(overlay);
  }

  /** A scan from an earlier key would pass the tombstones of all previous steps. */
  @Example
  void noStepScansTheKeysThatEarlierStepsHaveDeleted() {
    fill(partition(1), 40);
    Map<MetadataTableId, byte[]> lastDeleted = new EnumMap<>(MetadataTableId.class);
    MetadataKeyValueReader checked =
        new MetadataKeyValueReader() {
          @Override
          public Optional<byte[]> get(MetadataTableId table, byte[] key) {
            return committed.get(table, key);
          }

          @Override
          public void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
            assertThat(Arrays.compareUnsigned(from, lastDeleted.getOrDefault(table, new byte[0])))
                .as(table.name())
                .isPositive();
            committed.scan(table, from, to, visitor);
          }
        };

    Optional<PurgePosition> next = Optional.of(PurgePosition.START);
    while (next.isPresent()) {
      UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(checked);
      next = change(partition(1), overlay).lifecycle().destroyStep(next.get(), 7);
      overlay.forEach(
          (table, key, value) -> {
            if (value.isEmpty()) {
              lastDeleted.put(table, key);
            }
          });
      committed.commit(overlay);
    }

    assertThat(committed.table(MetadataTableId.INODE)).isEmpty();
  }

  @Property(tries = 100)
  void leavesOnlyGarbageAndSparesOtherVolumes(
      @ForAll @IntRange(max = 40) int files, @ForAll @IntRange(min = 1, max = 30) int perStep) {
    fill(partition(1), 2);
    fill(partition(2), files);
    fill(partition(3), 2);

    Optional<PurgePosition> next = Optional.of(PurgePosition.START);
    int steps = 0;
    while (next.isPresent()) {
      UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(committed);
      next = change(partition(2), overlay).lifecycle().destroyStep(next.get(), perStep);
      committed.commit(overlay);
      assertThat(new PartitionMetadataReader(partition(2), committed).isLive()).isFalse();
      assertThat(
              change(partition(2), new UncommittedRecordOverlay(committed))
                  .lifecycle()
                  .initialize(new VolumePolicy(STRIPING, 0755, 0, 0)))
          .as("a volume on its way out is not made again")
          .isInstanceOfSatisfying(
              Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EBUSY));
      assertThat(++steps).isLessThanOrEqualTo(2 + (4 * files + 2) / perStep);
    }
    NamespaceReader left = new NamespaceReader(partition(2), committed);
    assertThat(left.garbage(0, 1000)).hasSize(files).allMatch(g -> g.xlocs().equals(XLOCS));

    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(committed);
    NamespaceWriter change = change(partition(2), overlay);
    left.garbage(0, 1000).forEach(g -> change.removeGarbage(g.inode()));
    change.removeHead();
    committed.commit(overlay);

    assertThat(committed.table(MetadataTableId.HEAD)).hasSize(2);
    assertThat(committed.table(MetadataTableId.INODE)).hasSize(2 * 3);
    assertThat(committed.table(MetadataTableId.DENTRY)).hasSize(2 * 1);
    assertThat(committed.table(MetadataTableId.XATTR)).hasSize(2 * 2);
    assertThat(committed.table(MetadataTableId.ORPHAN)).hasSize(2 * 1);
    assertThat(committed.table(MetadataTableId.GARBAGE)).isEmpty();
    assertThat(
            change(partition(2), new UncommittedRecordOverlay(committed))
                .lifecycle()
                .destroyStep(PurgePosition.START, perStep))
        .isEmpty();
  }
}
