package io.troupe.fuse.libc;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/** A small anonymous file that a child process can inherit. */
public record MemfdFile(int fd) implements AutoCloseable {
  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

  public static MemfdFile of(String label, byte[] content) throws IOException {
    MemfdFile file = new MemfdFile(ProcessSpawner.createMemfd(label));
    Files.setPosixFilePermissions(file.path(), PosixFilePermissions.fromString("rw-------"));
    Files.write(file.path(), content);
    return file;
  }

  /** Whether a path is valid only in processes that have its descriptor. */
  public static boolean isDescriptor(Path path) {
    return path.startsWith(DESCRIPTORS);
  }

  public Path path() {
    return DESCRIPTORS.resolve(Integer.toString(fd));
  }

  /** Replaces the content. */
  public void writeLine(String line) throws IOException {
    Files.writeString(path(), line + "\n");
  }

  /** Empty unless the file has a complete line. */
  public String readLine() throws IOException {
    String text = new String(Files.readAllBytes(path()), StandardCharsets.UTF_8);
    return text.endsWith("\n") ? text.strip() : "";
  }

  @Override
  public void close() {
    FileDescriptorSyscalls.close(fd);
  }
}
