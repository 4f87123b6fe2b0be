package io.troupe.fuse.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.fuse.libc.MmapAllocator;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.transport.KernelNotifier;
import io.troupe.fuse.transport.PageCacheInvalidator;
import io.troupe.gateway.delegation.Delegations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when prefetched content may replace the kernel's pages, and when writes remove them. */
final class KernelPageCacheTrackerTest {
  private static final long PAGE = MmapAllocator.kernelPageBytes();

  private final Attributes file =
      MemoryFileSystem.inline()
          .getAttributes(FileId.ROOT_INODE)
          .toCompletableFuture()
          .join()
          .orThrow();
  private final AtomicBoolean isHeld = new AtomicBoolean(true);
  private final KernelPageCacheTracker pages =
      new KernelPageCacheTracker(
          new Delegations() {
            @Override
            public long validNanos(Attributes attributes) {
              return isHeld.get() ? 1 : 0;
            }
          },
          new PageCacheInvalidator(new KernelNotifier()));

  @Test
  void filledPagesStayUntilTheNextRecall() {
    pages.opened(file.inode(), false);

    assertThat(pages.fill(file, () -> true)).isTrue();
    assertThat(pages.recalled(file.inode())).isPresent();
  }

  @Test
  void aRecallDuringTheStoreDoesNotHideThePagesFromTheNextOne() {
    pages.opened(file.inode(), true);

    assertThat(pages.fill(file, () -> pages.recalled(file.inode()).isPresent())).isTrue();
    assertThat(pages.recalled(file.inode())).isPresent();
  }

  @Test
  void pagesAreDroppedAfterAFailedStore() {
    pages.opened(file.inode(), false);

    assertThat(pages.fill(file, () -> false)).isFalse();
  }

  @Test
  void pagesAreDroppedIfTheFileChangesDuringTheStore() {
    pages.opened(file.inode(), false);

    assertThat(pages.fill(file, () -> isHeld.getAndSet(false))).isFalse();
  }

  @Test
  void nothingIsStoredWhileAnotherHandleMayLockPages() {
    pages.opened(file.inode(), false);
    pages.opened(file.inode(), false);
    AtomicBoolean isStored = new AtomicBoolean();

    assertThat(pages.fill(file, () -> !isStored.getAndSet(true))).isFalse();
    assertThat(isStored).isFalse();
  }

  @Test
  void aWriteWaitsForItsEvictionButNeverForAFreeThread() {
    BlockedKernel kernel = new BlockedKernel();
    KernelPageCacheTracker tracker = trackerOf(kernel);
    List<CompletableFuture<Integer>> writes =
        LongStream.of(2, 3, 4).mapToObj(inode -> writeStream(tracker, inode)).toList();

    List<Boolean> areDone = writes.stream().map(CompletableFuture::isDone).toList();
    kernel.unblocked.complete(null);

    assertThat(areDone).containsExactly(false, false, true);
    assertThat(writes.stream().map(CompletableFuture::join)).containsExactly(16, 16, 16);
    assertThat(kernel.notifications.get()).isEqualTo(2);
  }

  @Test
  void aWriteThatThrowsAlsoWaitsForItsEviction() {
    BlockedKernel kernel = new BlockedKernel();
    KernelPageCacheTracker tracker = trackerOf(kernel);
    tracker.opened(2, false);
    var unused = write(tracker, new FileAccess(1, 0, 16 << 20));

    CompletionStage<Integer> write =
        tracker.trackCachedWrite(
            2,
            new FileAccess(1, 16 << 20, 17 << 20),
            0,
            true,
            () -> {
              throw new IllegalStateException("closed");
            });
    boolean isDone = write.toCompletableFuture().isDone();
    kernel.unblocked.complete(null);

    assertThat(isDone).isFalse();
    assertThatThrownBy(write.toCompletableFuture()::join).hasRootCauseMessage("closed");
  }

  @ParameterizedTest
  @CsvSource({
    "another thread, true, 2, 1, 1, 1",
    "an unknown thread, true, 0, 0, 1, 1",
    "no invalidation, false, 2, 1, 1, 0",
    "the writer, true, 1, 1, 1, 0",
    "the page before, true, 2, 1, 0, 0",
    "the page after, true, 2, 1, 2, 0"
  })
  void aWriteInvalidatesOnceWhatAnotherThreadMayHaveReadMeanwhile(
      String name, boolean isReopened, int reader, int writer, int page, int invalidations) {
    BlockedKernel kernel = new BlockedKernel();
    kernel.unblocked.complete(null);
    KernelPageCacheTracker tracker = trackerOf(kernel);
    tracker.opened(2, false);
    if (isReopened) {
      tracker.opened(2, false);
    }
    read(tracker, new FileAccess(reader, page * PAGE, (page + 1) * PAGE));

    write(tracker, new FileAccess(writer, PAGE, 2 * PAGE)).join();
    write(tracker, new FileAccess(writer, PAGE, 2 * PAGE)).join();

    if (invalidations > 0) {
      kernel.entered.join();
    }
    assertThat(kernel.notifications.get()).as(name).isEqualTo(invalidations);
  }

