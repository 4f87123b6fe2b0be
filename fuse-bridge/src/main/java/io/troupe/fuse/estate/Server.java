package io.troupe.fuse.estate;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;

/**
 * The process that serves a mount which outlives it.
 *
 * @param namespace in which it has that number
 */
public record Server(long pid, String namespace) {
  /** The extended attribute by which any inode of the mount tells it, without {@code user.}. */
  public static final String ATTRIBUTE = "troupe.server";

  public static Server ofThisProcess() {
    try {
      return new Server(
          ProcessHandle.current().pid(),
          Files.readSymbolicLink(Path.of("/proc/self/ns/pid")).toString());
    } catch (IOException e) {
      return new Server(ProcessHandle.current().pid(), "none"); // a kernel that has but one
    }
  }

  /**
   * Asks a mount; waits while one process takes over from another.
   *
   * @throws IOException also where the mount ends with its process
   */
  public static Server of(Path mount) throws IOException {
    String[] words = attribute(mount, ATTRIBUTE).split(" ", 2);
    return new Server(Long.parseLong(words[0]), words[1]);
  }

  static String attribute(Path mount, String name) throws IOException {
    ByteBuffer text = ByteBuffer.allocate(1 << 16);
    Files.getFileAttributeView(mount, UserDefinedFileAttributeView.class).read(name, text);
    return StandardCharsets.UTF_8.decode(text.flip()).toString();
  }

  @Override
  public String toString() {
    return pid + " " + namespace;
  }
}
