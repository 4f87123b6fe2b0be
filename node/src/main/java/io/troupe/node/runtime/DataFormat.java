package io.troupe.node.runtime;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The number of the form in which a data directory is written, in its file {@code format}: 1 (no
 * such file) up to commit 1ef71b5, 2 since serialized records have lengths, 3 since files move from
 * one OSD to another. Every earlier one is read, and goes on in the newest; a later one is left
 * alone.
 */
final class DataFormat {
  static final int NEWEST = 3;

  private static final String NAME = "format";
  private static final int DIGITS = 9;

  private DataFormat() {}

  /**
   * Looks before anything is changed.
   *
   * @throws IOException where the directory was written by a later version
   */
  static void check(Path root) throws IOException {
    Path file = root.resolve(NAME);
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

  /** From now on what is written needs this version, or a later one. */
  static void begin(Path root) throws IOException {
    Path file = root.resolve(NAME);
    String newest = NEWEST + "\n";
    if (Files.notExists(file) || !Files.readString(file).equals(newest)) {
      DurableFile.write(root, NAME, newest);
    }
  }
}
