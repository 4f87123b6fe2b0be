package io.troupe.node.config;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes typing errors, and translates common spellings of units into those of HOCON. */
public final class ConfigSpellingNormalizer {
  private static final int MAX_EDITS = 2;
  private static final Pattern SIZE = Pattern.compile("([0-9.]+) *([kmgtpe])(ib|i|b)");

  private ConfigSpellingNormalizer() {}

  /** Accepts a unit in any case: {@code 1gib} becomes {@code 1GiB}. Does not validate. */
  public static String size(String typed) {
    String text = typed.strip().toLowerCase(Locale.ROOT);
    Matcher size = SIZE.matcher(text);
    if (!size.matches()) {
      return text;
    }
    String unit = size.group(2).toUpperCase(Locale.ROOT) + size.group(3).replace('b', 'B');
    return size.group(1) + (unit.equals("KB") ? "kB" : unit);
  }

  /** Accepts a unit in any case, and {@code sec}, {@code min} and {@code hr}. Does not validate. */
  static String duration(String typed) {
    if (typed.strip().endsWith("M")) {
      return typed; // stays invalid: it can mean months, as in systemd
    }
    return typed.strip().toLowerCase(Locale.ROOT).replaceFirst("((s)ec|(m)in|(h)r)s?$", "$2$3$4");
  }

  /** Whether {@code typed} is probably meant as the lower-case name {@code known}. */
  public static boolean resembles(String typed, String known) {
    return distance(typed.toLowerCase(Locale.ROOT), known) <= MAX_EDITS;
  }

  /** Returns the Levenshtein distance. */
  private static int distance(String a, String b) {
    int[] row = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int swapped = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(swapped, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[b.length()];
  }
}