  @Test
  void aReadDuringTheWriteDelaysItsResultUntilTheInvalidationEndsOrTimesOut() {
    BlockedKernel kernel = new BlockedKernel();
    KernelPageCacheTracker tracker = trackerOf(kernel);
    tracker.opened(2, false);
    CompletableFuture<Integer> stored = new CompletableFuture<>();
    read(tracker, new FileAccess(1, 8 * PAGE, 9 * PAGE));
    CompletionStage<Thread> completer =
        tracker
            .trackCachedWrite(2, new FileAccess(1, 0, PAGE), 0, false, () -> stored)
            .thenApply(result -> Thread.currentThread());
    tracker.opened(2, false);
    read(tracker, new FileAccess(2, 0, PAGE));

    stored.complete(7);

    assertThat(kernel.entered).succeedsWithin(Duration.ofSeconds(60));
    assertThat(completer)
        .succeedsWithin(Duration.ofSeconds(60))
        .isNotSameAs(Thread.currentThread());
    kernel.unblocked.complete(null);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 9, 0, 0",
    "1, 10, 0, 1",
    "12, 15, 0, 12",
    "0, 10, 0, 10",
    "5, 20, 10, 20",
    "5, 20, 15, 10",
    "5, 20, 20, 20",
    "0, 29, 40, 20"
  })
  void aLastPageThatMayBeLockedIsLeftAlone(long from, long end, long oldSize, long newEnd) {
    assertThat(new FileAccess(1, from, end).withoutLockedPage(10, oldSize))
        .isEqualTo(new FileAccess(1, from, newEnd));
  }

  @Test
  void aWriteOfPartOfAPageDoesNotWait() {
    BlockedKernel kernel = new BlockedKernel();
    KernelPageCacheTracker tracker = trackerOf(kernel);
    tracker.opened(2, false);
    tracker.opened(2, false);
    read(tracker, new FileAccess(2, 0, PAGE));

    assertThat(write(tracker, new FileAccess(1, 1, PAGE))).isDone();
  }

  private static void read(KernelPageCacheTracker tracker, FileAccess access) {
    var unused = tracker.trackRead(2, access, () -> CompletableFuture.completedFuture(0));
  }

  private static CompletableFuture<Integer> write(
      KernelPageCacheTracker tracker, FileAccess access) {
    return tracker
        .trackCachedWrite(2, access, 0, true, () -> CompletableFuture.completedFuture(0))
        .toCompletableFuture();
  }

  private static KernelPageCacheTracker trackerOf(BlockedKernel kernel) {
    KernelNotifier notifier = new KernelNotifier();
    notifier.start(kernel);
    return new KernelPageCacheTracker(new Delegations() {}, new PageCacheInvalidator(notifier));
  }

  /** Writes 17 MiB, and returns the last write, whose result is its offset in MiB. */
  private static CompletableFuture<Integer> writeStream(
      KernelPageCacheTracker tracker, long inode) {
    tracker.opened(inode, false);
    List<CompletionStage<Integer>> writes = new ArrayList<>();
    for (int mib = 0; mib <= 16; mib++) {
      CompletionStage<Integer> stored = CompletableFuture.completedFuture(mib);
      FileAccess access = new FileAccess(1, (long) mib << 20, (mib + 1L) << 20);
      writes.add(tracker.trackCachedWrite(inode, access, 0, true, () -> stored));
    }
    return writes.getLast().toCompletableFuture();
  }

  @Test
  void anotherOpenWaitsForTheStore() throws InterruptedException {
    pages.opened(file.inode(), false);
    Thread opener = new Thread(() -> pages.opened(file.inode(), false));

    assertThat(pages.fill(file, () -> blocks(opener))).isTrue();
    assertThat(opener.join(Duration.ofSeconds(10))).isTrue();
  }

  private static boolean blocks(Thread thread) {
    thread.start();
    while (thread.isAlive() && thread.getState() != Thread.State.WAITING) {
      Thread.onSpinWait();
    }
    return thread.isAlive();
  }
}
