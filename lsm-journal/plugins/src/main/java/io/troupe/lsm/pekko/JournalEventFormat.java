package io.troupe.lsm.pekko;

import io.troupe.lsm.WriteBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.persistence.PersistentRepr;
import scala.jdk.javaapi.OptionConverters;

/**
 * Encodes and decodes journal records.
 *
 * <pre>
 *   0        1         9           17
 *   | format | ordinal | timestamp | writer uuid (text) | manifest (text)
 *            | tags (u16) | tag (text) … | length of metadata (u32) | metadata | payload … |
 * </pre>
 *
 * <p>The metadata (absent if its length is 0) and the payload are encoded by {@link
 * PersistencePayloadSerializer}. The ordinal is filled in at commit time.
 */
final class JournalEventFormat {
  private static final byte FORMAT = 2;
  private static final int ORDINAL_AT = 1;
  private static final int FIXED_BYTES = 17;
  private static final byte[] NONE = new byte[0];

  private final PersistencePayloadSerializer payload;

  JournalEventFormat(PersistencePayloadSerializer payload) {
    this.payload = payload;
  }

  /** The fields needed to delete an event's query index entries. */
  record QueryIndexKeys(long ordinal, List<String> tags) {}

  /** Encodes an event. Throws if serialization fails or the record is too large. */
  byte[] encode(PersistentRepr repr, Object event, List<String> tags, long timestamp) {
    byte[] writer = StringFieldCodec.text(repr.writerUuid());
    byte[] manifest = StringFieldCodec.text(repr.manifest());
    byte[] metadata = OptionConverters.toJava(repr.metadata()).map(payload::encode).orElse(NONE);
    byte[] bytes = payload.encode(event);
    List<byte[]> texts = new ArrayList<>(tags.size());
    long size =
        (long) FIXED_BYTES + StringFieldCodec.size(writer) + StringFieldCodec.size(manifest) + 6;
    for (String tag : tags) {
      byte[] text = StringFieldCodec.text(tag);
      texts.add(text);
      size += StringFieldCodec.size(text);
    }
    size += (long) metadata.length + bytes.length;
    if (size > WriteBatch.MAX_VALUE_BYTES || tags.size() > 0xFFFF) {
      throw new IllegalArgumentException(
          "event of " + size + " bytes exceeds the limit of " + WriteBatch.MAX_VALUE_BYTES);
    }

    ByteBuffer out = ByteBuffer.allocate((int) size).put(FORMAT).putLong(0).putLong(timestamp);
    StringFieldCodec.put(out, writer);
    StringFieldCodec.put(out, manifest);
    out.putShort((short) tags.size());
    texts.forEach(text -> StringFieldCodec.put(out, text));
    return out.putInt(metadata.length).put(metadata).put(bytes).array();
  }

  static void setOrdinal(byte[] record, long ordinal) {
    ByteBuffer.wrap(record).putLong(ORDINAL_AT, ordinal);
  }

  /** Decodes a record, given its numbered key. */
  StoredEvent decode(byte[] key, byte[] record) {
    String id = PersistenceKeyCodec.name(key);
    long sequenceNr = PersistenceKeyCodec.number(key);
    ByteBuffer in = checked(id, sequenceNr, record);
    long ordinal = in.getLong();
    long timestamp = in.getLong();
    String writer = StringFieldCodec.get(in);
    String manifest = StringFieldCodec.get(in);
    List<String> tags = tags(in);
    int metadataLength = in.getInt();
    Optional<Object> metadata =
        metadataLength == 0
            ? Optional.empty()
            : Optional.of(payload.decode(in.slice(in.position(), metadataLength)));
    in.position(in.position() + metadataLength);
    return new StoredEvent(
        id, sequenceNr, ordinal, timestamp, writer, manifest, tags, metadata, payload.decode(in));
  }

  static QueryIndexKeys indexed(byte[] key, byte[] record) {
    ByteBuffer in = checked(PersistenceKeyCodec.name(key), PersistenceKeyCodec.number(key), record);
    long ordinal = in.getLong();
    in.position(FIXED_BYTES);
    StringFieldCodec.get(in);
    StringFieldCodec.get(in);
    return new QueryIndexKeys(ordinal, tags(in));
  }

  private static List<String> tags(ByteBuffer in) {
    int count = Short.toUnsignedInt(in.getShort());
    if (count == 0) {
      return List.of();
    }
    List<String> tags = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      tags.add(StringFieldCodec.get(in));
    }
    return tags;
  }

  private static ByteBuffer checked(String id, long sequenceNr, byte[] record) {
    ByteBuffer in = ByteBuffer.wrap(record);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException(
          "event " + id + "/" + sequenceNr + " has unsupported format " + format);
    }
    return in;
  }
}
