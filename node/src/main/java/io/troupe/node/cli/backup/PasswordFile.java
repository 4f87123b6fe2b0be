package io.troupe.node.cli.backup;

import io.troupe.backup.repository.PasswordNormalizer;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** A file whose first line is the password of a repository. */
final class PasswordFile {
  private static final int MAX_INSPECTED_CHARS = 4096;
  private final Path path;
  private final String firstLine;
  private final boolean hasMoreText;

  private PasswordFile(Path path, String firstLine, boolean hasMoreText) {
    this.path = path;
    this.firstLine = firstLine;
    this.hasMoreText = hasMoreText;
  }

  /** Reads the file once, because it may be a pipe. */
  static PasswordFile read(Path path) throws IOException {
    try (BufferedReader lines = Files.newBufferedReader(path)) {
      String line = lines.readLine();
      if (line == null || line.isEmpty()) {
        throw empty(path);
      }
      return new PasswordFile(path, line, hasMoreText(lines));
    } catch (CharacterCodingException e) {
      throw new CommandFailedException(
          path + " is not UTF-8 text; encode a binary key with base64", e);
    }
  }

  /** Never waits, because a terminal or a pipe may stay open after the password. */
  private static boolean hasMoreText(BufferedReader rest) {
    try {
      for (int i = 0; i < MAX_INSPECTED_CHARS && rest.ready(); i++) {
        if (!Character.isWhitespace(rest.read())) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      return e instanceof CharacterCodingException;
    }
  }

  private static CommandFailedException empty(Path path) {
    return new CommandFailedException(
        "the first line of " + path + " is empty; write the password there");
  }

  /** Returns the first line as it is. The repository normalizes it. */
  String password() {
    return firstLine;
  }

  private boolean isPemHeader() {
    return PasswordNormalizer.normalize(firstLine).matches("-{4,5} ?BEGIN .*");
  }

  /** Refuses a file that cannot be meant as a new password, and warns about a doubtful one. */
  void checkAsNew(Consumer<String> warnings) {
    if (PasswordNormalizer.normalize(firstLine).isEmpty()) {
      throw empty(path);
    }
    if (isPemHeader()) {
      throw new CommandFailedException(
          "only the first line of %s would be the password, and it is a PEM header that everybody knows; create a password with head -c 24 /dev/urandom | base64"
              .formatted(path));
    }
    if (hasMoreText) {
      warnings.accept(
          "only the first line of %s is the password, and its other lines are ignored; if you meant another line, run troupe backup password"
              .formatted(path));
    }
  }

  /** Warns about a password in use that protects nothing. */
  void checkAsExisting(Consumer<String> warnings) {
    if (isPemHeader()) {
      warnings.accept(
          "the password is the PEM header in the first line of %s, which everybody knows; change it with troupe backup password"
              .formatted(path));
    }
  }
}
