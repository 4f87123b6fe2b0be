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
import java.util.stream.Stream;

/**
 * Makes a change through one mount, and reads it at once through the other, which has cached the
 * old state. It covers data, the size of a shared append log, a mode and a name.
 */
final class CacheCoherenceWorkload extends SelfVerifyingMountWorkload {
  private static final int KINDS = 4;

  private final List<Path> roots;
  private final List<FileChannel> contents = new ArrayList<>();
  private final List<FileChannel> logs = new ArrayList<>();
  private long number;

  private CacheCoherenceWorkload(List<Path> roots, Duration thinkTime) {
    super(roots.getFirst(), thinkTime);
    this.roots = roots;
  }

  /**
   * Starts the workload in a new directory.
   *
   * @param roots the directory on each of two mounts
   */
  static CacheCoherenceWorkload start(List<Path> roots, Duration thinkTime) throws IOException {
    Files.createDirectory(roots.getFirst());
    CacheCoherenceWorkload work = new CacheCoherenceWorkload(roots, thinkTime);
    work.begin();
    return work;
  }

  /** Returns false, because each step makes several calls on both mounts. */
  @Override
  boolean measuresPauses() {
    return false;
  }

  @Override
  void reopen() {
    IOException gone = new IOException("the workload's mount is no longer available");
    Stream.concat(contents.stream(), logs.stream()).forEach(file -> closeAfter(gone, file));
    contents.clear();
    logs.clear();
  }

  @Override
  void step() {
    number++;
    attempt("pair " + number, this::changeAndObserve, () -> {}, this::reopen);
  }

  private void changeAndObserve() throws IOException {
    for (int i = logs.size(); i < roots.size(); i++) {
      contents.add(
          FileChannel.open(
              roots.get(i).resolve("content"),
              StandardOpenOption.CREATE,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE));
      logs.add(
          FileChannel.open(
              roots.get(i).resolve("log"), StandardOpenOption.CREATE, StandardOpenOption.APPEND));
    }
    int kind = (int) (number % KINDS);
    int writer = (int) (number / KINDS / 3 % 2);
    observe(kind, 1 - writer);
    long before = observe(kind, 1 - writer);
    long changed = change(kind, writer, before);
    long seen = observe(kind, 1 - writer);
    // A failed append may be applied late, and an append may be duplicated after an OSD restart.
    if (kind == 1 ? seen < changed : seen != changed) {
      throw new DataMismatchException(
          "pair %d of kind %d: %s shows %d, but %s changed it to %d from %d"
              .formatted(
                  number, kind, roots.get(1 - writer), seen, roots.get(writer), changed, before));
    }
  }

  private long observe(int kind, int mount) throws IOException {
    return switch (kind) {
      case 0 -> {
        ByteBuffer read = ByteBuffer.allocate(Long.BYTES);
        yield contents.get(mount).read(read, 0) < 0 ? 0 : read.getLong(0);
      }
      case 1 -> logs.get(mount).size();
      case 2 ->
          (Integer) Files.getAttribute(roots.get(mount).resolve("content"), "unix:mode") & 077;
      default -> Files.exists(roots.get(mount).resolve("name")) ? 1 : 0;
    };
  }

  /**
   * Makes a change. Data is synced, because a lost unsynced write is invisible until its replay.
   */
  private long change(int kind, int mount, long before) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES).putLong(0, number);
    Path name = roots.get(mount).resolve("name");
    return switch (kind) {
      case 0 -> {
        contents.get(mount).write(bytes, 0);
        contents.get(mount).force(false);
        yield number;
      }
      case 1 -> before + logs.get(mount).write(bytes);
      case 2 -> {
        Files.setAttribute(
            roots.get(mount).resolve("content"), "unix:mode", 0600 | (int) (before + 1) % 64);
        yield (before + 1) % 64;
      }
      default -> !Files.deleteIfExists(name) && Files.exists(Files.createFile(name)) ? 1 : 0;
    };
  }

  /** Does nothing, since each step verifies itself. */
  @Override
  void compare(Path mountedRoot) {}
}
