package io.troupe.node.cli;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Numbers as people say them. */
final class Words {
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\\\]");

  private Words() {}

  /** 1 set, 2 sets. */
  static String count(long number, String one) {
    return number + " " + one + (number == 1 ? "" : "s");
  }

  /** What others have named, so that it cannot pass for lines of its own. */
  static String oneLine(String text) {
    return CONTROL
        .matcher(text)
        .replaceAll(
            found -> Matcher.quoteReplacement("\\x%02x".formatted((int) found.group().charAt(0))));
  }
}
