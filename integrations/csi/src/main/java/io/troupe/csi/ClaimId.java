package io.troupe.csi;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The id of a claim, {@code VOLUME:/PATH}. An administrator writes it into a static persistent
 * volume.
 *
 * @param path absolute, and without {@code .} and {@code ..}
 */
record ClaimId(String volume, String path) {
  private static final Pattern SYNTAX = Pattern.compile("([^/\\x00]+):(/|(?:/[^/\\x00]+)+)");
  private static final Pattern PLAIN_NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

  /** Returns the directory for a new claim. A name may be any text, so an unusual one is hashed. */
  static ClaimId forName(String volume, String name) {
    return new ClaimId(
        volume,
        PLAIN_NAME.matcher(name).matches()
            ? "/" + name
            : "/_" + UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)));
  }

  static Optional<ClaimId> parse(String text) {
    Matcher parts = SYNTAX.matcher(text);
    return parts.matches()
            && Stream.of((parts.group(1) + parts.group(2)).split("/", -1))
                .noneMatch(Set.of(".", "..")::contains)
        ? Optional.of(new ClaimId(parts.group(1), parts.group(2)))
        : Optional.empty();
  }

  @Override
  public String toString() {
    return volume + ":" + path;
  }
}
