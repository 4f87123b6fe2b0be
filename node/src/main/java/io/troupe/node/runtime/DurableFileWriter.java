package io.troupe.node.runtime;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Set;

/** Writes small files atomically and durably, accessible to their owner only. */
public final class DurableFileWriter {
  private DurableFileWriter() {}

  /** Creates or replaces a file, which is durable on return. */
  public static void write(Path directory, String name, String text) throws IOException {
    Path temporary = directory.resolve(name + ".new");
    Files.deleteIfExists(temporary);
    try (FileChannel c =
        FileChannel.open(temporary, Set.of(CREATE_NEW, WRITE), DataDirectoryPermissions.FILE)) {
      ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
      while (bytes.hasRemaining()) {
        c.write(bytes);
      }
      c.force(true);
    }
    Files.move(
        temporary,
        directory.resolve(name),
        StandardCopyOption.ATOMIC_MOVE,
        StandardCopyOption.REPLACE_EXISTING);
    syncDirectory(directory);
  }

  /** Creates a directory durably. Its parent must exist. */
  public static void makeDirectory(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      requireNoBrokenLink(directory);
      Files.createDirectory(directory, DataDirectoryPermissions.DIRECTORY);
      syncDirectory(directory.resolveSibling("."));
    }
  }

  static void requireNoBrokenLink(Path path) throws IOException {
    if (Files.isSymbolicLink(path) && Files.notExists(path)) {
      throw new IOException(
          "%s links to %s, which is missing: is a disk not mounted?"
              .formatted(path, Files.readSymbolicLink(path)));
    }
  }

  /** Makes a directory's entries durable. */
  static void syncDirectory(Path directory) throws IOException {
    try (FileChannel d = FileChannel.open(directory, READ)) {
      d.force(true);
    }
  }
}
