package io.troupe.s3.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.troupe.s3.protocol.ObjectHeaders;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Named values as lines of text, after a line with the format. The names of HTTP headers stand for
 * themselves, and all others start with a colon.
 *
 * <pre>
 *   troupe-s3 1
 *   :etag 9dd4e461268c8034f5c8564e155c67a6
 *   content-type text/plain
 * </pre>
 *
 * Any user who may write a file can change its fields, so readers check every value.
 */
final class Fields {
  private static final String FORMAT = "troupe-s3 1";
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}");

  private final SortedMap<String, String> values = new TreeMap<>();

  /** Returns no fields for another format. */
  static Fields decode(byte[] bytes) {
    Fields fields = new Fields();
    String[] lines = new String(bytes, ISO_8859_1).split("\n", -1);
    for (int i = 1; lines[0].equals(FORMAT) && i < lines.length; i++) {
      String[] sides = lines[i].split(" ", 2);
      if (sides.length == 2) {
        fields.values.put(sides[0], sides[1]);
      }
    }
    return fields;
  }

  byte[] encode() {
    StringBuilder text = new StringBuilder(FORMAT).append('\n');
    values.forEach((name, value) -> text.append(name).append(' ').append(value).append('\n'));
    return text.toString().getBytes(ISO_8859_1);
  }

  Fields with(String name, Object value) {
    values.put(":" + name, value.toString());
    return this;
  }

  Fields withIfPresent(String name, Optional<?> value) {
    value.ifPresent(v -> with(name, v));
    return this;
  }

  Fields withHeaders(Map<String, String> headers) {
    values.putAll(headers);
    return this;
  }

  Optional<String> text(String name) {
    return Optional.ofNullable(values.get(":" + name));
  }

  Optional<Long> number(String name) {
    return text(name).filter(NUMBER.asMatchPredicate()).map(Long::parseLong);
  }

  SortedMap<String, String> headers() {
    SortedMap<String, String> headers = new TreeMap<>(values);
    headers.entrySet().removeIf(h -> !ObjectHeaders.isStored(h.getKey(), h.getValue()));
    return headers;
  }
}
