package io.troupe.node.runtime;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The format version of a data directory, stored in its file {@code format}. Version 1 has no such
 * file, version 2 prefixes serialized records with their length, and version 3 adds file migration
 * between OSDs. Older formats are read and upgraded; a newer format is refused and left unchanged.
 */
final class DataDirectoryFormat {
  static final int NEWEST = 3;

  private static final String FILE_NAME = "format";
  private static final int DIGITS = 9;

  private DataDirectoryFormat() {}

  /**
   * Checks the format, before anything is modified.
   *
   * @throws IOException if a later version wrote the directory
   */
  static void check(Path root) throws IOException {
    Path file = root.resolve(FILE_NAME);
    if (Files.notExists(file)) {
      return;
    }
    String text = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).strip();
    if (!text.matches("[0-9]{1," + DIGITS + "}")) {
      throw new IOException(file + " is damaged: it must contain a number, such as " + NEWEST);
    }
    if (Integer.parseInt(text) > NEWEST) {
      throw new IOException(
          ("data directory %s has format %s, but this version of Troupe supports formats up"
                  + " to %d: use the version that wrote it, or a newer one")
              .formatted(root, text, NEWEST));
    }
  }

  /**
   * Records the newest format. From then on, the directory requires this version or a later one.
   */
  static void markCurrent(Path root) throws IOException {
    Path file = root.resolve(FILE_NAME);
    String newest = NEWEST + "\n";
    if (Files.notExists(file) || !Files.readString(file).equals(newest)) {
      DurableFileWriter.write(root, FILE_NAME, newest);
    }
  }
}
