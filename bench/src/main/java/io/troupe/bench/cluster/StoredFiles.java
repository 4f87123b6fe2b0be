package io.troupe.bench.cluster;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/** Lists and compares the files of running servers, which may delete any of them at any time. */
public final class StoredFiles {
  private static final int BUFFER_BYTES = 1 << 20;

  /**
   * Identifies a file's content. A rebuilt shard has a new name, but the content of the lost one.
   */
  public record Content(long bytes, long checksum) {}

  private StoredFiles() {}

  /** Returns the regular files below a directory, sorted; none if the directory does not exist. */
  public static List<Path> below(Path directory) throws IOException {
    List<Path> files = new ArrayList<>();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (attributes.isRegularFile()) {
              files.add(file);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    return files.stream().sorted().toList();
  }

  /** Returns the directory of an OSD's shards. */
  public static Path shardDirectory(BenchNodeProcess osd) {
    return osd.data().resolve("objects/shards");
  }

  /** Returns the shard files of some OSDs. */
  public static List<Path> shards(List<BenchNodeProcess> osds) throws IOException {
    List<Path> files = new ArrayList<>();
    for (BenchNodeProcess osd : osds) {
      files.addAll(below(shardDirectory(osd)));
    }
    return files.stream().filter(StoredFiles::isSegment).toList();
  }

  /** Whether a file of an OSD holds copies or shards of file data. */
  public static boolean isSegment(Path file) {
    return file.getFileName().toString().startsWith("segment-");
  }

  /** Returns the sum of the files' lengths. */
  public static long bytes(Collection<Path> files) {
    return files.stream().mapToLong(file -> file.toFile().length()).sum();
  }

  /** Reads those of the files that still exist. */
  public static Map<Path, Content> contents(Collection<Path> files) throws IOException {
    Map<Path, Content> contents = new HashMap<>();
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    for (Path file : files) {
      try (FileChannel channel = FileChannel.open(file)) {
        CRC32C checksum = new CRC32C();
        while (channel.read(buffer.clear()) >= 0) {
          checksum.update(buffer.flip());
        }
        contents.put(file, new Content(channel.position(), checksum.getValue()));
      } catch (NoSuchFileException e) {
        contents.remove(file);
      }
    }
    return contents;
  }
}
