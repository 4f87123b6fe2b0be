package io.troupe.fuse.takeover;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;

/**
 * Identifies the process that currently serves a supervised mount.
 *
 * @param namespace the PID namespace in which the id is valid
 */
public record MountProcessId(long pid, String namespace) {
  /** The extended attribute, without {@code user.}, that exposes this value on every inode. */
  public static final String ATTRIBUTE = "troupe.server";

  public static MountProcessId ofThisProcess() {
    try {
      return new MountProcessId(
          ProcessHandle.current().pid(),
          Files.readSymbolicLink(Path.of("/proc/self/ns/pid")).toString());
    } catch (IOException e) {
      return new MountProcessId(
          ProcessHandle.current().pid(), "none"); // the kernel has no PID namespaces
    }
  }

  /**
   * Queries a mount. Blocks during a takeover.
   *
   * @throws IOException if the query fails or the mount cannot outlive its process
   */
  public static MountProcessId of(Path mount) throws IOException {
    String[] words = attribute(mount, ATTRIBUTE).split(" ", 2);
    return new MountProcessId(Long.parseLong(words[0]), words[1]);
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
