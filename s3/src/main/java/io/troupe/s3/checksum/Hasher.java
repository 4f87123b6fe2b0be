package io.troupe.s3.checksum;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.Supplier;

/** Computes one checksum incrementally. */
public final class Hasher {
  private interface Update {
    void add(byte[] bytes, int offset, int length);
  }

  private final Update update;
  private final Supplier<byte[]> result;

  private Hasher(Update update, Supplier<byte[]> result) {
    this.update = update;
    this.result = result;
  }

  static Hasher ofDigest(String name) {
    try {
      MessageDigest digest = MessageDigest.getInstance(name);
      return new Hasher(digest::update, digest::digest);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK lacks " + name, e);
    }
  }

  static Hasher ofCrc(java.util.zip.Checksum crc, CrcPolynomial polynomial) {
    return new Hasher(crc::update, () -> polynomial.toBytes(crc.getValue()));
  }

  public void update(byte[] bytes, int offset, int length) {
    update.add(bytes, offset, length);
  }

  /** Returns the checksum, big endian. Call it once. */
  public byte[] finish() {
    return result.get();
  }
}
