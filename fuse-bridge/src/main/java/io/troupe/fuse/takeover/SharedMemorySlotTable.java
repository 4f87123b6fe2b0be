package io.troupe.fuse.takeover;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.FileTime;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Records of 64 bytes in memory that outlives the process, which may die between any two stores.
 * The first word of a slot is its kind, and is written last; 0 means free. Thread-safe if each slot
 * has one writer at a time.
 *
 * <pre>
 *   0        8              16                  8192
 *   | format | slots in use | handover header … | slot 0 | slot 1 | …
 * </pre>
 */
final class SharedMemorySlotTable {
  static final int WORDS = 7;
  static final int HEADER = 16;
  private static final int FIRST_SLOT_OFFSET = 8192;
  private static final int SLOT_BYTES = 64;

  /** Only the slots up to the high-water mark consume memory. */
  private static final int MAX_SLOTS = 1 << 24;

  static final long BYTES = FIRST_SLOT_OFFSET + (long) MAX_SLOTS * SLOT_BYTES;

  private static final VarHandle WORD = ValueLayout.JAVA_LONG.varHandle();

  private final MemorySegment memory;
  private final BitSet allocated = new BitSet();

  SharedMemorySlotTable(MemorySegment memory) {
    this.memory = memory;
    IntStream.range(0, inUse()).filter(slot -> kind(slot) != 0).forEach(allocated::set);
  }

  private int inUse() {
    return (int) memory.get(ValueLayout.JAVA_LONG, 8);
  }

  private static long offsetOf(int slot, int word) {
    return FIRST_SLOT_OFFSET + (long) slot * SLOT_BYTES + (word + 1L) * Long.BYTES;
  }

  long kind(int slot) {
    return memory.get(ValueLayout.JAVA_LONG, offsetOf(slot, -1));
  }

  long word(int slot, int word) {
    return memory.get(ValueLayout.JAVA_LONG, offsetOf(slot, word));
  }

  FileTime time(int slot, int word) {
    return FileTime.of(Instant.EPOCH.plusNanos(word(slot, word)));
  }

  /** The conversion saturates, because a program can set any time. */
  static long nanos(FileTime time) {
    return TimeUnit.NANOSECONDS.convert(Duration.ofSeconds(time.seconds(), time.nanos()));
  }

  /** Stores a word with release semantics, so that it is ordered after all earlier stores. */
  void set(int slot, int word, long value) {
    WORD.setRelease(memory, offsetOf(slot, word), value);
  }

  synchronized List<Integer> ofKind(long kind) {
    return allocated.stream().filter(slot -> kind(slot) == kind).boxed().toList();
  }

  /** Allocates and fills a slot. Omitted words are 0. */
  synchronized int add(long kind, long... words) {
    int slot = allocated.nextClearBit(0);
    if (slot == MAX_SLOTS) {
      throw new FsException(
          Errno.ENOSPC, "a mount supports at most " + MAX_SLOTS + " open files and locks");
    }
    allocated.set(slot);
    WORD.setRelease(memory, 8L, (long) Math.max(inUse(), slot + 1));
    for (int word = 0; word < WORDS; word++) {
      set(slot, word, word < words.length ? words[word] : 0);
    }
    set(slot, -1, kind);
    return slot;
  }

  synchronized void remove(int slot) {
    set(slot, -1, 0);
    allocated.clear(slot);
  }
}
