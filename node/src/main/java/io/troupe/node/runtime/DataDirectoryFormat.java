package io.troupe.node.runtime;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The format version of a data directory, stored in its file {@code format}. Version 1 has no such
 * file, version 2 prefixes serialized records with their length, version 3 adds file migration
 * between OSDs, version 4 adds snapshots, version 5 erasure codes and policies, and version 6 the
 * records of {@link io.troupe.actors.directory.ProtocolVersions#SAFE_WRITE_BACK}. Older formats are
 * read and upgraded; a newer format is refused and left unchanged.
 *
 * <p>A directory gets version 4 or later only once all nodes support it. Until then you can return
 * a node to the previous release.
 */
final class DataDirectoryFormat {
  static final int NEWEST = 6;

  static final int WITH_CODES = 5;

  /** The format that a node writes whatever protocol its cluster uses. */
  static final int BEFORE_SNAPSHOTS = 3;

  private static final String FILE_NAME = "format";
  private static final int DIGITS = 9;

  private DataDirectoryFormat() {}

  /**
   * Checks the format, before anything is modified.
   *
   * @throws IOException if a later version wrote the directory
   */
  static void check(Path root) throws IOException {
    int format = read(root);
    if (format > NEWEST) {
      throw new IOException(
          ("data directory %s has format %d, but this version of Troupe supports formats up"
                  + " to %d: use the version that wrote it, or a newer one")
              .formatted(root, format, NEWEST));
    }
  }

  private static int read(Path root) throws IOException {
    Path file = root.resolve(FILE_NAME);
    if (Files.notExists(file)) {
      return 1;
    }
    String text = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).strip();
    if (!text.matches("[0-9]{1," + DIGITS + "}")) {
      throw new IOException(file + " is damaged: it must contain a number, such as " + NEWEST);
    }
    return Integer.parseInt(text);
  }

  /**
   * Records a format unless the directory has a later one. From then on, releases that do not know
   * it refuse the directory.
   */
  static void raiseTo(Path root, int format) throws IOException {
    if (read(root) < format) {
      DurableFileWriter.write(root, FILE_NAME, format + "\n");
    }
  }
}
