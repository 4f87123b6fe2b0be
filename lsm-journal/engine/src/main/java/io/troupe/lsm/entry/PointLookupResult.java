package io.troupe.lsm.entry;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.jspecify.annotations.Nullable;

/**
 * A reusable holder for the result of a point lookup, filled in by a memtable or table. The value
 * is accessed in place and is valid until {@link #release}. Not thread-safe.
 */
public final class PointLookupResult {

  /** Prevents the reuse of a value's memory until released. */
  public interface Pin {
    void release();
  }

  private byte kind;
  private long sequence;
  private MemorySegment memory = MemorySegment.NULL;
  private long offset;
  private int length;
  private @Nullable Pin pin;

  /** Sets the result. Called by the source; the reader's view keeps the value's memory valid. */
  public void set(
      byte versionKind,
      long versionSequence,
      MemorySegment valueMemory,
      long valueOffset,
      int valueLength) {
    kind = versionKind;
    sequence = versionSequence;
    memory = valueMemory;
    offset = valueOffset;
    length = valueLength;
  }

  /** Takes ownership of the pin on the value's memory. Called by the source. */
  public void hold(Pin holder) {
    pin = holder;
  }

  /** One of {@link LsmEntryType}. */
  public byte kind() {
    return kind;
  }

  public long sequence() {
    return sequence;
  }

  /** Returns the memory that holds the value at {@link #valueOffset}. Do not modify it. */
  public MemorySegment valueMemory() {
    return memory;
  }

  public long valueOffset() {
    return offset;
  }

  /** Returns the value's length, which is zero for a tombstone. */
  public int valueLength() {
    return length;
  }

  /** A copy of the value. */
  public byte[] copyValue() {
    byte[] copy = new byte[length];
    MemorySegment.copy(memory, ValueLayout.JAVA_BYTE, offset, copy, 0, length);
    return copy;
  }

  /** Unpins the value's memory. */
  public void release() {
    Pin held = pin;
    if (held != null) {
      pin = null;
      held.release();
    }
  }
}
