package io.troupe.s3.checksum;

import io.airlift.compress.v3.xxhash.XxHash3Native;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The algorithms of the headers {@code x-amz-checksum-*}. The names are stored with objects. */
public enum ChecksumAlgorithm {
  CRC32,
  CRC32C,
  CRC64NVME,
  MD5,
  SHA1,
  SHA256,
  SHA512,
  XXHASH64,
  XXHASH3,
  XXHASH128;

  public static final String HEADER_PREFIX = "x-amz-checksum-";

  public static Optional<ChecksumAlgorithm> named(String name) {
    return Arrays.stream(values()).filter(a -> a.name().equalsIgnoreCase(name)).findAny();
  }

  /** Whether this process can compute it. The XXH3 variants need a native library. */
  public boolean isAvailable() {
    return (this != XXHASH3 && this != XXHASH128) || XxHash3Native.isEnabled();
  }

  public String header() {
    return HEADER_PREFIX + name().toLowerCase(Locale.ROOT);
  }

  /** Returns the name of the XML element. */
  public String element() {
    return "Checksum" + name();
  }

  public Hasher newHasher() {
    return switch (this) {
      case CRC32 -> Hasher.ofCrc(new java.util.zip.CRC32(), polynomial().orElseThrow());
      case CRC32C -> Hasher.ofCrc(new java.util.zip.CRC32C(), polynomial().orElseThrow());
      case CRC64NVME -> Hasher.ofCrc(new Crc64Nvme(), polynomial().orElseThrow());
      case MD5 -> Hasher.ofDigest("MD5");
      case SHA1 -> Hasher.ofDigest("SHA-1");
      case SHA256 -> Hasher.ofDigest("SHA-256");
      case SHA512 -> Hasher.ofDigest("SHA-512");
      case XXHASH64 -> Hasher.ofXxHash64();
      case XXHASH3 -> Hasher.ofXxHash3();
      case XXHASH128 -> Hasher.ofXxHash128();
    };
  }

  public byte[] hash(byte[] bytes) {
    Hasher hasher = newHasher();
    hasher.update(bytes, 0, bytes.length);
    return hasher.finish();
  }

  /** Whether the checksum of a whole object follows from those of its parts. */
  public boolean isCrc() {
    return polynomial().isPresent();
  }

  Optional<CrcPolynomial> polynomial() {
    return switch (this) {
      case CRC32 -> Optional.of(new CrcPolynomial(0xedb88320L, 32));
      case CRC32C -> Optional.of(new CrcPolynomial(0x82f63b78L, 32));
      case CRC64NVME -> Optional.of(new CrcPolynomial(Crc64Nvme.POLYNOMIAL, 64));
      case MD5, SHA1, SHA256, SHA512, XXHASH64, XXHASH3, XXHASH128 -> Optional.empty();
    };
  }
}
