package io.troupe.node.runtime;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The effective user and group of this process, whether or not the user database lists them. */
public record ProcessUser(int uid, int gid) {
  private static final Path SELF = Path.of("/proc/self");

  public static ProcessUser current() {
    try {
      return new ProcessUser(
          (int) Files.getAttribute(SELF, "unix:uid"), (int) Files.getAttribute(SELF, "unix:gid"));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot determine the current user", e);
    }
  }
}
