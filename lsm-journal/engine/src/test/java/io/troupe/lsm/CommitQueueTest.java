package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.testkit.TestConditionPoller;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommitQueueTest {

  private static final List<Durability> DURABILITIES =
      List.of(Durability.SYNC, Durability.INTERVAL, Durability.OS);

  @TempDir Path directory;

  @Test
  void blockingAndAsyncCommitsShareOneSequence() throws Exception {
    var options = new StoreOptions(64 << 10, 64 << 10, 4 << 20, 64 << 10, 4, 64 << 10, 1 << 20);
    int perThread = 1_500;
    List<Future<Void>> running = new ArrayList<>();
    var sum = new AtomicLong();
    try (Store store = Store.open(directory, options);
        ExecutorService threads = Executors.newFixedThreadPool(4)) {
      for (int t = 0; t < 4; t++) {
        int thread = t;
        running.add(
            threads.submit(
                () -> {
                  Index index = store.index("index" + thread);
                  long last = 0;
                  for (int i = 0; i < perThread; i++) {
                    var batch = new WriteBatch().put(index, key(i), new byte[50 + i % 50]);
                    for (int more = i % 50 == 0 ? 60 : 0; more > 0; more--) {
                      batch.put(index, key(1_000_000 + i + more), new byte[10]);
                    }
                    Durability how = DURABILITIES.get(i % DURABILITIES.size());
                    CompletionStage<Long> done =
                        thread % 2 == 0
                            ? CompletableFuture.completedFuture(store.commitAndWait(batch, how))
                            : how == Durability.OS
                                ? store.commitHere(batch)
                                : store.commit(batch, how);
                    long sequence = done.toCompletableFuture().get(20, TimeUnit.SECONDS);
                    assertThat(sequence).isGreaterThan(last);
                    assertThat(store.get(index, key(i))).isPresent();
                    last = sequence;
                    sum.addAndGet(sequence);
                  }
                  return null;
                }));
      }
      for (Future<Void> thread : running) {
        thread.get(60, TimeUnit.SECONDS);
      }
      long all = 4L * perThread;
      assertThat(sum).hasValue(all * (all + 1) / 2);
      assertThat(store.stats().lastSequence()).isEqualTo(all);
    }
    try (Store store = Store.open(directory, options)) {
      for (int thread = 0; thread < 4; thread++) {
        for (int i = 0; i < perThread; i++) {
          assertThat(store.get(store.index("index" + thread), key(i))).isPresent();
        }
      }
    }
  }

  @Test
  void unsyncedCommitRunsInlineWhenLogIsIdle() throws Exception {
    var disk = new SimLsmDisk(1, 64 << 20);
    try (Store store = Store.open(disk, StoreOptions.small())) {
      Index index = store.index("a");
      int inline = 0;
      for (int i = 0; i < 200; i++) {
        CompletableFuture<Long> done =
            store
                .commitHere(new WriteBatch().put(index, key(i), new byte[9]))
                .toCompletableFuture();
        inline += done.isDone() ? 1 : 0;
        assertThat(done.get(10, TimeUnit.SECONDS)).isEqualTo(i + 1);
        assertThat(store.get(index, key(i))).isPresent();
      }

      assertThat(inline).isGreaterThan(100); // not while the log thread is awake
      assertThat(disk.hasUnsynced("wal-")).isTrue();
    }
  }

  @Test
  void emptyQueueAcceptsOversizedBatch() throws Exception {
    try (Store store = Store.open(new SimLsmDisk(1, 256 << 20), StoreOptions.small())) {
      Index index = store.index("a");
      byte[] largest = new byte[16 << 20]; // the value alone fills the queue
      store.commitAndWait(new WriteBatch().put(index, key(1), largest), Durability.SYNC);
      var batch = new WriteBatch().put(index, key(2), largest).put(index, key(3), largest);
      store.commit(batch, Durability.OS).toCompletableFuture().get(30, TimeUnit.SECONDS);

      assertThat(store.get(index, key(3))).isPresent();
    }
  }

  /** Puts 5,000-byte values under consecutive keys until the disk is full. */
  private static void fill(Store store, Index index, AtomicInteger stored, Random random)
      throws InterruptedException {
    try {
      while (true) {
        byte[] value = new byte[5_000];
        random.nextBytes(value);
        store.commitAndWait(new WriteBatch().put(index, key(stored.get()), value), Durability.OS);
        stored.incrementAndGet();
      }
    } catch (StoreException e) {
      assertThat(e.kind()).isEqualTo(StoreException.Kind.NO_SPACE);
    }
  }

  /** Inline commits leave the log thread asleep, so they must wake it to reclaim space. */
  @Test
  void inlineDeletesReclaimSpace() throws Exception {
    assertDeletesReclaimSpace(Durability.OS);
  }

  @Test
  void deletesReclaimSpaceDuringSyncInterval() throws Exception {
    assertDeletesReclaimSpace(Durability.INTERVAL);
  }

  private static void assertDeletesReclaimSpace(Durability deletes) throws Exception {
    var options =
        new StoreOptions(512 << 10, 256 << 10, 1 << 20, 64 << 10, 8, 64 << 10, 1 << 20)
            .withSyncIntervalNanos(TimeUnit.HOURS.toNanos(1));
    try (Store store = Store.open(new SimLsmDisk(1, 8 << 20), options)) {
      Index index = store.index("a");
      var stored = new AtomicInteger();
      fillUp(store, index, stored);
      store.commitAndWait(new WriteBatch().delete(index, key(-1)), deletes);
      fillUp(store, index, stored);
      assertThat(stored.get()).isGreaterThan(500);
      for (int i = 0; i < stored.get(); i++) {
        store.commitAndWait(new WriteBatch().delete(index, key(i)), deletes);
      }

      TestConditionPoller.holds(
          "room for a value", Duration.ofSeconds(30), () -> acceptsPut(store, index));
    }
  }

  /** Refills the disk until the memtables are empty, because each flush may free space again. */
  private static void fillUp(Store store, Index index, AtomicInteger stored) {
    var random = new Random(1);
    TestConditionPoller.holds(
        "a full disk and an empty memtable",
        Duration.ofSeconds(30),
        () -> {
          fill(store, index, stored, random);
          return store.stats().memtableBytes() == 0 && store.stats().frozenMemtables() == 0;
        });
  }

  private static boolean acceptsPut(Store store, Index index) {
    try {
      store.commitAndWait(new WriteBatch().put(index, key(0), new byte[10]), Durability.OS);
      return true;
    } catch (StoreException e) {
      assertThat(e.kind()).isEqualTo(StoreException.Kind.NO_SPACE);
      return false;
    }
  }

  @Test
  void anInterruptedCallerCommitsAndStaysInterrupted() throws Exception {
    try (Store store = Store.open(directory, StoreOptions.small())) {
      Index index = store.index("a");
      for (int i = 0; i < 200; i++) {
        Thread.currentThread().interrupt();
        var batch = new WriteBatch();
        for (int n = 0; n <= i % 70; n++) {
          batch.put(index, key(i * 100 + n), new byte[10]);
        }
        assertThat(store.commitAndWait(batch, Durability.SYNC)).isEqualTo(i + 1);
        assertThat(Thread.interrupted()).isTrue();
      }
      assertThat(store.failure()).isEmpty();
    }
  }

  @Test
  void intervalSyncNeedsNoFurtherCommits() throws Exception {
    var options = StoreOptions.small().withSyncIntervalNanos(TimeUnit.MILLISECONDS.toNanos(2));
    var disk = new SimLsmDisk(1, 64 << 20);
    try (Store store = Store.open(disk, options)) {
      Index index = store.index("a");
      store.commitAndWait(new WriteBatch().put(index, key(1), new byte[9]), Durability.INTERVAL);
      awaitForce(disk);
      store
          .commit(new WriteBatch().put(index, key(2), new byte[9]), Durability.INTERVAL)
          .toCompletableFuture()
          .get(10, TimeUnit.SECONDS);
      awaitForce(disk);

      try (LsmEngine after = SingleThreadedEngineDriver.open(disk.afterPowerLoss(), options)) {
        assertThat(after.get(after.index("a"), key(1), -1)).isPresent();
        assertThat(after.get(after.index("a"), key(2), -1)).isPresent();
      }
    } catch (java.io.UncheckedIOException e) {
      assertThat(disk.isDead()).isTrue(); // close fails after the power loss
    }
  }

  @Test
  void syncMakesEarlierCommitsDurable() throws Exception {
    var options = StoreOptions.small().withSyncIntervalNanos(TimeUnit.HOURS.toNanos(1));
    var disk = new SimLsmDisk(1, 64 << 20);
    int records = 500;
    try (Store store = Store.open(disk, options)) {
      Index index = store.index("a");
      for (int i = 0; i < records; i++) {
        var batch = new WriteBatch().put(index, key(i), new byte[9]);
        if (i % 2 == 0) {
          store.commitAndWait(batch, Durability.INTERVAL);
        } else {
          store.commit(batch, Durability.INTERVAL).toCompletableFuture().get(10, TimeUnit.SECONDS);
        }
      }
      assertThat(disk.hasUnsynced("wal-")).isTrue();
      store
          .commit(new WriteBatch().put(index, key(records), new byte[9]), Durability.SYNC)
          .toCompletableFuture()
          .get(10, TimeUnit.SECONDS);
      store.commitAndWait(
          new WriteBatch().put(index, key(records + 1), new byte[9]), Durability.INTERVAL);

      try (LsmEngine after = SingleThreadedEngineDriver.open(disk.afterPowerLoss(), options)) {
        for (int i = 0; i <= records; i++) {
          assertThat(after.get(after.index("a"), key(i), -1)).isPresent();
        }
      }
    } catch (java.io.UncheckedIOException e) {
      assertThat(disk.isDead()).isTrue(); // close fails after the power loss
    }
  }

  @Test
  void failedIntervalSyncFailsStore() throws Exception {
    var clock = new AtomicLong();
    var disk = new SimLsmDisk(1, 64 << 20);
    var options = StoreOptions.small().withSyncIntervalNanos(1_000);
    try (LsmEngine engine =
        LsmEngine.open(disk, options, SingleThreadedEngineDriver.NONE, clock::get)) {
      Index index = engine.index("a");
      SingleThreadedEngineDriver.write(
          engine, List.of(new WriteBatch().put(index, key(1), key(1))), Durability.INTERVAL);
      assertThat(engine.nanosToSync()).isEqualTo(1_000);
      clock.set(999);
      long before = disk.operations();
      engine.syncIfDue();
      assertThat(disk.operations()).isEqualTo(before);
      clock.set(1_000);
      disk.failAt(disk.operations());
      engine.syncIfDue();

      assertThat(engine.failure()).isPresent();
      assertThat(
              SingleThreadedEngineDriver.write(
                      engine, List.of(new WriteBatch().put(index, key(2), key(2))), Durability.OS)
                  .getFirst())
          .isCompletedExceptionally();
    }
  }

  @Test
  void failedCommitIsNeitherVisibleNorFlushed() throws Exception {
    for (int records : new int[] {1, 100}) {
      var disk = new SimLsmDisk(records, 64 << 20);
      try (Store store = Store.open(disk, StoreOptions.small())) {
        Index index = store.index("a");
        store.commitAndWait(new WriteBatch().put(index, key(0), key(7)), Durability.SYNC);
        var batch = new WriteBatch();
        for (int i = 0; i < records; i++) {
          batch.put(index, key(i), key(8));
        }
        disk.failNextSyncOfTheLog();
        assertThatThrownBy(() -> store.commitAndWait(batch, Durability.SYNC))
            .isInstanceOfSatisfying(
                StoreException.class,
                e -> assertThat(e.kind()).isEqualTo(StoreException.Kind.FAILED));

        assertThat(store.get(index, key(0))).hasValue(key(7));
        assertThat(store.stats().lastSequence()).isEqualTo(1);
      }
      assertThat(disk.list().stream().filter(name -> name.endsWith(".sst"))).isEmpty();
    }
  }

  @Test
  void helperTaskRunsExactlyOnce() throws Exception {
    FsyncOverlappingTaskRunner second = FsyncOverlappingTaskRunner.threaded();
    var done = new AtomicLong();
    second.offer(done::incrementAndGet);
    second.finish(); // the helper thread has not started
    assertThat(done).hasValue(1);

    second.start();
    for (int i = 0; i < 1_000; i++) {
      second.offer(done::incrementAndGet);
      second.finish();
      assertThat(done).hasValue(i + 2);
    }
    var taken = new CountDownLatch(1);
    second.offer(taken::countDown);
    assertThat(taken.await(10, TimeUnit.SECONDS)).isTrue();
    second.finish();
    var takenToo = new CountDownLatch(1);
    second.offer(
        () -> {
          takenToo.countDown();
          throw new IllegalArgumentException("on purpose");
        });
    assertThat(takenToo.await(10, TimeUnit.SECONDS)).isTrue();
    assertThatThrownBy(second::finish).hasRootCauseMessage("on purpose");
    second.stop().ifPresent(StoreBackgroundWorker::joinUninterruptibly);
  }

  @Test
  void throttlingIsContinuous() {
    assertThat(WriteThrottlePolicy.bytesPerSecond(0, 0, 1, 0))
        .isEqualTo(WriteThrottlePolicy.UNLIMITED);
    assertThat(WriteThrottlePolicy.bytesPerSecond(7, 0, 0.99, 0))
        .isEqualTo(WriteThrottlePolicy.UNLIMITED);
    long last = 512 << 20;
    for (double debt = 8.01; debt < 20; debt += 0.01) {
      int level0 = (int) debt;
      long rate = WriteThrottlePolicy.bytesPerSecond(level0, 0, debt - level0, 0);
      assertThat(rate).isLessThanOrEqualTo(last).isGreaterThan((long) (last * 0.9));
      last = rate;
    }
    assertThat(last).isBetween(1L << 20, 2L << 20);
    // Freezing or flushing a memtable does not change the rate.
    assertThat(WriteThrottlePolicy.bytesPerSecond(9, 0, 1, 0))
        .isEqualTo(WriteThrottlePolicy.bytesPerSecond(9, 1, 0, 0));
    assertThat(WriteThrottlePolicy.bytesPerSecond(9, 1, 0, 0))
        .isEqualTo(WriteThrottlePolicy.bytesPerSecond(10, 0, 0, 0));
    assertThat(WriteThrottlePolicy.bytesPerSecond(0, 3, 0.5, 0))
        .isLessThan(WriteThrottlePolicy.bytesPerSecond(0, 2, 0.5, 0));
    assertThat(WriteThrottlePolicy.bytesPerSecond(0, 0, 0, 1L << 35)).isLessThan(last * 40);
  }

  private static void awaitForce(SimLsmDisk disk) {
    TestConditionPoller.holds("a force", Duration.ofSeconds(10), () -> !disk.hasUnsynced("wal-"));
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(4).putInt(number).array();
  }
}
