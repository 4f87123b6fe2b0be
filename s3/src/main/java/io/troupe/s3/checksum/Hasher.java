package io.troupe.s3.checksum;

import io.airlift.compress.v3.xxhash.XxHash3Hasher;
import io.airlift.compress.v3.xxhash.XxHash3Hasher128;
import io.airlift.compress.v3.xxhash.XxHash3Native;
import io.airlift.compress.v3.xxhash.XxHash64Hasher;
import io.airlift.compress.v3.xxhash.XxHash64JavaHasher;
import java.nio.ByteBuffer;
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

  static Hasher ofXxHash64() {
    XxHash64Hasher state = new XxHash64JavaHasher(0);
    return new Hasher(state::update, () -> toBytes(state.digest()));
  }

  /** The garbage collector frees the native state. */
  static Hasher ofXxHash3() {
    XxHash3Hasher state = XxHash3Native.newHasher();
    return new Hasher(state::update, () -> toBytes(state.digest()));
  }

  static Hasher ofXxHash128() {
    XxHash3Hasher128 state = XxHash3Native.newHasher128();
    return new Hasher(state::update, () -> toBytes(state.digest().high(), state.digest().low()));
  }

  private static byte[] toBytes(long... words) {
    ByteBuffer bytes = ByteBuffer.allocate(words.length * Long.BYTES);
    bytes.asLongBuffer().put(words);
    return bytes.array();
  }

  public void update(byte[] bytes, int offset, int length) {
    update.add(bytes, offset, length);
  }

  /** Returns the checksum, big endian. Call it once. */
  public byte[] finish() {
    return result.get();
  }
}
