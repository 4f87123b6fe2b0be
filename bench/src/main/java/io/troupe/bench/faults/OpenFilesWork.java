package io.troupe.bench.faults;

import io.troupe.bench.report.WrongResult;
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
final class OpenFilesWork extends Application {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFilesWork.class);

  /** The writes to every second file are too large to be stored inline. */
  private static final int[] SIZES = {4096, 20 * 1024};

  private static final int WRITES_A_SYNC = 4;

  private static final class Open {
    final String name;
    final int partBytes;
    FileChannel channel;

    /** The latest write of each part. */
    final List<Write> writes = new ArrayList<>();

    /** The parts before this one were written since the last verification. */
    int nextPart;

    Open(String name, int partBytes, FileChannel channel) {
      this.name = name;
      this.partBytes = partBytes;
      this.channel = channel;
    }
  }

  private static final class Write {
    final long number;

    /** Whether the write was acknowledged, and also synced if its mount has died since. */
    boolean counts;

    boolean isSynced;

    Write(long number) {
      this.number = number;
    }
  }

  private final Random random;
  private final List<Open> files = new ArrayList<>();
  private long next = 1;

  private OpenFilesWork(Path root, long seed, Duration thinks) {
    super(root, thinks);
    this.random = new Random(seed);
  }

  /** Starts the workload in a new directory. */
  static OpenFilesWork start(Path root, int files, long seed, Duration thinks) throws IOException {
    Files.createDirectory(root);
    OpenFilesWork work = new OpenFilesWork(root, seed, thinks);
    for (int i = 0; i < files; i++) {
      String name = "file" + i;
      work.files.add(new Open(name, SIZES[i % SIZES.length], open(root.resolve(name))));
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
    for (Open file : files) {
      file.writes.forEach(w -> w.counts = w.isSynced);
      try {
        file.channel.close();
      } catch (IOException e) {
        LOG.debug("closing a file of a dead mount", e); // only synced data is verified
      }
    }
  }

  @Override
  void step() {
    Open file = files.get(random.nextInt(files.size()));
    boolean syncs = random.nextInt(WRITES_A_SYNC) == 0;
    Write write = new Write(next++);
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
          Numbers.write(file.channel, offset, file.partBytes, write.number);
          if (syncs) {
            file.channel.force(false);
          }
        },
        () -> {
          write.counts = true;
          file.writes.forEach(w -> w.isSynced |= syncs && w.counts);
        },
        () -> {});
  }

  /** Excludes the workload's own mount, which would read from the page cache. */
  @Override
  List<Path> comparedThrough(List<Path> mounts) {
    return mounts.stream().filter(m -> !root.startsWith(m)).toList();
  }

  @Override
  void compare(Path through) throws IOException {
    for (Open file : files) {
      if (file.nextPart > 0 || hasStopped()) {
        compare(through.resolve(file.name), file);
        file.nextPart = 0;
      }
    }
  }

  private static void compare(Path path, Open file) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path));
    for (int part = 0; part < file.writes.size(); part++) {
      Write write = file.writes.get(part);
      int end = (part + 1) * file.partBytes;
      for (int at = part * file.partBytes; write.counts && at < end; at += Long.BYTES) {
        if (end > bytes.limit() || bytes.getLong(at) != write.number) {
          throw new WrongResult(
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
