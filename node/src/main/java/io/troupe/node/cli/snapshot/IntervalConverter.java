package io.troupe.node.cli.snapshot;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.snapshot.SnapshotSchedule;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Reads the interval of a schedule. It has no unit {@code m}, which means months in a retention
 * policy.
 */
public final class IntervalConverter implements ITypeConverter<Duration> {
  private static final Pattern INTERVAL = Pattern.compile("([0-9]{1,6})([a-z]+)");

  private record IntervalUnit(String suffix, long seconds) {}

  private static final List<IntervalUnit> UNITS =
      List.of(
          new IntervalUnit("w", 604_800),
          new IntervalUnit("d", 86_400),
          new IntervalUnit("h", 3_600),
          new IntervalUnit("min", 60),
          new IntervalUnit("s", 1));

  @Override
  public Duration convert(String text) {
    Matcher parts = INTERVAL.matcher(text);
    return UNITS.stream()
        .filter(unit -> parts.matches() && unit.suffix().equals(parts.group(2)))
        .findAny()
        .map(unit -> Duration.ofSeconds(unit.seconds() * Long.parseLong(parts.group(1))))
        .filter(every -> every.compareTo(SnapshotSchedule.MIN_INTERVAL) >= 0)
        .orElseThrow(
            () ->
                new TypeConversionException(
                    "'"
                        + FileNameTextEncoding.escape(text)
                        + "' is not an interval such as 30s, 15min, 1h, 1d or 1w"));
  }

  /** Uses the largest unit that divides the interval. */
  public static String format(Duration interval) {
    IntervalUnit unit =
        UNITS.stream()
            .filter(u -> interval.toSeconds() % u.seconds() == 0)
            .findFirst()
            .orElseThrow();
    return interval.toSeconds() / unit.seconds() + unit.suffix();
  }
}
