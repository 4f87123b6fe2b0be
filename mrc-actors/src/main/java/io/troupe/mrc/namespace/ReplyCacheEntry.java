package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.nio.ByteBuffer;

/**
 * The outcome of the last change in a client's slot, which answers retries; the value of {@link
 * MetadataTableId#OUTCOME}. An outcome that changed nothing, such as any failure, is stored only if
 * the client has retried: another attempt may then be in transit, and must not contradict the
 * reply.
 *
 * <pre>
 *   | format (u8) | number (i64) | seconds since 1970 (i64) | inode (i64) | created (u8) | errno (u8) |
 * </pre>
 *
 * The errno is 0 on success, and absent in format 1.
 *
 * @param number the sequence number, see {@link io.troupe.actors.volume.OperationId}
 * @param atSecond when the change was applied or refused
 */
public record ReplyCacheEntry(long number, long atSecond, Result<Value> reply) {
  private static final byte WITHOUT_ERRNO = 1;
  private static final byte FORMAT = 2;
  private static final int BYTES = 27;

  /**
   * The stored form of a successful reply.
   *
   * @param inode 0 if the reply has no inode
   * @param created whether the change created the inode
   */
  public record Value(long inode, boolean created) {
    /** A plain acknowledgement. */
    public static final Value DONE = new Value(0, false);
  }

  byte[] encode() {
    Value value = reply instanceof Result.Ok<Value>(Value v) ? v : Value.DONE;
    int errno = reply instanceof Result.Failed<Value> f ? f.errno().code() : 0;
    return ByteBuffer.allocate(BYTES)
        .put(FORMAT)
        .putLong(number)
        .putLong(atSecond)
        .putLong(value.inode())
        .put((byte) (value.created() ? 1 : 0))
        .put((byte) errno)
        .array();
  }

  static ReplyCacheEntry decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT && format != WITHOUT_ERRNO) {
      throw new IllegalStateException("a reply cache entry has unsupported format " + format);
    }
    long number = in.getLong();
    long atSecond = in.getLong();
    Value answered = new Value(in.getLong(), in.get() != 0);
    int errno = format == WITHOUT_ERRNO ? 0 : in.get();
    return new ReplyCacheEntry(
        number,
        atSecond,
        errno == 0
            ? Result.ok(answered)
            : Result.failed(
                Errno.ofCode(errno),
                "the request is a retry, and its earlier attempt failed with this error"));
  }
}
