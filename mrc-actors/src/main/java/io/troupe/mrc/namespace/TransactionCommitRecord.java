package io.troupe.mrc.namespace;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A transaction's commit record, the value of {@link MetadataTableId#DECISION}. It is kept until
 * all participants have applied their operations.
 *
 * <pre>
 * | format (u8) | participants (u16) | each: partition (u16), ticket (i64) |
 * </pre>
 */
public record TransactionCommitRecord(List<PreparedParticipant> participants) {
  private static final byte FORMAT = 1;

  /**
   * A participant whose prepared operations are committed.
   *
   * @param ticket identifies the prepare, see {@link
   *     io.troupe.actors.transaction.PrepareVote.Ready}
   */
  public record PreparedParticipant(int partition, long ticket) {}

  public TransactionCommitRecord {
    participants = List.copyOf(participants);
  }

  /** Whether the decision covers the prepare with this ticket. */
  public boolean commits(long ticket) {
    return participants.stream().anyMatch(s -> s.ticket() == ticket);
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(3 + 10 * participants.size());
    out.put(FORMAT).putShort((short) participants.size());
    participants.forEach(s -> out.putShort((short) s.partition()).putLong(s.ticket()));
    return out.array();
  }

  static TransactionCommitRecord decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException(
          "a transaction's commit record has unsupported format " + format);
    }
    int count = Short.toUnsignedInt(in.getShort());
    List<PreparedParticipant> participants = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      participants.add(new PreparedParticipant(Short.toUnsignedInt(in.getShort()), in.getLong()));
    }
    return new TransactionCommitRecord(participants);
  }
}
