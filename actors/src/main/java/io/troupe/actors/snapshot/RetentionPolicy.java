package io.troupe.actors.snapshot;

import io.troupe.actors.schema.AddedInLaterRelease;
import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Which snapshots or backups to keep. {@code 24h,7d,4w} keeps the newest one of each of the last 24
 * hours, 7 days and 4 weeks that have any. Days and longer periods follow the calendar in UTC, or
 * in the zone that the policy names, as in {@code 7d,4w@Europe/Berlin}. The newest item is always
 * kept.
 *
 * @param zone the id of a time zone; empty for UTC
 */
public record RetentionPolicy(List<Rule> rules, @AddedInLaterRelease String zone) {
  private static final Pattern RULE = Pattern.compile("([0-9]{1,6})([a-z]*)");

  /** The calendar period of a rule. */
  public enum Period {
    /** Each item is a period of its own. */
    ITEM(""),
    MINUTE("min"),
    HOUR("h"),
    DAY("d"),
    WEEK("w"),
    MONTH("m"),
    YEAR("y");

    private final String suffix;

    Period(String suffix) {
      this.suffix = suffix;
    }

    private long numberOf(Instant time, int position, ZoneId zone) {
      LocalDate day = LocalDate.ofInstant(time, zone);
      return switch (this) {
        case ITEM -> position;
        case MINUTE -> Math.floorDiv(time.getEpochSecond(), 60);
        case HOUR -> Math.floorDiv(time.getEpochSecond(), 3600);
        case DAY -> day.toEpochDay();
        case WEEK -> day.with(DayOfWeek.MONDAY).toEpochDay();
        case MONTH -> day.withDayOfMonth(1).toEpochDay();
        case YEAR -> day.getYear();
      };
    }
  }

  /** Keeps the newest item of each of the last {@code count} periods that have an item. */
  public record Rule(int count, Period period) {}

  public RetentionPolicy {
    rules = List.copyOf(rules);
  }

  /**
   * Parses a list such as {@code 24h,7d,4w}.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public static RetentionPolicy parse(String text) {
    List<Rule> rules = new ArrayList<>();
    String[] rulesAndZone = text.split("@", 2);
    for (String part : rulesAndZone[0].split(",", -1)) {
      Matcher rule = RULE.matcher(part.strip());
      Optional<Period> period =
          rule.matches()
              ? Arrays.stream(Period.values()).filter(p -> p.suffix.equals(rule.group(2))).findAny()
              : Optional.empty();
      if (period.isEmpty()
          || Integer.parseInt(rule.group(1)) == 0
          || rules.stream().anyMatch(r -> r.period == period.get())) {
        throw new IllegalArgumentException(
            "invalid retention: give positive counts such as 24h,7d,4w, with each unit (min, h, d, w,"
                + " m for months, y) at most once; a count without a unit keeps that many of the newest");
      }
      rules.add(new Rule(Integer.parseInt(rule.group(1)), period.get()));
    }
    return new RetentionPolicy(rules, rulesAndZone.length == 1 ? "" : parseZone(rulesAndZone[1]));
  }

  private static String parseZone(String text) {
    try {
      return ZoneId.of(text.strip()).getId();
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(
          "invalid retention: unknown time zone after @; give one as in 24h,7d,4w@Europe/Berlin",
          e);
    }
  }

  /** Spells out the policy, as in "the newest of each of the last 60 months (UTC)". */
  public String describe() {
    return rules.stream().map(this::describe).collect(Collectors.joining(", and "));
  }

  private String describe(Rule rule) {
    return rule.period == Period.ITEM
        ? "the newest " + rule.count
        : "the newest of each of the last %d %s%s%s"
            .formatted(
                rule.count,
                rule.period.name().toLowerCase(Locale.ROOT),
                rule.count == 1 ? "" : "s",
                rule.period == Period.MINUTE || rule.period == Period.HOUR
                    ? ""
                    : " (" + (zone.isEmpty() ? "UTC" : zone) + ")");
  }

  /** Returns the most items that the policy keeps. */
  public int maxKept() {
    return rules.stream().mapToInt(Rule::count).sum();
  }

  /**
   * Returns the items that no rule keeps, oldest first.
   *
   * @param items oldest first
   */
  public <T> List<T> expired(List<T> items, Function<T, Instant> time) {
    ZoneId calendar = zone.isEmpty() ? ZoneOffset.UTC : ZoneId.of(zone);
    BitSet kept = new BitSet();
    for (Rule rule : rules) {
      Set<Long> periods = new HashSet<>();
      for (int i = items.size() - 1; i >= 0 && periods.size() < rule.count; i--) {
        if (periods.add(rule.period.numberOf(time.apply(items.get(i)), i, calendar))) {
          kept.set(i);
        }
      }
    }
    return IntStream.range(0, items.size() - 1)
        .filter(i -> !kept.get(i))
        .mapToObj(items::get)
        .toList();
  }

  /** Returns the text that {@link #parse} accepts. */
  @Override
  public String toString() {
    return rules.stream().map(r -> r.count + r.period.suffix).collect(Collectors.joining(","))
        + (zone.isEmpty() ? "" : "@" + zone);
  }
}
