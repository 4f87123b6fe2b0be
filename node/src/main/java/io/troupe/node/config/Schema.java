package io.troupe.node.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys that exist and their types, read off the documented defaults: a default of {@code 5s}
 * makes a duration, of {@code 64MiB} a size, of {@code 8} a number. So a new key needs no second
 * place to be declared in.
 */
final class Schema {
  private static final Logger LOG = LoggerFactory.getLogger(Schema.class);
  private static final String ROOT = "troupe";

  /** Below it Pekko's own keys are passed through. */
  private static final String FREE = ROOT + ".dispatchers";

  /** Of the letters of a name. */
  private static final int MAX_SLIPS = 2;

  private final Config defaults;
  private final Config inner;

  /**
   * Makes one.
   *
   * @param defaults documented
   * @param inner further ones, which are taken with a warning
   */
  Schema(Config defaults, Config inner) {
    this.defaults = defaults;
    this.inner = inner;
  }

  /**
   * Throws {@link ConfigurationException} for the first key under {@code troupe} that does not fit.
   */
  void check(Config overrides, String source) {
    overrides.root().forEach((key, value) -> checkFirstPart(key, value, source));
    if (!overrides.hasPath(ROOT)) {
      return;
    }
    if (overrides.getValue(ROOT).valueType() != ConfigValueType.OBJECT) {
      throw new ConfigurationException(ROOT + " in " + source + " must be an object");
    }
    for (Map.Entry<String, ConfigValue> e : overrides.getConfig(ROOT).entrySet()) {
      String key = ROOT + "." + e.getKey();
      if (key.startsWith(FREE + ".")) {
        continue;
      }
      checkKey(key, e.getValue(), source);
    }
  }

  /**
   * Other names may be a file's own, for keys to refer to, or those of a library; one that is
   * nearly ours is a typing error, and what stands below it would be ignored.
   */
  private void checkFirstPart(String key, ConfigValue value, String source) {
    for (String known : defaults.root().keySet()) {
      if (!defaults.root().containsKey(key) && distance(key, known) <= MAX_SLIPS) {
        throw new ConfigurationException(
            "unknown key " + key + where(value, source) + "; did you mean " + known + "?");
      }
    }
  }

  /** How many letters are missing, too many or wrong (Levenshtein). */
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

  private void checkKey(String key, ConfigValue value, String source) {
    boolean isInner = !defaults.hasPathOrNull(key) && inner.hasPathOrNull(key);
    if (isInner) {
      LOG.warn(
          "key={}{} event=inner-setting hint=\"this internal setting is applied, but a"
              + " later release may ignore it; remove it if possible\"",
          key,
          where(value, source));
    } else if (!defaults.hasPathOrNull(key)) {
      throw new ConfigurationException(
          "unknown key " + key + where(value, source) + suggestion(key));
    }
    ConfigValue expected = (isInner ? inner : defaults).getValue(key);
    Kind kind = Kind.of(expected);
    if (!kind.accepts(value)) {
      throw new ConfigurationException(
          key
              + where(value, source)
              + " must be "
              + kind.description
              + ", not "
              + value.render()
              + " (default: "
              + expected.unwrapped()
              + ")");
    }
  }

  private static String where(ConfigValue value, String source) {
    int line = source.equals(Origin.COMMAND_LINE) ? 0 : value.origin().lineNumber();
    return " in " + source + (line > 0 ? " line " + line : "");
  }

  /** Names the keys of the deepest section that exists, since a typing error is the usual cause. */
  private String suggestion(String key) {
    List<String> parts = ConfigUtil.splitPath(key);
    for (int n = parts.size() - 1; n > 0; n--) {
      String section = ConfigUtil.joinPath(parts.subList(0, n));
      if (defaults.hasPath(section)
          && defaults.getValue(section).valueType() == ConfigValueType.OBJECT) {
        return "; "
            + section
            + " has: "
            + String.join(", ", defaults.getObject(section).keySet().stream().sorted().toList());
      }
    }
    return "";
  }

  private enum Kind {
    DURATION("a duration such as 500ms or 5s"),
    SIZE("a size such as 64KiB or 1GiB"),
    NUMBER("a number, 0 or more"),
    BOOLEAN("true or false"),
    TEXT("text"),
    LIST("a list"),
    OBJECT("an object");

    private static final String PROBE = "v";
    private final String description;

    Kind(String description) {
      this.description = description;
    }

    static Kind of(ConfigValue v) {
      return switch (v.valueType()) {
        case NUMBER -> NUMBER;
        case BOOLEAN -> BOOLEAN;
        case LIST -> LIST;
        case OBJECT -> OBJECT;
        case NULL -> TEXT;
        case STRING -> {
          String text = String.valueOf(v.unwrapped());
          boolean unit = !text.isEmpty() && Character.isDigit(text.charAt(0));
          yield unit && DURATION.accepts(v) ? DURATION : unit && SIZE.accepts(v) ? SIZE : TEXT;
        }
      };
    }

    boolean accepts(ConfigValue v) {
      Config c = v.atKey(PROBE);
      try {
        switch (this) {
          case DURATION -> {
            Duration time = c.getDuration(PROBE); // only 0 is the same in every unit
            return time.isZero() || (v.valueType() == ConfigValueType.STRING && time.isPositive());
          }
          case SIZE -> {
            return c.getBytes(PROBE) >= 0;
          }
          case NUMBER -> {
            return c.getNumber(PROBE).doubleValue() >= 0;
          }
          case BOOLEAN -> c.getBoolean(PROBE);
          case TEXT -> c.getString(PROBE);
          case LIST -> c.getList(PROBE);
          case OBJECT -> c.getObject(PROBE);
        }
        return true;
      } catch (ConfigException e) {
        return false;
      }
    }
  }
}
