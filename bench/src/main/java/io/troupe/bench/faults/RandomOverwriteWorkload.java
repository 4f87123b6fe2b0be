package io.troupe.bench.faults;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Overwrites, syncs and reads random parts of one file that spans several objects. Each write fills
 * its part with the write's number.
 */
final class RandomOverwriteWorkload extends SelfVerifyingMountWorkload {
  private static final Logger LOG = LoggerFactory.getLogger(RandomOverwriteWorkload.class);
  private static final int PARTS = 48;

  /** A write's number modulo this value is its part. */
  private static final long STEP = 64;

  /** Too large to be stored inline, and not a divisor of the object size. */
  private static final int PART_BYTES = 160 * 1024;

  private final Random random;
  private final Path path;

  /** The last write that was synced. */
  private final long[] synced = new long[PARTS];

  /**
   * The last attempted write of each part. Any write from the synced one to this one may be
   * visible.
   */
  private final long[] attempted = new long[PARTS];

  private FileChannel file;
  private long next = 1;

  private RandomOverwriteWorkload(
      Path root, long seed, Duration thinkTime, Path path, FileChannel file) {
    super(root, thinkTime);
    this.random = new Random(seed);
    this.path = path;
    this.file = file;
  }

  /** Starts the workload in a new directory. */
  static RandomOverwriteWorkload start(Path root, long seed, Duration thinkTime)
      throws IOException {
    Files.createDirectory(root);
    Path path = root.resolve("blocks");
    FileChannel file = open(path);
    file.write(ByteBuffer.allocate(1), (long) PARTS * PART_BYTES - 1);
    file.force(false);
    RandomOverwriteWorkload work = new RandomOverwriteWorkload(root, seed, thinkTime, path, file);
    work.begin();
    return work;
  }

  private static FileChannel open(Path path) throws IOException {
    return FileChannel.open(
        path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  @Override
  void reopen() {
    try {
      file.close();
    } catch (IOException e) {
      LOG.debug("closing a file of a dead mount", e); // only synced data is verified
    }
  }

  @Override
  void step() {
    if (random.nextInt(4) == 0) {
      int part = random.nextInt(PARTS);
      attempt("part " + part, () -> compare(file(), part), () -> {}, () -> {});
      return;
    }
    List<Integer> parts = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      parts.add(random.nextInt(PARTS));
    }
    attempt(
        "parts " + parts,
        () -> {
          for (int part : parts) {
            attempted[part] = next++ * STEP + part;
            VerifiableDataWriter.write(
                file(), (long) part * PART_BYTES, PART_BYTES, attempted[part]);
          }
          file().force(false);
        },
        () -> parts.forEach(part -> synced[part] = attempted[part]),
        () -> {});
  }

  private FileChannel file() throws IOException {
    if (!file.isOpen()) {
      file = open(path);
    }
    return file;
  }

  /** Verifies one part. A failed write may be partly visible. */
  private void compare(FileChannel from, int part) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(PART_BYTES);
    while (bytes.hasRemaining()) {
      if (from.read(bytes, (long) part * PART_BYTES + bytes.position()) < 0) {
        throw new DataMismatchException(path + " ends in part " + part);
      }
    }
    LongBuffer numbers = bytes.flip().asLongBuffer();
    for (int i = 0; i < numbers.limit(); i++) {
      long number = numbers.get(i);
      boolean isOfPart = number % STEP == part || number == 0;
      if (!isOfPart || number < synced[part] || number > attempted[part]) {
        throw new DataMismatchException(
            "%s: part %d has write %d at byte %d, expected one from %d (last synced) to %d (last attempted)"
                .formatted(path, part, number, 8 * i, synced[part], attempted[part]));
      }
    }
  }

  @Override
  void compare(Path mountedRoot) throws IOException {
    try (FileChannel from = FileChannel.open(mountedRoot.resolve(path.getFileName()))) {
      for (int part = 0; part < PARTS; part++) {
        compare(from, part);
      }
    }
  }
}
