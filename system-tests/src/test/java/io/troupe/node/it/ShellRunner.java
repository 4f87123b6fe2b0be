package io.troupe.node.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Runs shell command lines with a timeout. */
final class ShellRunner {
  private static final long LIMIT_SECONDS = 120;

  /** Exit status and everything printed. */
  record Outcome(int status, String output) {}

  private ShellRunner() {}

  /** Runs a shell command line in the directory. */
  static Outcome attempt(Path directory, String commandLine) {
    return attempt(directory, commandLine, LIMIT_SECONDS);
  }

  private static Outcome attempt(Path directory, String commandLine, long limitSeconds) {
    try {
      Path output = Files.createTempFile("shell", ".out");
      try {
        Process p =
            new ProcessBuilder("/bin/sh", "-c", commandLine)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        boolean ended = p.waitFor(limitSeconds, TimeUnit.SECONDS);
        if (!ended) {
          p.destroyForcibly();
        }
        String text = Files.readString(output, StandardCharsets.ISO_8859_1);
        if (!ended) {
          throw new AssertionError("over " + limitSeconds + " s: " + commandLine + "\n" + text);
        }
        return new Outcome(p.exitValue(), text);
      } finally {
        Files.delete(output);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Runs a command line that has to succeed, and returns what it printed. */
  static String run(Path directory, String commandLine) {
    return run(directory, commandLine, LIMIT_SECONDS);
  }

  static String run(Path directory, String commandLine, long limitSeconds) {
    Outcome o = attempt(directory, commandLine, limitSeconds);
    if (o.status() != 0) {
      throw new AssertionError("status " + o.status() + ": " + commandLine + "\n" + o.output());
    }
    return o.output();
  }
}
