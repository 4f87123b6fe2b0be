package io.troupe.actors.policy;

import com.typesafe.config.Config;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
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

  /** Stands for the absence of sites on the command line, so no site can have this name. */
  public static final String NO_SITE = "none";

  private static final Pattern SITE = Pattern.compile("[\\w.-]{1,63}");

  /** The reserved label whose value is an OSD's {@code troupe.osd.cache-size} in bytes. */
  private static final String CACHE_KEY = "troupe.cache";

  private static final Pattern CACHE_LABEL =
      Pattern.compile(Pattern.quote(CACHE_KEY) + "=([0-9]{1,18})");

  private static final String CACHE_SETTING = "troupe.osd.cache-size";

  /** The reserved label of {@code troupe.osd.cache-only}; absent for the value {@code auto}. */
  private static final String CACHE_ONLY_KEY = "troupe.cache-only";

  private static final String CACHE_ONLY_SETTING = "troupe.osd.cache-only";

  private NodeLabels() {}

  /** Whether the labels are those of an OSD that must store nothing but its cache. */
  public static boolean isCacheOnly(List<String> labels) {
    return labels.contains(CACHE_ONLY_KEY + "=true");
  }

  /** Whether an OSD has a cache, and its operator has not said that it is meant for data too. */
  public static boolean mayBeCacheOnly(List<String> labels) {
    return cacheBytesIn(labels) > 0 && !labels.contains(CACHE_ONLY_KEY + "=false");
  }

  /** Returns the size of the cache among a node's labels; 0 if it has none. */
  public static long cacheBytesIn(List<String> labels) {
    for (String label : labels) {
      Matcher cache = CACHE_LABEL.matcher(label);
      if (cache.matches()) {
        return Long.parseLong(cache.group(1));
      }
    }
    return 0;
  }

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
   * Returns this node's labels and site as {@code key=value}, sorted by key.
   *
   * @throws IllegalArgumentException if they are malformed
   */
  public static List<String> of(Config config) {
    Map<String, String> labels =
        new TreeMap<>(
            parse(split(config.hasPath(SETTING) ? config.getString(SETTING) : ""), SETTING));
    String site = site(config, "troupe.node.site");
    if (!site.isEmpty()) {
      labels.put(SITE_KEY, site);
    }
    labels.remove(CACHE_KEY);
    if (config.hasPath(CACHE_SETTING) && config.getBytes(CACHE_SETTING) > 0) {
      labels.put(CACHE_KEY, config.getBytes(CACHE_SETTING).toString());
    }
    labels.remove(CACHE_ONLY_KEY);
    String cacheOnly =
        config.hasPath(CACHE_ONLY_SETTING) ? config.getString(CACHE_ONLY_SETTING) : "auto";
    switch (cacheOnly) {
      case "auto" -> {}
      case "off", "false", "no" -> labels.put(CACHE_ONLY_KEY, "false");
      case "on", "true", "yes" -> {
        if (!labels.containsKey(CACHE_KEY)) {
          throw new IllegalArgumentException(
              CACHE_ONLY_SETTING + " must not be on without " + CACHE_SETTING);
        }
        labels.put(CACHE_ONLY_KEY, "true");
      }
      default ->
          throw new IllegalArgumentException(
              "%s must be on, off or auto, not \"%s\"".formatted(CACHE_ONLY_SETTING, cacheOnly));
    }
    return labels.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList();
  }

  /**
   * Returns the site that a setting names; empty if there is none.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static String site(Config config, String setting) {
    String site = config.hasPath(setting) ? config.getString(setting) : "";
    if (!site.isEmpty() && !isSiteName(site)) {
      throw new IllegalArgumentException(
          "%s must be one name of up to 63 letters, digits or . _ - other than %s, not \"%s\""
              .formatted(setting, NO_SITE, site));
    }
    return site;
  }

  public static boolean isSiteName(String name) {
    return SITE.matcher(name).matches() && !name.equals(NO_SITE);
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
