package io.troupe.osd.store;

import static io.troupe.osd.store.FileDataHandleSteps.done;
import static io.troupe.osd.store.FileDataHandleSteps.fill;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.replica.StoreSnapshotRequest.Trimmed;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Preserved versions on a full disk, in large commits, after a loss of the index, and on their way
 * to another store.
 */
final class PreservedVersionsTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));
  private static final FileId ROOT = new FileId(VOLUME, FileId.ROOT_INODE);
  private static final FileId FILE = new FileId(VOLUME, 5);
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final int OBJECT = 1 << 20;
  private static final long PROPOSAL_BYTES = 1 << 20;
  private final SimObjectStore store = new SimObjectStore(4096);
  private FileDataHandle root = store.open(ROOT);
  private FileDataHandle file = store.open(FILE);
  private SnapshotSet set = SnapshotSet.NONE;

  PreservedVersionsTest() throws IOException, ObjectStoreException {
    store.limitCommits(PROPOSAL_BYTES / 4);
  }

  private void install(SnapshotSet next) {
    set = next;
    SnapshotRequests.install(root, () -> false, next);
  }

  private void takeSnapshot() {
    install(SnapshotRequests.plusOne(set));
  }

  /** Removes a snapshot, and trims the file while it is closed. */
  private void remove(int snapshot) throws ObjectStoreException {
    install(SnapshotRequests.without(set, snapshot));
    file.release();
    Optional<byte[]> next = Optional.empty();
    do {
      Optional<byte[]> position = next;
      Trimmed page =
          SnapshotRequests.<Trimmed>ask(
                  root, () -> false, r -> new StoreSnapshotRequest.Trim(snapshot, position, r))
              .orThrow();
      assertThat(page.busy()).isEmpty();
      next = page.next();
    } while (next.isPresent());
    file = store.open(FILE);
  }

  private List<Long> retain() throws ObjectStoreException {
    file.release();
    var retained = List.of(new StoreSnapshotRequest.RetainedFile(FILE.inode(), 1, set.last()));
    List<Long> done =
        SnapshotRequests.<List<Long>>ask(
                root, () -> false, r -> new StoreSnapshotRequest.Retain(retained, r))
            .orThrow();
    file = store.open(FILE);
    return done;
  }

  private void write(int object, int block, int blocks, int value) throws ObjectStoreException {
    fill(file, object, block * BLOCK, blocks * BLOCK, value);
    done(file, file.sync(Durability.SYNC));
  }

  /** Writes 60 blocks to each object, which all stay in the index. */
  private void stage(int objects) throws ObjectStoreException {
    stage(objects, 60);
  }

  private void stage(int objects, int blocks) throws ObjectStoreException {
    store.stage(4, 17, 512);
    file.allowStaging();
    for (int object = 0; object < objects; object++) {
      for (int block = 0; block < blocks; block += 15) {
        write(object, block, 15, 1);
      }
    }
    assertThat(store.allocatedBlocks()).isZero();
  }

  private void truncate() throws ObjectStoreException {
    truncate(0);
  }

  private void truncate(long sizeBytes) throws ObjectStoreException {
    int epoch = file.truncateEpoch() + 1;
    do {
      done(file, file.truncate(epoch, sizeBytes, OBJECT, 0));
    } while (file.mustRepeat());
    purge();
  }

  private void purge() throws ObjectStoreException {
    while (file.needsPurge()) {
      done(file, file.purge());
    }
  }

  private void fillDisk() {
    store.fill();
    store.records().setFull(true);
  }

  private void reopen() throws ObjectStoreException {
    root = store.open(ROOT);
    file = store.open(FILE);
    install(set);
  }

  private byte read(int snapshot, int object, int block) throws ObjectStoreException {
    return read(file, snapshot, object, block);
  }

  private static byte read(FileDataHandle from, int snapshot, int object, int block)
      throws ObjectStoreException {
    return from.versions()
        .locate(snapshot, object, block * BLOCK, BLOCK)
        .read(MemorySegment.ofArray(new byte[BLOCK]))
        .get(ValueLayout.JAVA_BYTE, BLOCK - 1);
  }

  private static void assertFails(
      Errno errno, org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(errno));
  }

  @Test
  void destagingPreservesNothing() throws ObjectStoreException {
    stage(1);
    takeSnapshot();

    file.destage();
    done(file, file.sync(Durability.SYNC));

    assertThat(store.allocatedBlocks()).isEqualTo(60);
    assertThat(store.versions()).isZero();
    assertThat(read(1, 0, 59)).isOne();
  }

  @Test
  void refusesAnUnknownOrRemovedSnapshot() throws ObjectStoreException {
    takeSnapshot();
    remove(1);

    assertFails(Errno.ESTALE, () -> read(1, 0, 0));
    assertFails(Errno.EBUSY, () -> read(2, 0, 0));
  }

  @Test
  void retainsAndRemovesOnAFullDisk() throws ObjectStoreException {
    write(0, 0, 20, 1);
    write(1, 0, 2, 2);
    takeSnapshot();
    fillDisk();

    assertThat(retain()).containsExactly(FILE.inode());
    assertThat(read(1, 0, 19)).isOne();
    assertThat(read(1, 1, 1)).isEqualTo((byte) 2);

    remove(1);
    assertThat(store.objectsInIndex()).isZero();
    assertThat(store.allocatedBlocks()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "5000, false", "5000, true"})
  void truncatesWhollyStagedObjectsOnAFullDisk(long sizeBytes, boolean isDirty)
      throws IOException, ObjectStoreException {
    stage(2, 255);
    takeSnapshot();
    write(1, 1, 1, 2);
    if (isDirty) {
      fill(file, 0, 0, BLOCK, 3);
    }
    fillDisk();

    truncate(sizeBytes);

    assertThat(store.records().largestBatchBytes()).isLessThan(PROPOSAL_BYTES / 2);
    assertThat(store.hasNoStrayInlineBlocks()).isTrue();
    assertThat(file.check(0).damaged()).isZero();
    store.losePower();
    reopen();
    for (int block = 0; block < 255; block++) {
      assertThat(read(1, 0, block)).isOne();
      assertThat(read(1, 1, block)).isOne();
    }
    remove(1);
    assertThat(store.versions()).isZero();
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void aTruncateThatNeedsRecordsPerBlockWaitsForTheUpgrade() throws ObjectStoreException {
    store.extendVersions(false);
    stage(1, 150);
    takeSnapshot();
    fillDisk();

    assertThatThrownBy(this::truncate).hasMessageContaining("disk is full");
    assertThat(store.versions()).isZero();

    store.extendVersions(true);
    truncate();
    assertThat(read(1, 0, 149)).isOne();
  }

  @Test
  void versionsKeepTheReleasedFormatUntilTheUpgrade() throws ObjectStoreException {
    store.extendVersions(false);
    stage(1);
    takeSnapshot();
    takeSnapshot();
    fillDisk();

    done(file, file.truncate(1, 0, OBJECT, 1));
    purge();

    List<PreservedVersion> versions = store.versionsOf(FILE);
    assertThat(versions).singleElement().matches(version -> !version.map().isStaged());
    store.extendVersions(true);
    assertThat(read(1, 0, 59)).isOne();
    remove(1);
    remove(2);
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void aBulkRetainThatNeedsSeveralCommitsIsNotReportedAsDone() throws ObjectStoreException {
    stage(1, 150);
    takeSnapshot();
    fillDisk();

    assertThat(retain()).isEmpty();
    assertThat(file.truncateEpoch()).isZero();
    truncate();
    assertThat(read(1, 0, 149)).isOne();

    done(file, file.delete());
    purge();
    assertThat(store.objectsInIndex()).isZero();
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void aRefusedRetainLeaksNoBlocks() throws ObjectStoreException {
    stage(1);
    takeSnapshot();
    store.refuse(Optional.of(StoreException.Kind.OVERLOADED));

    assertThat(retain()).isEmpty();

    assertThat(store.allocatedBlocks()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void truncatingAndTrimmingManyInlineObjectsFitsProposals(boolean isFull)
      throws ObjectStoreException {
    for (int object = 0; object < 300; object++) {
      write(object, 0, 4, 1);
    }
    takeSnapshot();
    if (isFull) {
      fillDisk();
    }

    truncate();
    assertThat(read(1, 0, 3)).isOne();
    assertThat(read(1, 299, 3)).isOne();
    remove(1);

    assertThat(store.records().largestBatchBytes()).isLessThan(PROPOSAL_BYTES / 2);
    assertThat(store.objectsInIndex()).isZero();
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void aSyncThatCannotMoveItsPreservedBlocksIsRefusedAndRetried() throws ObjectStoreException {
    stage(8);
    takeSnapshot();
    store.fill();
    for (int object = 0; object < 8; object++) {
      file.punch(object, 0, 60 * BLOCK);
    }

    assertThat(file.sync(Durability.SYNC).toCompletableFuture().exceptionNow())
        .matches(ObjectStoreException::isRefusal);
    file.notCommitted();
    store.heal();
    store.objectStore().space().changed();
    done(file, file.sync(Durability.SYNC));

    assertThat(read(1, 7, 59)).isOne();
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void trimmingPartsOfLargeInlineVersionsFitsProposals() throws ObjectStoreException {
    stage(8);
    takeSnapshot();
    for (int object = 0; object < 8; object++) {
      write(object, 0, 1, 2);
    }
    takeSnapshot();
    fillDisk();
    truncate();

    remove(2);

    assertThat(store.records().largestBatchBytes()).isLessThan(PROPOSAL_BYTES / 2);
    assertThat(store.preservedBlocks()).isEqualTo(8 * 60);
    assertThat(read(1, 7, 0)).isOne();
    assertThat(read(1, 7, 59)).isOne();
    remove(1);
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void anUnfinishedTruncateListsItsFileEvenIfItHasFoundOnlyHoles() throws ObjectStoreException {
    write(0, 0, 1, 1);
    for (int object = 1; object <= 256; object++) {
      file.punch(object, 0, BLOCK);
    }
    done(file, file.sync(Durability.SYNC));
    takeSnapshot();

    done(file, file.truncate(1, 0, OBJECT, 0));
    takeSnapshot();

    assertThat(file.needsPurge()).isTrue();
    assertThat(
            SnapshotRequests.<StoreSnapshotRequest.ChangedFiles>ask(
                    root,
                    () -> false,
                    r -> new StoreSnapshotRequest.ListChanged(1, 2, Optional.empty(), r))
                .orThrow()
                .inodes())
        .containsExactly(FILE.inode());
  }

  @Test
  void aCheckVerifiesEachVersionAndLiveObjectOnce() throws IOException, ObjectStoreException {
    for (int object = 0; object < 300; object++) {
      write(object, 0, 5, object == 0 || object == 299 ? 7 : 1);
    }
    takeSnapshot();
    truncate();
    write(280, 0, 5, 2);
    assertThat(store.corruptBlocksOf((byte) 7)).isEqualTo(10);

    List<ReplicaExtents> steps = new ArrayList<>();
    for (long next = 0; next != Long.MAX_VALUE; next = steps.getLast().nextObject()) {
      steps.add(file.check(next));
    }

    assertThat(steps).extracting(ReplicaExtents::damaged).containsExactly(1, 1);
    assertThat(steps.stream().mapToLong(ReplicaExtents::bytes).sum()).isEqualTo(301L * 5 * BLOCK);
  }

  @Test
  void aFileDeletedWhileOpenCountsForTheLastSnapshotThatHasIt() throws ObjectStoreException {
    write(0, 0, 25, 1);
    takeSnapshot();
    takeSnapshot(); // the file has no name any more
    write(0, 0, 20, 2);
    done(file, file.truncate(1, 0, OBJECT, 1));

    var measured =
        SnapshotRequests.<StoreSnapshotRequest.Measured>ask(
                root, () -> false, r -> new StoreSnapshotRequest.Measure(Optional.empty(), r))
            .orThrow();

    assertThat(measured.sizes())
        .containsExactly(
            new StoreSnapshotRequest.ExclusiveBytes(1, 25L * BLOCK),
            new StoreSnapshotRequest.ExclusiveBytes(2, 0));
    remove(1);
    remove(2);
    assertThat(store.versions()).isZero();
  }

  // ---- losses of the index

  @ParameterizedTest
  @ValueSource(strings = {"osd.object", VersionIndex.SNAPSHOTS})
  void aLossMakesOlderSnapshotsUnreadableAndKeepsTheirFilesFromMigrating(String index)
      throws IOException, ObjectStoreException {
    write(0, 0, 8, 1);
    takeSnapshot();
    int commit = store.commits();
    write(0, 0, 8, 2);
    write(0, 0, 8, 3);

    store.startWithout(index, commit, commit + 1);
    reopen();
    takeSnapshot();

    assertFails(Errno.EIO, () -> read(1, 0, 0));
    assertFails(Errno.EIO, () -> file.versions().extents(2, 1, 0));
    assertFails(Errno.EIO, () -> file.versions().list(Optional.empty()));
    assertThat(read(2, 0, 0)).isEqualTo((byte) 3);
    remove(1);
    file.versions().requireIntact();
  }

  @Test
  void aLostObjectDoesNotBecomeAHoleInASnapshotWhenItsFileIsRewritten()
      throws IOException, ObjectStoreException {
    write(0, 0, 8, 1);
    int commit = store.commits();
    write(1, 0, 8, 2);
    store.startWithout("osd.object", commit, commit + 1);
    reopen();
    takeSnapshot();

    truncate();
    write(1, 0, 8, 3);
    takeSnapshot();

    assertThat(read(1, 0, 0)).isOne();
    assertFails(Errno.EIO, () -> read(1, 1, 0));
    assertFails(Errno.EIO, () -> file.versions().extents(1, 0, 0));
    assertFails(Errno.EIO, () -> file.versions().requireIntact());
    assertThat(read(2, 0, 0)).isZero();
    assertThat(read(2, 1, 0)).isEqualTo((byte) 3);
    remove(1);
    assertThat(store.versions()).isZero();
  }

  // ---- transfers

  private MemorySegment encode(VersionTransfer transfer) throws ObjectStoreException {
    assertThat(transfer.sizeBytes()).isLessThanOrEqualTo(OBJECT);
    return transfer.read(MemorySegment.ofArray(new byte[transfer.sizeBytes()])).getFirst().bytes();
  }

  @Test
  void transfersReproduceDataHolesAndLostBlocks() throws IOException, ObjectStoreException {
    write(0, 0, 250, 1);
    write(0, 3, 1, 0);
    file.markLost(0, 7 * BLOCK, BLOCK);
    for (int object = 1; object < 100; object++) {
      write(object, 2, 3, object);
    }
    takeSnapshot();
    truncate();
    SimObjectStore other = new SimObjectStore(4096);
    other.limitCommits(PROPOSAL_BYTES / 4);
    FileDataHandle target = other.open(FILE);
    SnapshotRequests.install(target, () -> false, set);

    Map<VersionId, BitSet> wanted = file.versions().list(Optional.empty());
    while (!wanted.isEmpty()) {
      VersionTransfer transfer = file.versions().export(wanted);
      MemorySegment payload = encode(transfer);
      done(target, target.receiveVersions(payload));
      done(target, target.receiveVersions(payload));
      transfer
          .taken()
          .forEach((id, blocks) -> Objects.requireNonNull(wanted.get(id)).andNot(blocks));
      wanted.values().removeIf(BitSet::isEmpty);
    }

    assertThat(target.versions().list(Optional.empty()))
        .isEqualTo(file.versions().list(Optional.empty()));
    assertThat(target.versions().extents(1, 0, 0)).isEqualTo(file.versions().extents(1, 0, 0));
    assertThat(read(target, 1, 0, 249)).isOne();
    assertThat(read(target, 1, 0, 3)).isZero();
    assertThat(read(target, 1, 99, 4)).isEqualTo((byte) 99);
    assertFails(Errno.EIO, () -> read(target, 1, 0, 7));
    assertThat(other.leaksNothing()).isTrue();
    assertThat(other.records().largestBatchBytes()).isLessThan(PROPOSAL_BYTES / 2);
  }

  @Test
  void aTargetRefusesVersionsOfASnapshotThatItDoesNotKnow()
      throws IOException, ObjectStoreException {
    write(0, 0, 1, 1);
    takeSnapshot();
    FileDataHandle target = new SimObjectStore().open(FILE);
    SnapshotRequests.install(target, () -> false, set);
    takeSnapshot();
    write(0, 0, 1, 2);

    MemorySegment payload = encode(file.versions().export(file.versions().list(Optional.empty())));

    assertFails(Errno.EBUSY, () -> target.receiveVersions(payload));
  }

  @Test
  void theFirstSnapshotAfterALossIsReadable() throws IOException, ObjectStoreException {
    write(0, 0, 8, 1);
    int commit = store.commits();
    write(1, 0, 8, 2);
    store.startWithout("osd.object", commit, commit + 1);
    file = store.open(FILE);
    truncate();
    write(0, 0, 8, 3);
    SnapshotSet first = new SnapshotSet(1, 1, List.of(1));

    SnapshotRequests.<Done>ask(
            file, () -> false, r -> new StoreSnapshotRequest.Install(first, true, r))
        .orThrow();
    write(0, 0, 8, 4);

    assertThat(read(1, 0, 0)).isEqualTo((byte) 3);
  }

  @Test
  void aStoreListsAVolumeUntilNoSnapshotHasItsData() throws ObjectStoreException {
    ObjectStore objects = root.versions().ofStore().store();
    write(0, 0, 8, 1);
    write(1, 0, 8, 1);
    assertThat(StoredVolumes.in(objects)).containsExactly(VOLUME);

    takeSnapshot();
    assertThat(retain()).containsExactly(FILE.inode());
    assertThat(StoredVolumes.in(objects)).containsExactly(VOLUME);

    remove(1);
    assertThat(StoredVolumes.in(objects)).isEmpty();
  }

  @Test
  void theRecordOfARemovedVolumeIsDeletedAndStaysDeleted() throws ObjectStoreException {
    takeSnapshot();
    assertThat(storedSet()).isPresent();

    SnapshotRequests.<Done>ask(root, () -> false, StoreSnapshotRequest.Forget::new).orThrow();
    install(set);

    assertThat(storedSet()).isEmpty();
  }

  @Test
  void onlyTheRecordOfAnUnknownVolumeWithoutDataIsAbandoned() throws ObjectStoreException {
    ObjectStore objects = root.versions().ofStore().store();
    write(0, 0, 8, 1);
    takeSnapshot();
    assertThat(retain()).containsExactly(FILE.inode());
    assertThat(StoredVolumes.abandonedIn(objects, volume -> false)).isEmpty();

    remove(1);
    assertThat(StoredVolumes.abandonedIn(objects, VOLUME::equals)).isEmpty();
    assertThat(StoredVolumes.abandonedIn(objects, volume -> false)).containsExactly(VOLUME);

    SnapshotRequests.<Done>ask(root, () -> false, StoreSnapshotRequest.Forget::new).orThrow();
    assertThat(StoredVolumes.abandonedIn(objects, volume -> false)).isEmpty();
  }

  private Optional<byte[]> storedSet() throws ObjectStoreException {
    return root.versions()
        .ofStore()
        .store()
        .index()
        .readVersions(ROOT, v -> v.volumeRecord(VOLUME));
  }
}
