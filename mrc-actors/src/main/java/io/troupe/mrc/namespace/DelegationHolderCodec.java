package io.troupe.mrc.namespace;

import java.nio.ByteBuffer;

/**
 * The value of the record that names a client with a delegation lease, big endian:
 *
 * <pre>
 * | format 1 (u8) |
 * | format 2 (u8) | origin of the lease (i64) |
 * </pre>
 *
 * <p>Nodes that know only format 1 never read the value, so format 2 needs no protocol version.
 */
final class DelegationHolderCodec {
  private static final byte WITH_ORIGIN = 2;

  private DelegationHolderCodec() {}

  static byte[] encode(long leaseOrigin) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(WITH_ORIGIN).putLong(leaseOrigin).array();
  }

  /** Returns 0 if the record has no origin. */
  static long leaseOrigin(byte[] value) {
    return value[0] == WITH_ORIGIN ? ByteBuffer.wrap(value).getLong(1) : 0;
  }
}
