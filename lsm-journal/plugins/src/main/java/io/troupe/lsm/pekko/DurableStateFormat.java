package io.troupe.lsm.pekko;

import io.troupe.lsm.WriteBatch;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Encodes and decodes durable state records.
 *
 * <pre>
 *   0        1          9         17          25
 *   | format | revision | ordinal | timestamp | tag (text) | present (u8) | payload … |
 * </pre>
 *
 * <p>A deleted state keeps a record without a payload, because its revisions continue after the
 * deletion.
 */
final class DurableStateFormat {
  private static final byte FORMAT = 2;
  private static final int ORDINAL_AT = 9;
  private static final int FIXED_BYTES = 25;

  private final PersistencePayloadSerializer payload;

  DurableStateFormat(PersistencePayloadSerializer payload) {
    this.payload = payload;
  }

  /** The fields of the previous state that a writer needs. */
  record Header(long revision, long ordinal, String tag) {
    /** The header of a state that was never written. */
    static final Header NONE = new Header(0, 0, "");
  }

  /** A decoded state. The value is empty if the state was deleted. */
  record StoredState(Header head, long timestamp, Optional<Object> value) {}

  byte[] payload(Object value) {
    return payload.encode(value);
  }

  /** Encodes a record. The ordinal is filled in at commit time. */
  byte[] encode(long revision, String tag, long timestamp, Optional<byte[]> payload) {
    byte[] text = StringFieldCodec.text(tag);
    long size =
        FIXED_BYTES + StringFieldCodec.size(text) + 1L + payload.map(p -> p.length).orElse(0);
    if (size > WriteBatch.MAX_VALUE_BYTES) {
      throw new IllegalArgumentException(
          "state of " + size + " bytes exceeds the limit of " + WriteBatch.MAX_VALUE_BYTES);
    }
    ByteBuffer out =
        ByteBuffer.allocate((int) size).put(FORMAT).putLong(revision).putLong(0).putLong(timestamp);
    StringFieldCodec.put(out, text);
    out.put((byte) (payload.isPresent() ? 1 : 0));
    payload.ifPresent(out::put);
    return out.array();
  }

  static void setOrdinal(byte[] record, long ordinal) {
    ByteBuffer.wrap(record).putLong(ORDINAL_AT, ordinal);
  }

  StoredState decode(String id, byte[] record) {
    ByteBuffer in = ByteBuffer.wrap(record);
    Header head = head(id, in);
    long timestamp = in.getLong(FIXED_BYTES - 8);
    return new StoredState(
        head, timestamp, in.get() == 0 ? Optional.empty() : Optional.of(payload.decode(in)));
  }

  static Header head(String id, byte[] record) {
    return head(id, ByteBuffer.wrap(record));
  }

  private static Header head(String id, ByteBuffer in) {
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException("the state of " + id + " has unsupported format " + format);
    }
    long revision = in.getLong();
    long ordinal = in.getLong();
    in.position(FIXED_BYTES);
    return new Header(revision, ordinal, StringFieldCodec.get(in));
  }
}
