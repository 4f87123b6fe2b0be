package io.troupe.bench.faults;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * The expected content of a directory, derived from the results that its single writer got. Names
 * are never reused, so a call with an unknown outcome excludes only its own names from
 * verification.
 */
final class ExpectedDirectoryModel {
  /** The file number that stands for a directory. */
  private static final long DIRECTORY = 0;

  private final Random random;
  private final Map<String, Long> names = new TreeMap<>();
  private final Map<Long, Integer> lines = new HashMap<>();

  /** Files with a failed write or link, which may have more lines or names than recorded. */
  private final Set<Long> indeterminateFiles = new HashSet<>();

  private final Set<String> indeterminateNames = new HashSet<>();

  ExpectedDirectoryModel(Random random) {
    this.random = random;
  }

  int size() {
    return names.size();
  }

  boolean isDirectory(String name) {
    return names.getOrDefault(name, DIRECTORY) == DIRECTORY;
  }

  /** Returns a random existing name. The directory must not be empty. */
  String randomName() {
    List<String> all = List.copyOf(names.keySet());
    return all.get(random.nextInt(all.size()));
  }

  void createdDirectory(String name) {
    names.put(name, DIRECTORY);
  }

  /** Records a new file with its first line. The file number must be unique and positive. */
  void createdFile(String name, long file) {
    names.put(name, file);
    lines.put(file, 1);
  }

  /** The next line that is to be appended to a file. */
  String nextLine(String name) {
    long file = names.getOrDefault(name, DIRECTORY);
    return line(file, lines.getOrDefault(file, 0));
  }

  static String line(long file, int number) {
    return "file " + file + " line " + number + "\n";
  }

  void appended(String name) {
    lines.merge(names.getOrDefault(name, DIRECTORY), 1, Integer::sum);
  }

  void linked(String from, String to) {
    names.put(to, names.getOrDefault(from, DIRECTORY));
  }

  void renamed(String from, String to) {
    linked(from, to);
    names.remove(from);
  }

  void removed(String name) {
    names.remove(name);
  }

  /** Records that a call on these names has failed, and may have partly taken effect. */
  void markIndeterminate(List<String> affectedNames) {
    for (String name : affectedNames) {
      Long file = names.remove(name);
      if (file != null) {
        indeterminateFiles.add(file);
      }
      indeterminateNames.add(name);
    }
  }

  /** Records a failed append. The file's earlier content must still be intact. */
  void markTailIndeterminate(String name) {
    indeterminateFiles.add(names.getOrDefault(name, DIRECTORY));
  }

  /**
   * Compares the directory with the model.
   *
   * @param mountedRoot the directory on one of the mounts
   * @throws DataMismatchException with all differences
   */
  void verify(Path mountedRoot) throws IOException {
    Map<String, String> missing = new TreeMap<>();
    Map<Long, Integer> links = new HashMap<>();
    names.values().forEach(file -> links.merge(file, 1, Integer::sum));
    names.forEach((name, file) -> missing.put(name, describe(file, links)));
    Map<String, String> surplus = new TreeMap<>();
    try (var entries = Files.newDirectoryStream(mountedRoot)) {
      for (Path entry : entries) {
        String name = entry.getFileName().toString();
        String found = describe(entry, names.getOrDefault(name, DIRECTORY));
        if (!indeterminateNames.contains(name) && !missing.remove(name, found)) {
          surplus.put(name, found);
        }
      }
    }
    if (!missing.isEmpty() || !surplus.isEmpty()) {
      throw new DataMismatchException(
          mountedRoot + ": missing " + missing + ", not expected " + surplus);
    }
  }

  private String describe(long file, Map<Long, Integer> links) {
    if (file == DIRECTORY) {
      return "directory";
    }
    int count = lines.getOrDefault(file, 0);
    return indeterminateFiles.contains(file)
        ? "file " + file + " with " + count + " lines or more"
        : "file " + file + " with " + count + " lines and " + links.get(file) + " names";
  }

  private String describe(Path entry, long expected) throws IOException {
    if (Files.isDirectory(entry)) {
      return "directory";
    }
    String content = Files.readString(entry);
    int count = 0;
    int at = 0;
    while (content.startsWith(line(expected, count), at)) {
      at += line(expected, count).length();
      count++;
    }
    if (indeterminateFiles.contains(expected)) {
      int minLines = lines.getOrDefault(expected, 0);
      return "file " + expected + " with " + Math.min(count, minLines) + " lines or more";
    }
    return at == content.length()
        ? "file %d with %d lines and %s names"
            .formatted(expected, count, Files.getAttribute(entry, "unix:nlink"))
        : "other content after %d lines of file %d: %s"
            .formatted(count, expected, content.substring(at, Math.min(content.length(), at + 80)));
  }
}
