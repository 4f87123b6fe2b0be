package io.troupe.backup.repository;

import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The random name of a pack. */
public record PackId(long high, long low) {
  public static final String FOLDER = "packs";

  /** The pack of {@link BlobRef#unreadable} chunks. No random id has this value. */
  public static final PackId NONE = new PackId(0, 0);

  private static final Pattern FILE =
      Pattern.compile("packs/([0-9a-f]{2})/(\\1[0-9a-f]{14})([0-9a-f]{16})");

  static PackId random() {
    UUID random = UUID.randomUUID();
    return new PackId(random.getMostSignificantBits(), random.getLeastSignificantBits());
  }

  /** Returns the pack that a file holds; empty for any other file. */
  public static Optional<PackId> ofFile(String name) {
    Matcher parts = FILE.matcher(name);
    return parts.matches()
        ? Optional.of(
            new PackId(
                HexFormat.fromHexDigitsToLong(parts.group(2)),
                HexFormat.fromHexDigitsToLong(parts.group(3))))
        : Optional.empty();
  }

  public String file() {
    String hex = HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
    return FOLDER + "/" + hex.substring(0, 2) + "/" + hex;
  }
}
