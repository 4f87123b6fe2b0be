package io.troupe.bench.stream;

import io.troupe.bench.report.DataMismatchException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** Stamps a number on both ends of a payload, to detect stale or truncated transfers. */
final class PayloadStamper {
  private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED;

  private PayloadStamper() {}

  static MemorySegment allocate(int bytes) {
    return Arena.ofAuto().allocate(bytes, 4096).fill((byte) 0x5a);
  }

  static void stamp(MemorySegment payload, long number) {
    payload.set(LONG, 0, number);
    payload.set(LONG, payload.byteSize() - Long.BYTES, number);
  }

  static boolean isStamped(MemorySegment payload, long number) {
    return payload.get(LONG, 0) == number
        && payload.get(LONG, payload.byteSize() - Long.BYTES) == number;
  }

  static void check(MemorySegment payload, long number) {
    DataMismatchException.throwUnless(
        isStamped(payload, number), "payload " + number + " has wrong data");
  }
}
