package io.troupe.backup.repository;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** A SHA-256 hash, as four big-endian words. */
public record ContentHash(long first, long second, long third, long fourth) {
  static final int BYTES = 32;

  public static ContentHash of(byte[] content) {
    try {
      return fromBytes(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  static ContentHash fromBytes(byte[] bytes) {
    ByteBuffer words = ByteBuffer.wrap(bytes);
    return new ContentHash(words.getLong(), words.getLong(), words.getLong(), words.getLong());
  }

  byte[] toBytes() {
    return ByteBuffer.allocate(BYTES)
        .putLong(first)
        .putLong(second)
        .putLong(third)
        .putLong(fourth)
        .array();
  }

  @Override
  public String toString() {
    return HexFormat.of().formatHex(toBytes());
  }
}
