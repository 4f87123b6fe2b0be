package io.troupe.bench.smb;

import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The result of one test of smbtorture.
 *
 * @param reason why the test did not pass, on one line; empty if it passed
 */
record TortureResult(String test, boolean hasPassed, String reason) {
  private static final Pattern VERDICT =
      Pattern.compile("^(success|failure|error|skip): \\S+(?: \\[\\n(.*))?", Pattern.MULTILINE);

  /** Reads the test's output, which is in the subunit format. */
  static TortureResult parse(String test, String output) {
    Matcher verdict = VERDICT.matcher(output);
    if (!verdict.find()) {
      return new TortureResult(
          test,
          false,
          "no result: " + output.strip().lines().reduce("", (earlier, later) -> later));
    }
    return verdict.group(1).equals("success")
        ? new TortureResult(test, true, "")
        : new TortureResult(
            test, false, verdict.group(1) + ": " + Objects.toString(verdict.group(2), ""));
  }
}
