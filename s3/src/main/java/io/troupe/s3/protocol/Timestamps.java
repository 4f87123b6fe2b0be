package io.troupe.s3.protocol;

import io.troupe.actors.fs.FileTime;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;

/** The time formats of headers and documents. */
public final class Timestamps {
  private static final DateTimeFormatter HEADER =
      DateTimeFormatter.ofPattern("EEE, dd MMM uuuu HH:mm:ss 'GMT'", Locale.US)
          .withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter XML =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.US)
          .withZone(ZoneOffset.UTC);
  private static final long END_OF_YEAR_9999 = 253_402_300_799L;

  private Timestamps() {}

  /** Returns a file's time in whole seconds, within the range that clients can parse. */
  public static Instant of(FileTime time) {
    return Instant.ofEpochSecond(Math.clamp(time.seconds(), 0, END_OF_YEAR_9999));
  }

  public static String forHeader(Instant time) {
    return HEADER.format(time);
  }

  public static String forXml(Instant time) {
    return XML.format(time);
  }

  public static Optional<Instant> parseHeader(String text) {
    try {
      return Optional.of(DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }
}
