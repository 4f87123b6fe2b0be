package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a store in a process with little native memory, all of it allocated elsewhere when the first
 * commits arrive. Commits must wait rather than fail, and cursors must work without read-ahead
 * buffers.
 */
class NativeMemoryExhaustionTest {

  private static final int RECORDS = 80_000;
  private static final int BATCH = 64;
  private static final int RECORD_BYTES = 1_000;
  private static final int CURSORS = 80;
  private static final int MOVES = 200;
  private static final StoreOptions OPTIONS = StoreOptions.defaults().withBlockCacheBytes(8 << 20);

  @TempDir Path directory;

  @Test
  void writersWaitForNativeMemory() throws Exception {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(System.getProperty("troupe.test.jvm", "").split(" +")));
    command.removeIf(String::isEmpty);
    command.addAll(List.of("-XX:+UseSerialGC", "-Xmx256m", "-XX:MaxDirectMemorySize=80m"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(Writer.class.getName());
    command.add(directory.toString());
    Process process = new ProcessBuilder(command).inheritIO().start();
    try {
      assertThat(process.waitFor(120, TimeUnit.SECONDS)).as("done in time").isTrue();
      assertThat(process.exitValue()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /** The child process. */
  static final class Writer {

    private Writer() {}

    public static void main(String[] args) throws IOException {
      try (Store store = Store.open(Path.of(args[0]), OPTIONS)) {
        exhaustMemoryTemporarily();
        Index index = store.index("a");
        var random = new Random(1);
        CompletableFuture<Long> last = CompletableFuture.completedFuture(0L);
        for (int record = 0; record < RECORDS; record += BATCH) {
          var batch = new WriteBatch();
          for (int i = 0; i < BATCH; i++) {
            byte[] value = new byte[RECORD_BYTES];
            random.nextBytes(value);
            batch.put(index, ByteBuffer.allocate(8).putLong(random.nextLong()).array(), value);
          }
          last = commit(store, batch);
        }
        last.join();
        long found = 0;
        try (Cursor all = store.cursor(index, KeyRange.all())) {
          while (all.next()) {
            found++;
          }
        }
        if (found < RECORDS || store.failure().isPresent()) {
          throw new AssertionError(found + " records, " + store.failure());
        }
        assertOversizedBatchIsRejected(store, index);
        readWithMemoryExhausted(store, index);
      }
    }

    private static void assertOversizedBatchIsRejected(Store store, Index index) {
      var batch = new WriteBatch();
      for (int i = 0; i < 3; i++) {
        batch.put(index, new byte[] {(byte) i}, new byte[WriteBatch.MAX_VALUE_BYTES]);
      }
      try {
        store.commitAndWait(batch, Durability.OS);
        throw new AssertionError("taken, though the memtable has no room for it");
      } catch (StoreException e) {
        if (e.kind() != StoreException.Kind.NO_SPACE) {
          throw e;
        }
      }
    }

    /** Opens more cursors than there are pooled buffers, each at an uncached position. */
    private static void readWithMemoryExhausted(Store store, Index index) {
      TestConditionPoller.holds(
          "no work in the background",
          Duration.ofSeconds(60),
          () ->
              store.stats().frozenMemtables() == 0 && store.stats().pendingCompactionBytes() == 0);
      List<ByteBuffer> taken = exhaustMemory();
      try {
        List<Cursor> open = new ArrayList<>();
        for (int i = 0; i < CURSORS; i++) {
          Cursor cursor = store.cursor(index, KeyRange.from(new byte[] {(byte) (3 * i)}));
          open.add(cursor);
          for (int moves = 0; moves < MOVES; moves++) {
            if (!cursor.next()) {
              throw new AssertionError("a cursor ended after " + moves + " records");
            }
          }
        }
        open.forEach(Cursor::close);
      } finally {
        Reference.reachabilityFence(taken);
      }
    }

    /** Commits a batch, retrying only on OVERLOADED. */
    private static CompletableFuture<Long> commit(Store store, WriteBatch batch) {
      while (true) {
        CompletableFuture<Long> done = store.commit(batch, Durability.OS).toCompletableFuture();
        if (!done.isCompletedExceptionally()) {
          return done;
        }
        try {
          done.join();
        } catch (CompletionException e) {
          if (!(e.getCause() instanceof StoreException refused)
              || refused.kind() != StoreException.Kind.OVERLOADED) {
            throw e;
          }
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
      }
    }

    /** Holds all native memory for longer than the JVM retries an allocation. */
    private static void exhaustMemoryTemporarily() {
      List<ByteBuffer> taken = exhaustMemory();
      Thread.ofPlatform()
          .daemon()
          .start(
              () -> {
                LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(3));
                taken.clear();
              });
    }

    private static List<ByteBuffer> exhaustMemory() {
      List<ByteBuffer> taken = new ArrayList<>();
      for (int bytes = 1 << 20; bytes >= 1 << 14; bytes /= 8) {
        try {
          while (true) {
            taken.add(ByteBuffer.allocateDirect(bytes));
          }
        } catch (OutOfMemoryError e) {
          // no more buffers of this size are available
        }
      }
      return taken;
    }
  }
}
