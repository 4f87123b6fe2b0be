package io.troupe.bench.faults;

import io.troupe.bench.objects.PageCacheEvictor;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Reads files that seldom change and are therefore coded. Each read bypasses the page cache, so it
 * reaches the shards.
 */
final class ColdFilesWorkload extends SelfVerifyingMountWorkload {
  private static final int FILES = 24;

  /** Not a multiple of the block size. */
  private static final int FILE_BYTES = 1_000_003;

  private static final int READS_PER_REPLACEMENT = 30;
  private final Random random;

  /**
   * The seeds of the contents that each file may have: several after a replacement with an unknown
   * outcome.
   */
  private final List<Set<Long>> seeds = new ArrayList<>();

  private ColdFilesWorkload(Path root, long seed, Duration thinkTime) {
    super(root, thinkTime);
    this.random = new Random(seed);
  }

  /** Writes the files in a new directory, and starts the workload. */
  static ColdFilesWorkload start(Path root, long seed, Duration thinkTime) throws IOException {
    ColdFilesWorkload work = new ColdFilesWorkload(Files.createDirectory(root), seed, thinkTime);
    for (int file = 0; file < FILES; file++) {
      work.seeds.add(new HashSet<>());
      work.replace(file);
    }
    work.begin();
    return work;
  }

  @Override
  void reopen() {}

  @Override
  void step() {
    int file = random.nextInt(FILES);
    boolean replaces = random.nextInt(READS_PER_REPLACEMENT) == 0;
    attempt(
        (replaces ? "replace file " : "read file ") + file,
        replaces ? () -> replace(file) : () -> compare(root, file),
        () -> {},
        () -> {});
  }

  private void replace(int file) throws IOException {
    long seed = random.nextLong();
    Path next = Files.write(root.resolve("next"), content(seed));
    sync(next);
    seeds.get(file).add(seed);
    Files.move(next, root.resolve("f" + file), StandardCopyOption.ATOMIC_MOVE);
    sync(root);
    seeds.get(file).retainAll(Set.of(seed));
  }

  @Override
  void compare(Path mountedRoot) throws IOException {
    for (int file = 0; file < FILES; file++) {
      compare(mountedRoot, file);
    }
  }

  private void compare(Path directory, int file) throws IOException {
    Path path = directory.resolve("f" + file);
    PageCacheEvictor.drop(path);
    byte[] actual = Files.readAllBytes(path);
    DataMismatchException.throwUnless(
        seeds.get(file).stream().anyMatch(seed -> Arrays.equals(actual, content(seed))),
        path + " differs from what was written");
  }

  private static byte[] content(long seed) {
    byte[] bytes = new byte[FILE_BYTES];
    new SplittableRandom(seed).nextBytes(bytes);
    return bytes;
  }

  private static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }
}
