package io.troupe.lsm.entry;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/** Encodes counters and counter deltas as eight big-endian bytes. */
public final class CounterValueCodec {

  /** The length of an encoded counter. */
  public static final int BYTES = Long.BYTES;

  private static final ValueLayout.OfLong LONG =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  private CounterValueCodec() {}

  /** Reads the number at an offset. */
  public static long at(MemorySegment memory, long offset) {
    return memory.get(LONG, offset);
  }

  /** Puts a number at an offset. */
  public static void put(MemorySegment memory, long offset, long number) {
    memory.set(LONG, offset, number);
  }

  /** Encodes a number as a value. */
  public static byte[] value(long number) {
    byte[] value = new byte[BYTES];
    put(MemorySegment.ofArray(value), 0, number);
    return value;
  }
}
