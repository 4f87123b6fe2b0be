package io.troupe.s3.auth;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigSyntax;
import com.typesafe.config.ConfigValueFactory;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * An S3 access key: a secret for signatures, and the user as whom its requests reach a directory.
 *
 * @param name that of the Troupe key with which the gateway connects for this access key
 * @param directory the directory that has the buckets, for display
 */
public record AccessKey(
    String id,
    String secret,
    String name,
    String volume,
    String directory,
    int uid,
    int gid,
    boolean writes) {
  static final Pattern ID = Pattern.compile("[A-Z0-9]{20}");

  private static final int FORMAT = 1;
  private static final int SECRET_BYTES = 20;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** Creates a key with a random id and secret, which need no quoting in a shell or a URL. */
  public static AccessKey generate(
      String name, String volume, String directory, int uid, int gid, boolean writes) {
    return new AccessKey(
        "TR" + randomHex(9).toUpperCase(Locale.ROOT),
        randomHex(SECRET_BYTES),
        name,
        volume,
        directory,
        uid,
        gid,
        writes);
  }

  private static String randomHex(int bytes) {
    byte[] random = new byte[bytes];
    RANDOM.nextBytes(random);
    return HexFormat.of().formatHex(random);
  }

  /** Returns the content of the key's file. */
  public String render() {
    Map<String, Object> fields =
        Map.of(
            "format",
            FORMAT,
            "secret",
            secret,
            "name",
            name,
            "volume",
            volume,
            "directory",
            directory,
            "uid",
            Integer.toUnsignedLong(uid),
            "gid",
            Integer.toUnsignedLong(gid),
            "writes",
            writes);
    return ConfigValueFactory.fromMap(fields)
        .render(ConfigRenderOptions.concise().setFormatted(true));
  }

  /** Parses the result of {@link #render}; throws {@link ConfigException} for other text. */
  static AccessKey parse(String id, String text) {
    Config c =
        ConfigFactory.parseString(text, ConfigParseOptions.defaults().setSyntax(ConfigSyntax.JSON));
    if (c.getInt("format") != FORMAT || c.getString("secret").length() < SECRET_BYTES) {
      throw new ConfigException.Generic("unknown format, or a short secret");
    }
    return new AccessKey(
        id,
        c.getString("secret"),
        c.getString("name"),
        c.getString("volume"),
        c.getString("directory"),
        (int) c.getLong("uid"),
        (int) c.getLong("gid"),
        c.getBoolean("writes"));
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return name;
  }
}
