package io.troupe.osd.set;

import io.troupe.osd.store.BlockDisk;
import io.troupe.osd.store.BlockFile;
import io.troupe.osd.store.ZeroBlocks;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;

/** What this node's disk has, to be copied to others. Not thread-safe. */
final class OwnBlocks {
  private static final int BLOCK = CopiedFile.BLOCK;

  private final BlockDisk own;

  /** One for all: it is given back to the system late. */
  private final ByteBuffer memory = ByteBuffer.allocateDirect(Buffers.BYTES);

  OwnBlocks(BlockDisk own) {
    this.own = own;
  }

  /**
   * Copies some locations. Blocks of zeros are left out: they have been given back, or read the
   * same where nothing was written.
   *
   * @param goesOn asked before each MiB
   */
  void copy(Ranges locations, BooleanSupplier goesOn, Filling.Copy there) throws IOException {
    locations.forEach((from, below) -> copy(from, below, goesOn, there));
  }

  private void copy(long from, long below, BooleanSupplier goesOn, Filling.Copy there)
      throws IOException {
    int segment = (int) (from >>> 32);
    if (!own.list().contains(segment)) {
      return; // nothing in it is needed any more
    }
    try (BlockFile file = own.open(segment)) {
      long end = (below - ((long) segment << 32)) * BLOCK;
      for (long at = (from & 0xffffffffL) * BLOCK;
          at < end && goesOn.getAsBoolean();
          at += Buffers.BYTES) {
        file.read(at, memory.clear().limit((int) Math.min(Buffers.BYTES, end - at)));
        copyContent(segment, at, MemorySegment.ofBuffer(memory.flip()), there);
      }
    }
  }

  private static void copyContent(int segment, long at, MemorySegment bytes, Filling.Copy there)
      throws IOException {

    long end = bytes.byteSize();
    for (long i = 0; i < end; ) {
      long first = i;
      while (i < end && !ZeroBlocks.isZero(bytes.asSlice(i, BLOCK))) {
        i += BLOCK;
      }
      if (i > first) {
        there.take(segment, at + first, bytes.asSlice(first, i - first));
      } else {
        i += BLOCK;
      }
    }
  }
}
