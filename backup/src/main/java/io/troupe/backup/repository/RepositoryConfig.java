package io.troupe.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.backup.BackupException;
import io.troupe.backup.destination.Destination;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * The file {@code config}: lines of {@code key=value}, of which the last is a checksum of the
 * others.
 *
 * @param volumeId the only volume that the repository accepts
 * @param key present if the repository is encrypted
 */
record RepositoryConfig(String id, String volumeId, Optional<WrappedKey> key) {
  static final String FILE = "config";
  static final int FORMAT = 1;
  private static final Pattern FORMAT_LINE = Pattern.compile("troupe-backup-format=([0-9]{1,9})\n");
  private static final String CHECKSUM = "sha256=";

  /** The random master key, encrypted with a key that is derived from the password. */
  record WrappedKey(int iterations, byte[] salt, byte[] encrypted) {
    /** OWASP's recommendation for PBKDF2-HMAC-SHA256. */
    private static final int ITERATIONS = 600_000;

    static WrappedKey of(byte[] masterKey, String password) {
      byte[] salt = randomBytes(16);
      return new WrappedKey(
          ITERATIONS,
          salt,
          derive(PasswordNormalizer.normalize(password), salt, ITERATIONS)
              .encrypt(masterKey, masterKey.length));
    }

    /** Returns the master key, or empty if the password is wrong. */
    Optional<byte[]> unwrap(String password) {
      return PasswordNormalizer.candidates(password).stream()
          .map(form -> derive(form, salt, iterations).decrypt(encrypted, 0, encrypted.length))
          .flatMap(Optional::stream)
          .findFirst();
    }

    private static AesGcm derive(String password, byte[] salt, int iterations) {
      try {
        return new AesGcm(
            SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                .generateSecret(
                    new PBEKeySpec(
                        password.toCharArray(), salt, iterations, AesGcm.KEY_BYTES * Byte.SIZE))
                .getEncoded());
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  static byte[] randomBytes(int count) {
    byte[] bytes = new byte[count];
    new SecureRandom().nextBytes(bytes);
    return bytes;
  }

  byte[] encode() {
    HexFormat hex = HexFormat.of();
    String body =
        "troupe-backup-format="
            + FORMAT
            + "\nid="
            + id
            + "\nvolume="
            + volumeId
            + "\n"
            + key.map(
                    k ->
                        "encryption=aes-256-gcm\nkdf=pbkdf2-hmac-sha256\niterations="
                            + k.iterations()
                            + "\nsalt="
                            + hex.formatHex(k.salt())
                            + "\nkey="
                            + hex.formatHex(k.encrypted())
                            + "\n")
                .orElse("encryption=none\n");
    return (body + checksumLine(body)).getBytes(UTF_8);
  }

  private static String checksumLine(String body) {
    return CHECKSUM + ContentHash.of(body.getBytes(UTF_8)) + "\n";
  }

  /** Returns empty if the file is damaged, and throws if it has a newer format. */
  static Optional<RepositoryConfig> decode(byte[] bytes, Destination destination) {
    String text = new String(bytes, UTF_8);
    Matcher format = FORMAT_LINE.matcher(text);
    if (format.lookingAt() && Integer.parseInt(format.group(1)) > FORMAT) {
      throw new BackupException(
          "%s has backup format %s, but this version of Troupe reads only format %d; upgrade Troupe"
              .formatted(destination, format.group(1), FORMAT));
    }
    String body = text.substring(0, Math.max(0, text.lastIndexOf(CHECKSUM)));
    if (!format.lookingAt() || !text.equals(body + checksumLine(body))) {
      return Optional.empty();
    }
    Map<String, String> values =
        body.lines()
            .map(line -> line.split("=", 2))
            .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    UnaryOperator<String> value = name -> Objects.requireNonNull(values.get(name), name);
    return Optional.of(
        new RepositoryConfig(
            value.apply("id"),
            value.apply("volume"),
            value.apply("encryption").equals("none")
                ? Optional.empty()
                : Optional.of(
                    new WrappedKey(
                        Integer.parseInt(value.apply("iterations")),
                        HexFormat.of().parseHex(value.apply("salt")),
                        HexFormat.of().parseHex(value.apply("key"))))));
  }
}
