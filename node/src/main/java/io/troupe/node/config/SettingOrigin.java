package io.troupe.node.config;

import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigValue;

/** Describes where a setting was defined. */
public final class SettingOrigin {
  static final String COMMAND_LINE = "the command line";
  private static final String DEFAULT = "default";

  private SettingOrigin() {}

  /** Returns {@code default}, a file with a line number, or the command line. */
  public static String of(ConfigValue value) {
    ConfigOrigin origin = value.origin();
    if (isDefault(value)) {
      return DEFAULT;
    }
    return origin.filename() == null
        ? COMMAND_LINE
        : origin.filename() + (origin.lineNumber() > 0 ? " line " + origin.lineNumber() : "");
  }

  /** Whether the value is a built-in default. */
  public static boolean isDefault(ConfigValue value) {
    return value.origin().resource() != null;
  }
}
