package io.troupe.actors.policy;

import com.typesafe.config.Config;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Parses the labels of nodes, such as {@code disk=ssd}. */
public final class NodeLabels {
  private static final String SETTING = "troupe.node.labels";

  /** Limited because the DIR stores the labels, and every node gets them. */
  private static final int MAX_LABELS = 16;

  private static final Pattern LABEL = Pattern.compile("[\\w./-]{1,63}=[\\w./-]{1,63}");

  /** The reserved label whose value is the node's {@code troupe.node.site}. */
  public static final String SITE_KEY = "troupe.site";

  private static final String SITE_PREFIX = SITE_KEY + "=";

  private NodeLabels() {}

  /** Returns the site among a node's labels; empty if it has none. */
  public static String siteIn(List<String> labels) {
    for (String label : labels) {
      if (label.startsWith(SITE_PREFIX)) {
        return label.substring(SITE_PREFIX.length());
      }
    }
    return "";
  }

  /**
   * Returns this node's labels as {@code key=value}, sorted by key.
   *
   * @throws IllegalArgumentException if they are malformed
   */
  public static List<String> of(Config config) {
    if (!config.hasPath(SETTING)) {
      return List.of();
    }

    return parse(split(config.getString(SETTING)), SETTING).entrySet().stream()
        .map(e -> e.getKey() + "=" + e.getValue())
        .toList();
  }

  /** Splits a comma-separated list. */
  public static List<String> split(String labels) {
    return Arrays.stream(labels.split(",", -1))
        .map(String::strip)
        .filter(l -> !l.isEmpty())
        .toList();
  }

  /**
   * Returns the values by key, sorted.
   *
   * @param source names the labels' origin in an error message
   * @throws IllegalArgumentException if they are malformed
   */
  public static Map<String, String> parse(List<String> labels, String source) {
    if (labels.size() > MAX_LABELS) {
      throw new IllegalArgumentException(source + " must have at most " + MAX_LABELS + " labels");
    }
    Map<String, String> values = new TreeMap<>();
    for (String label : labels) {
      if (!LABEL.matcher(label).matches()) {
        throw new IllegalArgumentException(
            "%s must have labels like disk=ssd, with 1 to 63 letters, digits or . _ / - on each side, not \"%s\""
                .formatted(source, label));
      }
      String key = label.substring(0, label.indexOf('='));
      if (values.put(key, label.substring(key.length() + 1)) != null) {
        throw new IllegalArgumentException(source + " must not have the key " + key + " twice");
      }
    }
    return Collections.unmodifiableMap(values);
  }

  /** Returns the values of labels that their node has validated. */
  public static Map<String, String> byKey(List<String> labels) {
    Map<String, String> values = new TreeMap<>();
    for (String label : labels) {
      int equals = label.indexOf('=');
      values.put(label.substring(0, equals), label.substring(equals + 1));
    }
    return values;
  }
}
