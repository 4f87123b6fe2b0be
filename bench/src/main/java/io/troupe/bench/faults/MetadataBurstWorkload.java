package io.troupe.bench.faults;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Creates, renames and removes files in bursts without a sync, which exercises metadata write-back,
 * and verifies at once through the other mount.
 */
final class MetadataBurstWorkload extends SelfVerifyingMountWorkload {
  private static final int FILES = 12;

  private final Path otherRoot;
  private int number;

  private MetadataBurstWorkload(List<Path> roots, Duration thinkTime) {
    super(roots.getFirst(), thinkTime);
    this.otherRoot = roots.getLast();
  }

  /**
   * Starts the workload in a new directory.
   *
   * @param roots the directory on each of two mounts
   */
  static MetadataBurstWorkload start(List<Path> roots, Duration thinkTime) throws IOException {
    Files.createDirectory(roots.getFirst());
    MetadataBurstWorkload work = new MetadataBurstWorkload(roots, thinkTime);
    work.begin();
    return work;
  }

  @Override
  boolean measuresPauses() {
    return false;
  }

  @Override
  void reopen() {}

  @Override
  void step() {
    String name = "burst" + ++number;
    attempt(name, () -> burst(name), () -> {}, () -> {});
  }

  private void burst(String name) throws IOException {
    Path here = Files.createDirectory(root.resolve(name));
    Map<String, Long> created = new TreeMap<>();
    for (int i = 0; i < FILES; i++) {
      Path file = Files.write(here.resolve("new"), new byte[i % 4], StandardOpenOption.CREATE_NEW);
      Files.createLink(here.resolve("link"), file);
      Files.move(here.resolve("link"), here.resolve("f" + i), StandardCopyOption.ATOMIC_MOVE);
      Files.delete(file);
      created.put("f" + i, i % 4L);
    }
    Map<String, Long> seen = new TreeMap<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(otherRoot.resolve(name))) {
      for (Path file : all) {
        seen.put(String.valueOf(file.getFileName()), Files.size(file));
      }
    }
    if (!seen.equals(created)) {
      throw new DataMismatchException(
          otherRoot + " shows " + seen + " of " + name + ", not " + created);
    }
    for (String file : created.keySet()) {
      Files.delete(otherRoot.resolve(name).resolve(file));
    }
    Files.delete(here);
  }

  /** Does nothing, since each step verifies itself. */
  @Override
  void compare(Path mountedRoot) {}
}
