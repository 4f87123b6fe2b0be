package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.FsException;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.testkit.TestConditionPoller;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A background workload that continuously writes, syncs and truncates, and tracks the expected
 * data.
 */
final class SyncedWriteWorkload {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int FILES = 3;
  private static final String SCRATCH = "/scratch";
  private static final int SLOTS = 20;

  /** The maximum write size, chosen so that only some writes are stored inline in the index. */
  private static final int SLOT_BYTES = 96 << 10;

  private final List<TroupeFile> files = new ArrayList<>();
  private final byte[][] synced = new byte[FILES * SLOTS][];
  private final TroupeFile scratch;
  private final Random random = new Random(7);
  private final AtomicInteger writes = new AtomicInteger();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final WorkloadThrottle workloadThrottle = new WorkloadThrottle();
  private final Thread thread;
  private volatile boolean stopRequested;

  SyncedWriteWorkload(TroupeVolume volume) {
    for (int f = 0; f < FILES; f++) {
      files.add(get(volume.create(path(f))));
    }
    scratch = get(volume.create(SCRATCH));
    thread = Thread.ofPlatform().daemon().name("application").start(this::work);
  }

  private static String path(int file) {
    return "/file" + file;
  }

  /** Returns the paths of all files that the workload uses. */
  static List<String> paths() {
    return Stream.concat(
            IntStream.range(0, FILES).mapToObj(SyncedWriteWorkload::path), Stream.of(SCRATCH))
        .toList();
  }

  private void work() {
    while (!stopRequested) {
      int slot = random.nextInt(synced.length);
      byte[] bytes = new byte[1 + random.nextInt(SLOT_BYTES)];
      random.nextBytes(bytes);
      write(slot, bytes);
      synced[slot] = bytes;
      writes.incrementAndGet();
      workloadThrottle.step();
    }
  }

  private void write(int slot, byte[] bytes) {
    TroupeFile file = files.get(slot % FILES);
    for (int attempts = 0; ; attempts++) {
      try {
        get(file.write(ByteBuffer.wrap(bytes), (long) slot / FILES * SLOT_BYTES));
        get(file.flush());
        if (slot % 4 == 0) {
          get(scratch.write(ByteBuffer.wrap(bytes), 0));
          get(scratch.truncate(SLOT_BYTES - bytes.length));
        }
        return;
      } catch (CompletionException e) {
        failures.add(String.valueOf(e.getCause()));
        if (!(e.getCause() instanceof FsException) || attempts == 3) {
          throw e;
        }
      }
    }
  }

  /** Returns the errors of writes and flushes so far, including those that succeeded on a retry. */
  List<String> failures() {
    return failures;
  }

  boolean hasEnded() {
    return !thread.isAlive();
  }

  void await(int more) {
    int from = writes.get();
    workloadThrottle.atFullSpeed(
        () ->
            TestConditionPoller.holds(
                more + " writes", LIMIT, () -> writes.get() >= from + more || hasEnded()));
    assertThat(hasEnded()).as("the application ended").isFalse();
  }

  void stopAndVerify() throws InterruptedException {
    stopRequested = true;
    thread.join(LIMIT);
    for (int slot = 0; slot < synced.length; slot++) {
      if (synced[slot] != null) {
        ByteBuffer actual = ByteBuffer.allocate(synced[slot].length);
        get(files.get(slot % FILES).read(actual, (long) slot / FILES * SLOT_BYTES));
        assertThat(actual.array()).as("slot %d", slot).isEqualTo(synced[slot]);
      }
    }
  }
}
