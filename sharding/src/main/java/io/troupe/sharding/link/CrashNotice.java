package io.troupe.sharding.link;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * Proof that a node's process has exited: the secret from which its lease incarnation is derived.
 * Only the {@link CrashNotifier} reveals it, so a notice needs no other authentication, and
 * replaying it is harmless.
 */
public record CrashNotice(String secret) {
  /** The length of the secret, in hexadecimal digits. */
  static final int BYTES = 32;

  public static CrashNotice random() {
    byte[] bytes = new byte[BYTES / 2];
    new SecureRandom().nextBytes(bytes);
    return new CrashNotice(HexFormat.of().formatHex(bytes));
  }

  /** The first 64 bits of the secret's SHA-256. */
  public long incarnation() {
    try {
      byte[] bytes = secret.getBytes(StandardCharsets.US_ASCII);
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(bytes)).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("this JDK has no SHA-256", e);
    }
  }

  @Override
  public String toString() {
    return "CrashNotice[secret hidden]";
  }
}
