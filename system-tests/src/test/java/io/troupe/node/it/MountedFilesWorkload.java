package io.troupe.node.it;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.TestConditionPoller;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A background program that writes, renames and reads files in a mount until it is closed. It also
 * appends to a log that stays open. Any failed call ends it and fails the test.
 */
final class MountedFilesWorkload implements AutoCloseable {
  private static final int[] MAX_SIZES = {100, 5_000, 40_000, 300_000};
  private static final int FILES_PER_SYNC = 8;
  private static final int PROGRESS_FILES = 3 * FILES_PER_SYNC;
  private static final long STOP_SECONDS = 120;

  private final Path root;
  private final AtomicInteger done = new AtomicInteger();
  private final CompletableFuture<Void> end;
  private volatile boolean stopRequested;

  MountedFilesWorkload(Path root) {
    this.root = root;
    this.end =
        CompletableFuture.runAsync(
            this::work, task -> Thread.ofPlatform().daemon().name("application").start(task));
  }

  private void work() {
    try (FileOutputStream log = new FileOutputStream(root.resolve("log").toFile(), true)) {
      for (int number = 0; !stopRequested; number = done.incrementAndGet()) {
        Files.move(Files.write(root.resolve("new"), content(number), CREATE_NEW), file(number));
        log.write((number + "\n").getBytes(US_ASCII));
        if (number % FILES_PER_SYNC == 0) {
          log.getFD().sync();
        }
        verify(number / 2);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path file(int number) {
    return root.resolve("file-" + number);
  }

  private static byte[] content(int number) {
    Random random = new Random(number);
    byte[] bytes = new byte[1 + random.nextInt(MAX_SIZES[number % MAX_SIZES.length])];
    random.nextBytes(bytes);
    return bytes;
  }

  private void verify(int number) throws IOException {
    assertThat(Arrays.mismatch(Files.readAllBytes(file(number)), content(number)))
        .as("first difference in %s", file(number))
        .isEqualTo(-1);
  }

  /** Waits until the program has written and synced some more. */
  void awaitProgress(Duration limit) {
    int target = done.get() + PROGRESS_FILES;
    TestConditionPoller.holds(
        "the program makes progress", limit, () -> done.get() >= target || end.isDone());
    assertThat(end).isNotDone();
  }

  /** Checks that the directory holds exactly what the program has written. Close it first. */
  void verifyAll() throws IOException {
    for (int number = 0; number < done.get(); number++) {
      verify(number);
    }
    assertThat(Files.readAllLines(root.resolve("log")))
        .isEqualTo(IntStream.range(0, done.get()).mapToObj(Integer::toString).toList());
    try (Stream<Path> files = Files.list(root)) {
      assertThat(files.count()).isEqualTo(done.get() + 1);
    }
  }

  @Override
  public void close() {
    stopRequested = true;
    end.orTimeout(STOP_SECONDS, TimeUnit.SECONDS).join();
  }
}
