package io.troupe.backup.repository;

import java.text.Normalizer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Removes the differences between copies of a password that the user cannot see. */
public final class PasswordNormalizer {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private PasswordNormalizer() {}

  /** Drops a byte order mark and surrounding white space, and composes accents (NFC). */
  public static String normalize(String line) {
    String text = line.startsWith(BYTE_ORDER_MARK) ? line.substring(1) : line;
    return Normalizer.normalize(text.strip(), Normalizer.Form.NFC);
  }

  /**
   * Returns the forms with which a key may have been encrypted, the most likely first. Release 0.3
   * used the line as it was, and the user may have retyped that line since.
   */
  static List<String> candidates(String line) {
    String normal = normalize(line);
    Set<String> forms = new LinkedHashSet<>(List.of(normal, line));
    for (String text : List.of(normal, Normalizer.normalize(normal, Normalizer.Form.NFD))) {
      forms.addAll(List.of(text, text + " ", BYTE_ORDER_MARK + text, BYTE_ORDER_MARK + text + " "));
    }
    forms.remove("");
    return List.copyOf(forms);
  }
}
