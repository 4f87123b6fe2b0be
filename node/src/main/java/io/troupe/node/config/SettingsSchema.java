package io.troupe.node.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import com.typesafe.config.ConfigValueType;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The valid keys and their types, inferred from the documented defaults: {@code 5s} implies a
 * duration, {@code 64MiB} a size, and {@code 8} a number. A new key therefore needs no separate
 * declaration.
 */
final class SettingsSchema {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsSchema.class);
  private static final String ROOT = "troupe";

  /** Keys in this section go to Pekko unchecked. */
  private static final String PASS_THROUGH_SECTION = ROOT + ".dispatchers";

  /** HOCON takes these for part of the value. */
  private static final Pattern WRONG_QUOTES =
      Pattern.compile("['„\\p{Pi}\\p{Pf}].*['\\p{Pi}\\p{Pf}]");

  private static final Pattern SWITCH = Pattern.compile("(?i)true|false|on|off|yes|no|auto");

  private final Config defaults;
  private final Config internalDefaults;

  /**
   * Creates a schema.
   *
   * @param defaults the documented settings and their aliases
   * @param internalDefaults internal settings, which are accepted with a warning
   */
  SettingsSchema(Config defaults, Config internalDefaults) {
    this.defaults = defaults;
    this.internalDefaults = internalDefaults;
  }

  /**
   * Returns the overrides with their units and booleans spelled as HOCON requires.
   *
   * @param others overrides from another source, which may refer to variables defined in this one
   * @throws ConfigurationException for the first key that is unknown or has an invalid value
   */
  Config check(Config overrides, String source, Config others) {
    for (Map.Entry<String, ConfigValue> e : overrides.root().entrySet()) {
      if (!defaults.root().containsKey(e.getKey())
          && !isVariable(e.getKey(), overrides)
          && !isVariable(e.getKey(), others)) {
        checkFirstPart(e.getKey(), e.getValue(), source);
        checkPrefix(e.getKey(), e.getValue(), source);
      }
    }
    if (!overrides.hasPath(ROOT)) {
      return overrides;
    }
    if (overrides.getValue(ROOT).valueType() != ConfigValueType.OBJECT) {
      throw new ConfigurationException(ROOT + " in " + source + " must be an object");
    }
    Config checked = overrides;
    for (Map.Entry<String, ConfigValue> e : overrides.getConfig(ROOT).entrySet()) {
      String key = ROOT + "." + e.getKey();
      if (key.startsWith(PASS_THROUGH_SECTION + ".")) {
        continue;
      }
      checked = checked.withValue(key, checkKey(key, e.getValue(), source));
    }
    return checked;
  }

  /**
   * Rejects a top-level name that resembles a known one, because the settings below the typo would
   * be ignored. Other names may be variables or belong to a library.
   */
  private void checkFirstPart(String key, ConfigValue value, String source) {
    for (String known : defaults.root().keySet()) {
      if (ConfigSpellingNormalizer.resembles(key, known)) {
        throw new ConfigurationException(
            "unknown key " + key + where(value, source) + "; did you mean " + known + "?");
      }
    }
  }

  /**
   * Refuses a setting that lacks {@code troupe.}, because nothing would read it. A key that only
   * resembles a setting gets a warning, because it may be an unused variable or another program's.
   */
  private void checkPrefix(String first, ConfigValue value, String source) {
    Config section = value.atKey(first);
    List<String> keys = section.isResolved() ? keysOf(section).toList() : List.of(first);
    for (String key : keys) {
      String suffix = "." + key.toLowerCase(Locale.ROOT);
      List<String> suggestions =
          Stream.of(defaults, internalDefaults)
              .flatMap(known -> keysOf(known.withOnlyPath(ROOT)))
              .filter(name -> name.endsWith(suffix) && !name.startsWith(PASS_THROUGH_SECTION))
              .distinct()
              .toList();
      if (suggestions.contains(ROOT + suffix)) {
        throw new ConfigurationException(
            "unknown key " + key + where(value, source) + "; did you mean " + ROOT + suffix + "?");
      }
      if (!suggestions.isEmpty() || defaults.getObject(ROOT).containsKey(first)) {
        LOG.warn(
            "key={}{} event=ignored-setting hint=\"give the full name, such as {}\"",
            key,
            where(value, source),
            suggestions.isEmpty()
                ? ROOT + "." + first + ".NAME"
                : String.join(" or ", suggestions));
      }
    }
  }

  private static Stream<String> keysOf(Config config) {
    return config.entrySet().stream().map(Map.Entry::getKey).sorted();
  }

  /** Whether a substitution refers to this top-level name, which makes the name a variable. */
  private static boolean isVariable(String name, Config overrides) {
    return Pattern.compile("\\$\\{\\??" + Pattern.quote(name) + "[.}]")
        .matcher(overrides.root().render(ConfigRenderOptions.concise()))
        .find();
  }

  private ConfigValue checkKey(String key, ConfigValue value, String source) {
    boolean isInternal = !defaults.hasPathOrNull(key) && internalDefaults.hasPathOrNull(key);
    if (isInternal) {
      LOG.warn(
          "key={}{} event=inner-setting hint=\"this internal setting is applied, but a"
              + " later release may ignore it; remove it if possible\"",
          key,
          where(value, source));
    } else if (!defaults.hasPathOrNull(key)) {
      throw new ConfigurationException(
          "unknown key " + key + where(value, source) + suggestion(key));
    }
    ConfigValue expected = (isInternal ? internalDefaults : defaults).getValue(key);
    ValueType valueType = ValueType.of(expected);
    ConfigValue checked = value;
    if (ValueType.TEXT.accepts(value) && value.unwrapped() instanceof String text) {
      checkText(text, key + where(value, source));
      checked = ConfigValueFactory.fromAnyRef(respell(text, expected)).withOrigin(value.origin());
    }
    if (!valueType.accepts(checked)) {
      throw new ConfigurationException(
          key
              + where(value, source)
              + " must be "
              + valueType.description
              + ", not "
              + value.render()
              + " (default: "
              + expected.unwrapped()
              + ")");
    }
    return checked;
  }

  private static void checkText(String text, String setting) {
    if (text.indexOf('\uFFFD') >= 0) {
      throw new ConfigurationException(setting + " is not UTF-8 text: save it as UTF-8");
    }
    if (WRONG_QUOTES.matcher(text).matches()) {
      throw new ConfigurationException(
          setting + " has the wrong quotation marks in " + text + ": use plain double quotes (\")");
    }
  }

  private static String respell(String text, ConfigValue expected) {
    if (SWITCH.matcher(text).matches()
        && SWITCH.matcher(String.valueOf(expected.unwrapped())).matches()) {
      return text.toLowerCase(Locale.ROOT);
    }
    ValueType valueType = ValueType.of(expected);
    if (valueType.accepts(ConfigValueFactory.fromAnyRef(text))) {
      return text;
    }
    return switch (valueType) {
      case DURATION -> ConfigSpellingNormalizer.duration(text);
      case SIZE -> ConfigSpellingNormalizer.size(text);
      case NUMBER, BOOLEAN, TEXT, LIST, OBJECT -> text;
    };
  }

  private static String where(ConfigValue value, String source) {
    int line = source.equals(SettingOrigin.COMMAND_LINE) ? 0 : value.origin().lineNumber();
    return " in " + source + (line > 0 ? " line " + line : "");
  }

  /** Names the keys of the deepest section that exists, since a typing error is the usual cause. */
  private String suggestion(String key) {
    List<String> parts = ConfigUtil.splitPath(key);
    for (int n = parts.size() - 1; n > 0; n--) {
      String section = ConfigUtil.joinPath(parts.subList(0, n));
      if (defaults.hasPath(section)
          && defaults.getValue(section).valueType() == ConfigValueType.OBJECT) {
        List<String> names =
            defaults.getObject(section).keySet().stream()
                .filter(name -> !SettingAliases.isAlias(section + "." + name))
                .sorted()
                .toList();
        return "; " + section + " has: " + String.join(", ", names);
      }
    }
    return "";
  }

  private enum ValueType {
    DURATION("a duration such as 500ms or 5s"),
    SIZE("a size such as 64KiB or 1GiB"),
    NUMBER("a number, 0 or more"),
    BOOLEAN("true or false"),
    TEXT("text"),
    LIST("a list"),
    OBJECT("an object");

    private static final String PROBE = "v";
    private final String description;

    ValueType(String description) {
      this.description = description;
    }

    static ValueType of(ConfigValue v) {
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
