package io.troupe.bench.age;

import io.troupe.bench.objects.PageCacheEvictor;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The expected files of a tree, by relative path. It never learns from the tree that it checks. */
record TreeModel(Map<String, FileContent> files) {
  static final int CHUNK_BYTES = 1 << 20;

  TreeModel {
    files = Map.copyOf(files);
  }

  /** Returns a share of the files, which depends only on their names. */
  TreeModel sample(double share) {
    Map<String, FileContent> some = new TreeMap<>(files);
    some.keySet().removeIf(name -> new SplittableRandom(name.hashCode()).nextDouble() >= share);
    return new TreeModel(some);
  }

  long bytes() {
    return files.values().stream().mapToLong(FileContent::size).sum();
  }

  /** Throws a {@link DataMismatchException} unless the tree has exactly these files and bytes. */
  void verify(Path root) throws IOException {
    Set<String> found = new TreeSet<>();
    try (Stream<Path> paths = Files.walk(root)) {
      paths
          .filter(path -> !Files.isDirectory(path))
          .forEach(path -> found.add(root.relativize(path).toString()));
    }
    for (Map.Entry<String, FileContent> file : new TreeMap<>(files).entrySet()) {
      Path path = root.resolve(file.getKey());
      DataMismatchException.throwUnless(found.remove(file.getKey()), path + " is missing");
      verifyFile(path, file.getValue());
    }
    DataMismatchException.throwUnless(found.isEmpty(), root + " has unexpected files: " + found);
  }

  static void verifyFile(Path path, FileContent expected) throws IOException {
    long size = Files.size(path);
    DataMismatchException.throwUnless(
        size == expected.size(), path + " has " + size + " bytes instead of " + expected.size());
    PageCacheEvictor.drop(path);
    byte[] found = new byte[(int) Math.min(size, CHUNK_BYTES)];
    try (InputStream in = Files.newInputStream(path)) {
      for (long at = 0; at < size; at += CHUNK_BYTES) {
        byte[] wanted = expected.bytes(at, Math.min(size, at + CHUNK_BYTES));
        int read = in.readNBytes(found, 0, wanted.length);
        int mismatch = Arrays.mismatch(wanted, 0, wanted.length, found, 0, read);
        DataMismatchException.throwUnless(
            mismatch < 0, path + " differs from the model at byte " + (at + mismatch));
      }
    } catch (IOException e) {
      throw new IOException("cannot read " + path + ": " + e.getMessage(), e);
    }
  }
}
