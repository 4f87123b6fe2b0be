package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Many files are deleted at once, without entities. */
final class BulkFileDeleterTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));
  private static final List<FileId> FILES =
      LongStream.range(2, 22).mapToObj(inode -> new FileId(VOLUME, inode)).toList();
  private static final FileId FIRST = FILES.getFirst();
  private static final List<FileId> OTHERS = FILES.subList(1, FILES.size());

  private final SimObjectStore store = SimObjectStore.stepwise(1, 0, 0, 1 << 20);

  BulkFileDeleterTest() throws IOException {}

  @BeforeEach
  void writeAll() throws ObjectStoreException {
    store.hold(false); // an open waits until a new inode number is recorded
    store.open(FILES.getLast()).release();
    store.hold(true);
    for (FileId file : FILES) {
      write(file, 1);
    }
  }

  private void write(FileId file, int objects) throws ObjectStoreException {
    FileDataHandle f = store.open(file);
    for (int object = 0; object < objects; object++) {
      f.write(object, 0, MemorySegment.ofArray(new byte[] {1, 2, 3}));
    }
    done(f.sync(Durability.SYNC));
    f.committed();
    f.release();
  }

  private void settle() {
    while (store.runSync() || store.commit() || store.runBackground()) {}
  }

  private <T> T done(CompletionStage<T> stage) {
    settle();
    CompletableFuture<T> future = stage.toCompletableFuture();
    assertThat(future).isCompleted();
    return future.join();
  }

  private boolean isDeleted(FileId file) throws ObjectStoreException {
    FileDataHandle f = store.open(file);
    f.release();
    return f.isDeleted();
  }

  @Test
  void deletesAllFilesInOneCommitAndFreesTheirBlocks() throws IOException, ObjectStoreException {
    int before = store.commits();

    assertThat(done(store.delete(FILES))).isEqualTo(FILES);

    assertThat(store.commits() - before).isEqualTo(1);
    assertThat(store.allocatedBlocks()).isZero();
    store.losePower();
    store.hold(false);
    assertThat(store.objectsInIndex()).isZero();
    for (FileId file : FILES) {
      assertThat(isDeleted(file)).isTrue();
    }
    assertThat(done(store.delete(FILES))).as("asked again").isEqualTo(FILES);
  }

  /** The file fills most of the first segment and all of the second, and is purged in 61 steps. */
  @ParameterizedTest
  @CsvSource({"8, 3", "1, 64"})
  void aLargeFileIsFreedByWholeSegmentsWhileTheDiskHasAmpleSpace(long freeGib, int maxPunches)
      throws ObjectStoreException {
    store.setFreeBytes(freeGib << 30);
    store.hold(false); // the periodic check, which notices the free space, waits for a commit
    var unused = store.filesWithPendingWork();
    settle();
    store.hold(true);
    write(FIRST, 120);
    settle();
    int before = store.punches();

    FileDataHandle large = store.open(FIRST);
    done(large.delete());
    large.committed();
    done(store.delete(OTHERS.subList(0, 1))); // another deletion ends in between
    while (large.needsPurge()) {
      done(large.purge());
      large.committed();
    }
    settle();

    assertThat(store.punches() - before).isBetween(maxPunches / 2, maxPunches);
    assertThat(store.allocatedBlocks()).isEqualTo(OTHERS.size() - 1);
  }

  @Test
  void skipsAnOpenFile() throws ObjectStoreException {
    FileDataHandle open = store.open(FIRST);

    assertThat(done(store.delete(FILES))).isEqualTo(OTHERS);

    open.release();
    assertThat(isDeleted(FIRST)).isFalse();
  }

  @Test
  void skipsAMigratingFile() throws ObjectStoreException {
    FileDataHandle moving = store.open(FIRST);
    done(
        moving.commitMigrationState(
            new MigrationState.Outgoing(1, new OsdId(new UUID(2, 2)), List.of())));
    moving.committed();
    moving.release();

    assertThat(done(store.delete(FILES))).isEqualTo(OTHERS);

    assertThat(store.filesWithPendingWork()).containsExactly(FIRST);
    assertThat(isDeleted(FIRST)).isFalse();
  }

  @Test
  void refusesOpensDuringTheDeletion() throws ObjectStoreException {
    CompletionStage<List<FileId>> deleted = store.delete(FILES);

    assertThatThrownBy(() -> store.open(FIRST))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));

    done(deleted);
    assertThat(isDeleted(FIRST)).isTrue();
  }

  @Test
  void leavesThePurgeOfALargeFileToItsEntity() throws ObjectStoreException {
    write(FIRST, 10);

    assertThat(done(store.delete(FILES))).isEqualTo(OTHERS);

    assertThat(isDeleted(FIRST)).isTrue();
    assertThat(store.filesWithPendingWork()).containsExactly(FIRST);
  }

  @Test
  void failedCommitDeletesNothingAndBlocksNothing() throws IOException, ObjectStoreException {
    CompletionStage<List<FileId>> deleted = store.delete(FILES);

    store.failHeld(StoreException.Kind.OVERLOADED);

    assertThat(done(deleted)).isEmpty();
    assertThat(done(store.delete(OTHERS))).isEqualTo(OTHERS);
    assertThat(store.allocatedBlocks()).isOne();
    store.refuse(Optional.of(StoreException.Kind.OVERLOADED));
    assertThat(done(store.delete(List.of(FIRST)))).isEmpty();
    store.refuse(Optional.empty());
    assertThat(isDeleted(FIRST)).isFalse();
    assertThat(store.stop()).as("no write is taken for lost").isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void powerLossLeavesEachFileIntactOrDeleted(int commits)
      throws IOException, ObjectStoreException {
    var unused = store.delete(FILES);
    for (int i = 0; i < commits; i++) {
      store.commit();
      while (store.runSync() || store.runBackground()) {}
    }

    store.losePower();

    store.hold(false);
    while (store.runBackground()) {}
    long left = 0;
    for (FileId file : FILES) {
      left += isDeleted(file) ? 0 : 1;
    }
    assertThat(store.objectsInIndex()).isEqualTo(left);
    assertThat(store.leaksNothing()).isTrue();
  }
}
