package io.troupe.mrc.namespace;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A transaction's commit record, the value of {@link Table#DECISION}. It is kept until all
 * participants have applied their operations.
 *
 * <pre>
 * | format (u8) | participants (u16) | each: partition (u16), ticket (i64) |
 * </pre>
 */
public record Decision(List<Stake> stakes) {
  private static final byte FORMAT = 1;

  /**
   * A participant whose prepared operations are committed.
   *
   * @param ticket identifies the prepare, see {@link io.troupe.actors.across.Vote.Ready}
   */
  public record Stake(int partition, long ticket) {}

  public Decision {
    stakes = List.copyOf(stakes);
  }

  /** Whether the decision covers the prepare with this ticket. */
  public boolean keeps(long ticket) {
    return stakes.stream().anyMatch(s -> s.ticket() == ticket);
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(3 + 10 * stakes.size());
    out.put(FORMAT).putShort((short) stakes.size());
    stakes.forEach(s -> out.putShort((short) s.partition()).putLong(s.ticket()));
    return out.array();
  }

  static Decision decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException("decision has format " + format);
    }
    int count = Short.toUnsignedInt(in.getShort());
    List<Stake> stakes = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      stakes.add(new Stake(Short.toUnsignedInt(in.getShort()), in.getLong()));
    }
    return new Decision(stakes);
  }
}
