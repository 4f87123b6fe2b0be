package io.troupe.gateway.journal;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/**
 * The part of a file name that marks a write journal or a write-back queue as this process's. The
 * process must not probe such files, because closing any descriptor of a file releases its POSIX
 * locks.
 */
public final class ProcessFileTag {
  public static final String OWN =
      "-%d-%d-"
          .formatted(
              ProcessHandle.current().pid(),
              ProcessHandle.current().info().startInstant().map(Instant::toEpochMilli).orElse(0L));

  private static final String NO_PROCESS = "-0-0-";

  private ProcessFileTag() {}

  /**
   * Renames this process's files in a directory, so that it can replay them like those of a dead
   * process.
   */
  public static void disownAll(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return;
    }
    try (DirectoryStream<Path> own = Files.newDirectoryStream(directory, "*" + OWN + "*")) {
      for (Path file : own) {
        Files.move(
            file, file.resolveSibling(String.valueOf(file.getFileName()).replace(OWN, NO_PROCESS)));
      }
    }
  }
}
