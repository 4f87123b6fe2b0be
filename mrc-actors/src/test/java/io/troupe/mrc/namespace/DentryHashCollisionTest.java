package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.DirectoryCookies;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.lifecycle.BeforeTry;

/**
 * Tests names with the same hash in one directory. Real collisions are too rare, so unrelated
 * entries are planted in the bucket.
 */
class DentryHashCollisionTest {
  private static final PartitionId PARTITION =
      new PartitionId(new VolumeId(new UUID(1, 2)), 0xffff);
  private static final long DIRECTORY = -1L << PartitionId.INODE_BITS;
  private static final Name NAME = Name.of("name");
  private static final long FIRST = DirectoryCookies.first(NAME);

  private UncommittedRecordOverlay overlay =
      new UncommittedRecordOverlay(new InMemoryMetadataRecords());
  private PartitionMetadataWriter tables = new PartitionMetadataWriter(PARTITION, overlay);

  @BeforeTry
  void emptyDirectory() {
    overlay = new UncommittedRecordOverlay(new InMemoryMetadataRecords());
    tables = new PartitionMetadataWriter(PARTITION, overlay);
  }

  private void plantCollision(int ordinal) {
    Dentry d = new Dentry(FIRST + ordinal, 1000 + ordinal, Name.of("stranger" + ordinal));
    overlay.put(MetadataTableId.DENTRY, tables.keys.dentry(DIRECTORY, d.cookie()), d.encode());
  }

  @Property
  void aNameIsFoundAmongOthersAndLeavesNoGap(
      @ForAll @IntRange(max = 20) int before, @ForAll @IntRange(max = 20) int behind) {
    for (int i = 0; i < before; i++) {
      plantCollision(i);
    }

    assertThat(tables.dentry(DIRECTORY, NAME)).isEmpty();
    assertThat(tables.addEntry(DIRECTORY, NAME, 7)).isTrue();
    for (int i = 1; i <= behind; i++) {
      plantCollision(before + i);
    }
    Dentry entry = tables.dentry(DIRECTORY, NAME).orElseThrow();
    assertThat(entry).isEqualTo(new Dentry(FIRST + before, 7, NAME));

    tables.retargetEntry(DIRECTORY, entry, 8);
    assertThat(tables.dentry(DIRECTORY, NAME)).hasValue(new Dentry(FIRST + before, 8, NAME));

    tables.remove(DIRECTORY, entry);
    assertThat(tables.dentry(DIRECTORY, NAME)).isEmpty();
    List<Dentry> left = tables.list(DIRECTORY, 0, 100);
    assertThat(left).hasSize(before + behind);
    List<Long> inodes = new ArrayList<>();
    for (int i = 0; i < left.size(); i++) {
      assertThat(left.get(i).cookie()).isEqualTo(FIRST + i);
      inodes.add(left.get(i).inode());
    }
    assertThat(inodes).doesNotHaveDuplicates().doesNotContain(7L, 8L);
    assertThat(tables.bucketSize(DIRECTORY, FIRST)).isEqualTo(before + behind);
  }

  @Example
  void preparedEntryKeepsItsSlot() {
    for (int i = 0; i < DirectoryCookies.MAX_ORDINAL; i++) {
      plantCollision(i);
    }
    TransactionParticipantOperation prepared =
        new TransactionParticipantOperation.Entry(DIRECTORY, NAME, 0, 7, 0);
    tables.lock(prepared, new TransactionId(1, 2, 3));

    // Any other name with this hash would need the same slot.
    assertThat(tables.addEntry(DIRECTORY, NAME, 8)).isFalse();

    tables.unlock(prepared);
    assertThat(tables.addEntry(DIRECTORY, NAME, 7)).isTrue();
  }

  @Example
  void fullBucketRefusesEntries() {
    for (int i = 0; i < DirectoryCookies.MAX_ORDINAL; i++) {
      plantCollision(i);
    }
    assertThat(tables.addEntry(DIRECTORY, NAME, 7)).isTrue();
    assertThat(tables.dentry(DIRECTORY, NAME).orElseThrow().cookie())
        .isEqualTo(FIRST + DirectoryCookies.MAX_ORDINAL);

    tables.remove(DIRECTORY, tables.dentry(DIRECTORY, NAME).orElseThrow());
    plantCollision(DirectoryCookies.MAX_ORDINAL);
    long bytes = overlay.bytes();

    assertThat(tables.addEntry(DIRECTORY, NAME, 7)).isFalse();
    assertThat(tables.dentry(DIRECTORY, NAME)).isEmpty();
    assertThat(overlay.bytes()).isEqualTo(bytes);
  }
}
