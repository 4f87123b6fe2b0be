package io.troupe.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** The Git checkout in which the tests run. */
final class GitCheckout {
  /**
   * A number derived from the content of the current commit, so that a rerun repeats a failure
   * while the next commit tests something else. Outside of a checkout it is constant.
   */
  static final int FINGERPRINT = treeHash().hashCode();

  private GitCheckout() {}

  private static String treeHash() {
    var git = new ProcessBuilder("git", "rev-parse", "HEAD^{tree}");
    try (var out = git.redirectError(ProcessBuilder.Redirect.DISCARD).start().getInputStream()) {
      return new String(out.readAllBytes(), StandardCharsets.US_ASCII).strip();
    } catch (IOException gitIsNotInstalled) {
      return "";
    }
  }
}
