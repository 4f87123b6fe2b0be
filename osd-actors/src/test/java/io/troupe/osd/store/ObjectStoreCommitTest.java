package io.troupe.osd.store;

import static io.troupe.osd.store.FileDataHandleSteps.described;
import static io.troupe.osd.store.FileDataHandleSteps.done;
import static io.troupe.osd.store.FileDataHandleSteps.fill;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class ObjectStoreCommitTest {
  private static final int OBJECT = 8192;
  private static final int OBJECTS = 100;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 8)), 42);
  private static final FileId OTHER = new FileId(new VolumeId(new UUID(7, 8)), 43);
  private static final ReplicaLocation LOCATION =
      new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(SimObjectStore.OSD));

  private final SimObjectStore store = new SimObjectStore();
  private final MemorySegment scratch = MemorySegment.ofArray(new byte[OBJECT + 4096]);

  ObjectStoreCommitTest() throws IOException {}

  private byte[] read(FileDataHandle f, int object, int at, int length)
      throws ObjectStoreException {
    return f.content().locate(object, at, length).read(scratch).toArray(ValueLayout.JAVA_BYTE);
  }

  private FileDataHandle filled() throws ObjectStoreException {
    FileDataHandle f = store.open(FILE);
    for (int o = 0; o < OBJECTS; o++) {
      fill(f, o, 0, OBJECT, o);
    }
    return f;
  }

  @Test
  void objectsBeyondTheCacheSizeStayAccessibleDuringTheirSync() throws Exception {
    FileDataHandle f = filled();
    store.hold(true);
    CompletionStage<Void> sync = f.sync(Durability.SYNC);

    for (int o = 0; o < OBJECTS; o++) {
      assertThat(read(f, o, 4096, 2)).containsExactly(o, o);
    }
    for (int o = 0; o < OBJECTS; o++) {
      fill(f, o, 4097, 1, 200);
    }
    assertThat(described(f).objects()).isEqualTo(OBJECTS);
    store.hold(false);
    done(f, sync);
    done(f, f.sync(Durability.SYNC));

    store.losePower();
    FileDataHandle again = store.open(FILE);
    for (int o = 0; o < OBJECTS; o++) {
      assertThat(read(again, o, 4095, 4)).containsExactly(o, o, 200, o);
    }
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void openHandsOffItsInlineCommitBeforeWaitingForIt() throws Exception {
    FileDataHandle f = filled();
    store.hold(true);
    CompletionStage<Void> sync = f.sync(Durability.SYNC);
    Runnable commit = () -> store.hold(false);
    CompletableFuture<FileDataHandle> opened = new CompletableFuture<>();
    Runnable task =
        () -> {
          CallerRunsThread.tryEnqueueBlocking(commit, commit);
          try {
            opened.complete(store.open(FILE));
          } catch (ObjectStoreException e) {
            opened.completeExceptionally(e);
          }
        };
    CallerRunsThread thread =
        new CallerRunsThread(
            () -> ((CallerRunsThread) Thread.currentThread()).runInline(task), "carrying", true);
    thread.setDaemon(true);
    thread.start();

    assertThat(read(opened.get(10, TimeUnit.SECONDS), 7, 0, 2)).containsExactly(7, 7);
    done(f, sync);
  }

  /** Opening a new file commits its inode number first, and other opens wait for that commit. */
  @Test
  void openHandsOffInlineWorkBeforeWaitingForAnotherOpen() throws Exception {
    store.hold(true);
    Thread first = new Thread(() -> assertOpens(FILE), "first");
    first.setDaemon(true);
    first.start();
    TestConditionPoller.holds("the new file is noted", TIMEOUT, () -> store.heldCommits() == 1);
    Runnable commit = () -> store.hold(false);
    Runnable task =
        () -> {
          CallerRunsThread.tryEnqueueBlocking(commit, commit);
          assertOpens(OTHER);
        };
    CallerRunsThread second =
        new CallerRunsThread(
            () -> ((CallerRunsThread) Thread.currentThread()).runInline(task), "carrying", true);
    second.setDaemon(true);
    second.start();

    assertThat(second.join(TIMEOUT)).isTrue();
    assertThat(first.join(TIMEOUT)).isTrue();
  }

  private void assertOpens(FileId file) {
    assertThatCode(() -> store.open(file)).doesNotThrowAnyException();
  }

  @Test
  void newFileOnADeposedMasterFailsWithEbusy() throws Exception {
    store.records().setDeposed(true);
    assertThatThrownBy(() -> store.open(FILE))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));

    // Closing must not throw either, or the node could not shut down cleanly.
    assertThatCode(store::close).doesNotThrowAnyException();
  }

  @Test
  void newFileOnAnOverloadedLogCanBeRetried() throws Exception {
    store.refuse(Optional.of(StoreException.Kind.OVERLOADED));
    assertThatThrownBy(() -> store.open(FILE))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));

    store.refuse(Optional.empty());
    assertThat(store.open(FILE).isDeleted()).isFalse();
  }

  @Test
  void syncWithoutSpaceKeepsDirtyData() throws Exception {
    FileDataHandle f = filled();
    store.hold(true);
    CompletionStage<Void> sync = f.sync(Durability.SYNC);
    for (int o = 0; o < OBJECTS; o += 2) {
      fill(f, o, 0, 1, 200);
    }
    store.failHeld(StoreException.Kind.NO_SPACE);
    assertThat(sync.toCompletableFuture()).isCompletedExceptionally();
    f.notCommitted();

    store.hold(false);
    done(f, f.sync(Durability.SYNC));

    store.losePower();
    FileDataHandle again = store.open(FILE);
    for (int o = 0; o < OBJECTS; o++) {
      assertThat(read(again, o, 0, 2)).containsExactly(o % 2 == 0 ? 200 : o, o);
    }
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void truncateWithoutSpaceChangesNothing() throws Exception {
    FileDataHandle f = filled();
    done(f, f.sync(Durability.SYNC));
    fill(f, 1, 10, 1, 200);
    store.refuse(Optional.of(StoreException.Kind.NO_SPACE));
    CompletionStage<Void> truncate = f.truncate(1, OBJECT + 100, LOCATION);
    assertThat(truncate.toCompletableFuture()).isCompletedExceptionally();
    f.notCommitted();

    assertThat(f.truncateEpoch()).isZero();
    assertThat(read(f, 1, 9, 3)).containsExactly(1, 200, 1);
    assertThat(read(f, 1, 5000, 1)).containsExactly(1);
    assertThat(read(f, 99, 0, 1)).containsExactly(99);

    store.refuse(Optional.empty());
    done(f, f.truncate(1, OBJECT + 100, LOCATION));
    assertThat(f.truncateEpoch()).isEqualTo(1);
    assertThat(read(f, 1, 99, 2)).containsExactly(1, 0);
    assertThat(read(f, 99, 0, 1)).containsExactly(0);
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void aFileHasOneCommitAtATime() throws Exception {
    FileDataHandle f = filled();
    store.hold(true);
    CompletionStage<Void> sync = f.sync(Durability.SYNC);

    assertThatThrownBy(() -> f.truncate(1, 0, LOCATION)).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(f::delete).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> f.sync(Durability.SYNC)).isInstanceOf(IllegalStateException.class);
    store.hold(false);
    done(f, sync);
    done(f, f.delete());
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void openWaitsForThePreviousOwnersCommit() throws Exception {
    FileDataHandle f = filled();
    store.hold(true);
    CompletionStage<Void> left = f.sync(Durability.SYNC);

    CompletableFuture<FileDataHandle> next =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return store.open(FILE);
              } catch (ObjectStoreException e) {
                throw new AssertionError(e);
              }
            });
    assertThatThrownBy(() -> next.get(60, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    store.hold(false);

    assertThat(left.toCompletableFuture()).isCompleted();
    assertThat(read(next.get(), 99, 0, 1)).containsExactly(99);
  }

  @Test
  void failedSyncIsFinalOnlyForItsSegment() throws Exception {
    FileDataHandle safe = store.open(OTHER);
    fill(safe, 0, 0, 4096, 7);
    done(safe, safe.sync(Durability.SYNC));
    FileDataHandle f = store.open(FILE);
    fill(f, 0, 0, 4096, 1);
    FileDataHandle sharesTheSegment = store.open(OTHER);
    fill(sharesTheSegment, 1, 0, 4096, 2);
    long incarnation = f.incarnation();

    store.failNext();
    assertThat(f.sync(Durability.SYNC).toCompletableFuture()).isCompletedExceptionally();
    f.abandon();
    assertThat(sharesTheSegment.sync(Durability.SYNC).toCompletableFuture())
        .isCompletedExceptionally();

    FileDataHandle again = store.open(FILE);
    assertThat(again.incarnation()).isNotEqualTo(incarnation);
    assertThat(store.open(OTHER).incarnation()).isEqualTo(safe.incarnation());
    assertThat(read(again, 0, 0, 1)).containsExactly(0);
    fill(again, 0, 0, 4096, 3);
    assertThat(store.segments()).isEqualTo(2);
    done(again, again.sync(Durability.SYNC));
    store.losePower();
    assertThat(read(store.open(FILE), 0, 0, 1)).containsExactly(3);
    assertThat(read(store.open(OTHER), 0, 0, 1)).containsExactly(7);
  }

  @Test
  void emptyCurrentSegmentIsDeletedWhenSealed() throws Exception {
    FileDataHandle f = store.open(FILE);
    for (int o = 0; o < SimObjectStore.SEGMENT_BYTES / OBJECT - 1; o++) {
      fill(f, o, 0, OBJECT, 1);
    }
    done(f, f.sync(Durability.SYNC));
    done(f, f.delete());
    assertThat(store.segments()).isEqualTo(1);

    FileDataHandle other = store.open(OTHER);
    fill(other, 0, 0, OBJECT, 1);
    done(other, other.delete());
    fill(store.open(OTHER), 0, 0, OBJECT, 1);

    assertThat(store.segments()).isEqualTo(1);
  }

  @Test
  void anOverwriteThatFailedHalfWayIsNeverSynced() throws Exception {
    FileDataHandle f = store.open(FILE);
    fill(f, 0, 0, OBJECT, 1);
    store.failNext();
    assertThatThrownBy(() -> fill(f, 0, 0, OBJECT, 2)).isInstanceOf(ObjectStoreException.class);

    assertThat(f.sync(Durability.SYNC).toCompletableFuture()).isCompletedExceptionally();
  }

  @Test
  void tooManyLossesChangeAllIncarnations() {
    UnsyncedDataLossTracker fileIncarnationTracker = new UnsyncedDataLossTracker(2);
    long before = fileIncarnationTracker.of(FILE);
    fileIncarnationTracker.lost(FILE);
    long lost = fileIncarnationTracker.of(FILE);
    assertThat(lost).isNotEqualTo(before);
    assertThat(fileIncarnationTracker.of(OTHER)).isEqualTo(before);

    fileIncarnationTracker.lost(new FileId(FILE.volume(), 1));
    fileIncarnationTracker.lost(new FileId(FILE.volume(), 2));

    assertThat(fileIncarnationTracker.of(FILE)).isNotIn(before, lost);
    assertThat(fileIncarnationTracker.of(OTHER)).isNotEqualTo(before);
  }
}
