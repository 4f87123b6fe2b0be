package io.troupe.bench.faults;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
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
 * Keeps many files open and writes to them, mostly without a sync, so the mount must replay the
 * writes that an OSD loses. No write is overwritten before it has been verified.
 */
final class UnsyncedWritesWorkload extends SelfVerifyingMountWorkload {
  private static final Logger LOG = LoggerFactory.getLogger(UnsyncedWritesWorkload.class);

  /** The writes to every second file are too large to be stored inline. */
  private static final int[] SIZES = {4096, 20 * 1024};

  private static final int WRITES_PER_SYNC = 4;

  private static final class OpenFileState {
    final String name;
    final int partBytes;
    FileChannel channel;

    /** The latest write of each part. */
    final List<WriteRecord> writes = new ArrayList<>();

    /** The parts before this one were written since the last verification. */
    int nextPart;

    OpenFileState(String name, int partBytes, FileChannel channel) {
      this.name = name;
      this.partBytes = partBytes;
      this.channel = channel;
    }
  }

  private static final class WriteRecord {
    final long number;

    /** Whether the write was acknowledged, and also synced if its mount has died since. */
    boolean mustSurvive;

    boolean isSynced;

    WriteRecord(long number) {
      this.number = number;
    }
  }

  private final Random random;
  private final List<OpenFileState> files = new ArrayList<>();
  private long next = 1;

  private UnsyncedWritesWorkload(Path root, long seed, Duration thinkTime) {
    super(root, thinkTime);
    this.random = new Random(seed);
  }

  /** Starts the workload in a new directory. */
  static UnsyncedWritesWorkload start(Path root, int files, long seed, Duration thinkTime)
      throws IOException {
    Files.createDirectory(root);
    UnsyncedWritesWorkload work = new UnsyncedWritesWorkload(root, seed, thinkTime);
    for (int i = 0; i < files; i++) {
      String name = "file" + i;
      work.files.add(new OpenFileState(name, SIZES[i % SIZES.length], open(root.resolve(name))));
    }
    try (FileChannel directory = FileChannel.open(root)) {
      directory.force(true);
    }
    work.begin();
    return work;
  }

  private static FileChannel open(Path path) throws IOException {
    return FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  @Override
  void reopen() {
    for (OpenFileState file : files) {
      file.writes.forEach(w -> w.mustSurvive = w.isSynced);
      try {
        file.channel.close();
      } catch (IOException e) {
        LOG.debug("closing a file of a dead mount", e); // only synced data is verified
      }
    }
  }

  @Override
  void step() {
    OpenFileState file = files.get(random.nextInt(files.size()));
    boolean syncs = random.nextInt(WRITES_PER_SYNC) == 0;
    WriteRecord write = new WriteRecord(next++);
    long offset = (long) file.nextPart * file.partBytes;
    if (file.nextPart == file.writes.size()) {
      file.writes.add(write);
    }
    file.writes.set(file.nextPart++, write);
    attempt(
        file.name,
        () -> {
          if (!file.channel.isOpen()) {
            file.channel = open(root.resolve(file.name));
          }
          VerifiableDataWriter.write(file.channel, offset, file.partBytes, write.number);
          if (syncs) {
            file.channel.force(false);
          }
        },
        () -> {
          write.mustSurvive = true;
          file.writes.forEach(w -> w.isSynced |= syncs && w.mustSurvive);
        },
        () -> {});
  }

  /** Excludes the workload's own mount, which would read from the page cache. */
  @Override
  List<Path> mountsToVerify(List<Path> mounts) {
    return mounts.stream().filter(m -> !root.startsWith(m)).toList();
  }

  @Override
  void compare(Path mountedRoot) throws IOException {
    for (OpenFileState file : files) {
      if (file.nextPart > 0 || hasStopped()) {
        compare(mountedRoot.resolve(file.name), file);
        file.nextPart = 0;
      }
    }
  }

  private static void compare(Path path, OpenFileState file) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path));
    for (int part = 0; part < file.writes.size(); part++) {
      WriteRecord write = file.writes.get(part);
      int end = (part + 1) * file.partBytes;
      for (int at = part * file.partBytes; write.mustSurvive && at < end; at += Long.BYTES) {
        if (end > bytes.limit() || bytes.getLong(at) != write.number) {
          throw new DataMismatchException(
              "%s of %d bytes lacks write %d, %s, at byte %d"
                  .formatted(
                      path,
                      bytes.limit(),
                      write.number,
                      write.isSynced ? "synced" : "not synced",
                      at));
        }
      }
    }
  }
}
