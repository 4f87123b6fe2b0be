package io.troupe.bench.faults;

import io.troupe.bench.objects.PageCacheEvictor;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The attributes and a hash of the content of each path in a tree. It leaves out what a restore
 * changes: inode numbers, access times and change times.
 */
record TreeFingerprint(SortedMap<String, String> paths) {
  private static final int REPORTED_PATHS = 5;
  private static final int BUFFER_BYTES = 128 << 10;
  private static final int THREADS = 8;

  static TreeFingerprint of(Path root) throws IOException {
    SortedMap<String, String> paths = new TreeMap<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
      for (List<Path> level = List.of(root); !level.isEmpty(); ) {
        List<Path> below = new ArrayList<>();
        for (Future<Visit> future :
            threads.invokeAll(
                level.stream().<Callable<Visit>>map(path -> () -> visit(path)).toList())) {
          Visit visit = future.get();
          paths.put("/" + root.relativize(visit.path()), visit.description());
          below.addAll(visit.children());
        }
        level = below;
      }
    } catch (ExecutionException e) {
      throw new IOException("cannot read " + root + ": " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("reading " + root);
    }
    return new TreeFingerprint(paths);
  }

  private record Visit(Path path, String description, List<Path> children) {}

  private static Visit visit(Path path) throws IOException {
    try (Stream<Path> children =
        Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS) ? Files.list(path) : Stream.empty()) {
      return new Visit(path, describe(path), children.toList());
    }
  }

  private static String describe(Path path) throws IOException {
    Map<String, Object> attributes =
        new TreeMap<>(
            Files.readAttributes(
                path,
                "unix:mode,uid,gid,nlink,size,lastModifiedTime,isRegularFile,isSymbolicLink",
                LinkOption.NOFOLLOW_LINKS));
    if (Objects.equals(attributes.remove("isSymbolicLink"), true)) {
      attributes.put("target", Files.readSymbolicLink(path));
    }
    if (Objects.equals(attributes.remove("isRegularFile"), true)
        && !Objects.equals(attributes.get("size"), 0L)) {
      attributes.put("content", hash(path));
    }
    return attributes.toString();
  }

  private static long hash(Path file) throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    CRC32C hash = new CRC32C();
    try (InputStream in = Files.newInputStream(file)) {
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        hash.update(buffer, 0, read);
      }
    }
    // The next comparison must read from the OSDs again.
    PageCacheEvictor.drop(file);
    return hash.getValue();
  }

  /** Throws a {@link DataMismatchException} with the first differences, if there are any. */
  void requireEqual(TreeFingerprint found, String failure) {
    List<String> differences =
        Stream.concat(paths.keySet().stream(), found.paths.keySet().stream())
            .distinct()
            .filter(path -> !Objects.equals(paths.get(path), found.paths.get(path)))
            .map(
                path ->
                    "%n    %s: %s instead of %s"
                        .formatted(
                            path,
                            found.paths.getOrDefault(path, "nothing"),
                            paths.getOrDefault(path, "nothing")))
            .toList();
    DataMismatchException.throwUnless(
        differences.isEmpty(),
        failure
            + " in "
            + differences.size()
            + " paths:"
            + differences.stream().limit(REPORTED_PATHS).collect(Collectors.joining()));
  }
}
