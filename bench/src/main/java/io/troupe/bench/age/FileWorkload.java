package io.troupe.bench.age;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Changes files and their model alike, and syncs each change. ENOSPC is the only accepted error; it
 * leaves the file's content undefined, so the file is deleted. For one thread at a time.
 */
final class FileWorkload {
  static final String COPIES = "copies";
  static final String CODED = "coded";
  static final String UNREPLICATED = "unreplicated";
  static final List<String> DIRECTORIES = List.of(COPIES, CODED, UNREPLICATED);

  /** Equally likely bounds of a write's length. The smallest files are stored in the index. */
  private static final List<Integer> MAX_LENGTHS =
      List.of(16 << 10, 256 << 10, 2 << 20, 4 << 20, 12 << 20);

  private final Path root;
  private final Random random;
  private final Map<String, FileContent> files = new TreeMap<>();

  /** The files that no snapshot has, so that deleting them frees space. */
  private final Set<String> recent = new TreeSet<>();

  private int nextName;
  private long writtenBytes;
  private int refusedWrites;

  FileWorkload(Path root, long seed) throws IOException {
    this.root = root;
    this.random = new Random(seed);
    for (String directory : DIRECTORIES) {
      Files.createDirectory(root.resolve(directory));
    }
  }

  TreeModel model() {
    return new TreeModel(files);
  }

  /** Returns the model of a snapshot that is taken now. */
  TreeModel snapshot() {
    recent.clear();
    return model();
  }

  long writtenBytes() {
    return writtenBytes;
  }

  int refusedWrites() {
    return refusedWrites;
  }

  /** Creates a file, or changes any file. */
  void grow() throws IOException {
    if (files.isEmpty() || random.nextInt(4) > 0) {
      write(newName(random.nextBoolean() ? COPIES : CODED), 0, length());
      return;
    }
    String name = pick(files.keySet());
    long size = content(name).size();
    switch (random.nextInt(4)) {
      case 0 -> write(name, size, length());
      case 1 -> write(name, random.nextLong(size + 1), length());
      case 2 -> truncate(name, random.nextLong(size + size / 4 + 1));
      default -> rename(name);
    }
  }

  /** Reads a file, and makes a change that needs no further space in the end. */
  void churn() throws IOException {
    if (files.isEmpty()) {
      return;
    }
    verify(pick(files.keySet()));
    if (recent.isEmpty()) {
      rename(pick(files.keySet()));
      return;
    }
    String name = pick(recent);
    long size = content(name).size();
    if (size > 0 && random.nextBoolean()) {
      long start = random.nextLong(size);
      write(name, start, Math.min(size - start, length()));
    } else {
      delete(name);
      write(newName(directoryOf(name)), 0, Math.max(1, size));
    }
  }

  /** Deletes each file with this probability. */
  void deleteShare(double share) throws IOException {
    for (String name : List.copyOf(files.keySet())) {
      if (random.nextDouble() < share) {
        delete(name);
      }
    }
  }

  /** Writes at least one byte, and returns false if there was no space. */
  boolean write(String name, long start, long length) throws IOException {
    long end = start + length;
    FileContent content =
        content(name).written(new FileContent.Extent(start, end, random.nextLong()));
    try (RandomAccessFile file = new RandomAccessFile(root.resolve(name).toFile(), "rw")) {
      file.seek(start);
      for (long at = start; at < end; at += TreeModel.CHUNK_BYTES) {
        file.write(content.bytes(at, Math.min(end, at + TreeModel.CHUNK_BYTES)));
      }
      file.getChannel().force(true);
    } catch (IOException e) {
      deleteIfRefused("write", name, e);
      return false;
    }
    if (files.put(name, content) == null) {
      recent.add(name);
    }
    writtenBytes += length;
    return true;
  }

  void verify(String name) throws IOException {
    TreeModel.verifyFile(root.resolve(name), content(name));
  }

  void delete(String name) throws IOException {
    Files.delete(root.resolve(name));
    files.remove(name);
    recent.remove(name);
  }

  private void truncate(String name, long size) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(root.resolve(name).toFile(), "rw")) {
      file.setLength(size);
      file.getChannel().force(true);
      files.put(name, content(name).truncated(size));
    } catch (IOException e) {
      deleteIfRefused("truncate", name, e);
    }
  }

  private void rename(String name) throws IOException {
    String target = newName(directoryOf(name));
    Files.move(root.resolve(name), root.resolve(target), StandardCopyOption.ATOMIC_MOVE);
    files.put(target, content(name));
    files.remove(name);
    if (recent.remove(name)) {
      recent.add(target);
    }
  }

  private void deleteIfRefused(String operation, String name, IOException failure)
      throws IOException {
    if (!isNoSpace(failure)) {
      throw new IOException(
          "cannot " + operation + " " + name + ": " + failure.getMessage(), failure);
    }
    refusedWrites++;
    if (files.containsKey(name)) {
      delete(name);
    } else {
      Files.deleteIfExists(root.resolve(name));
    }
  }

  /** Java reports an errno only as text in the user's language, which /dev/full reveals. */
  private static boolean isNoSpace(IOException failure) {
    try {
      Files.write(Path.of("/dev/full"), new byte[1], StandardOpenOption.WRITE);
      return false;
    } catch (IOException full) {
      return String.valueOf(failure.getMessage()).contains(String.valueOf(full.getMessage()));
    }
  }

  private FileContent content(String name) {
    return files.getOrDefault(name, FileContent.EMPTY);
  }

  private String newName(String directory) {
    return directory + "/" + nextName++;
  }

  private static String directoryOf(String name) {
    return name.substring(0, name.indexOf('/'));
  }

  private String pick(Set<String> names) {
    return List.copyOf(names).get(random.nextInt(names.size()));
  }

  private int length() {
    return 1 + random.nextInt(MAX_LENGTHS.get(random.nextInt(MAX_LENGTHS.size())));
  }
}
