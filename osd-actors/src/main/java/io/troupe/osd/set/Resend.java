package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.BlockFile;
import io.troupe.osd.store.ZeroBlocks;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Repeats the writes of a sync that lacks a quorum. No index refers to these blocks yet, so a
 * member cannot fetch them itself. Thread-safe.
 */
final class Resend {
  /** Writes in flight, so that this disk reads while the other one writes. */
  static final int WINDOW = 4;

  private static final int BLOCK = CopiedFile.BLOCK;

  private final Copies copies;
  private final Buffers buffers;
  private final Queue<CompletionStage<Long>> inFlight = new ArrayDeque<>();
  private final Set<Long> incarnations = new HashSet<>();
  private MemorySegment memory = MemorySegment.NULL;

  Resend(Copies copies, Buffers buffers) {
    this.copies = copies;
    this.buffers = buffers;
  }

  /**
   * Sends locations of one segment, and syncs them.
   *
   * @param goesOn asked before each MiB
   * @return whether all of them are durable on the member
   */
  synchronized boolean to(
      NodeId member, int segment, BlockFile own, Ranges locations, BooleanSupplier goesOn)
      throws IOException {
    inFlight.clear();
    incarnations.clear();
    long base = CopiedFile.location(segment, 0);
    locations.forEach(
        (from, below) -> {
          long end = (below - base) * BLOCK;
          for (long at = (from - base) * BLOCK; at < end; at += Buffers.BYTES) {
            if (!goesOn.getAsBoolean()) {
              throw new IOException("the sync no longer needs this member");
            }
            send(member, segment, at, read(own, at, (int) Math.min(Buffers.BYTES, end - at)));
          }
        });
    awaitUntil(0);
    if (!incarnations.isEmpty()) {
      incarnations.add(CopiedFile.await(copies.sync(member, segment)));
    }
    return incarnations.size() <= 1;
  }

  private MemorySegment read(BlockFile own, long offset, int bytes) throws IOException {
    if (memory.byteSize() < bytes) {
      memory = Arena.ofAuto().allocate(Integer.highestOneBit(2 * bytes - 1));
    }
    own.read(offset, memory.asSlice(0, bytes).asByteBuffer());
    return memory.asSlice(0, bytes);
  }

  /** Skips zeros: they were freed, or read the same where nothing was written. */
  private void send(NodeId member, int segment, long offset, MemorySegment bytes)
      throws IOException {
    for (long at = 0; at < bytes.byteSize(); at += BLOCK) {
      long first = at;
      while (at < bytes.byteSize() && !ZeroBlocks.isZero(bytes.asSlice(at, BLOCK))) {
        at += BLOCK;
      }
      if (at > first) {
        awaitUntil(WINDOW - 1);
        Buffers.Copy copy = buffers.copy(bytes.asSlice(first, at - first), 1);
        inFlight.add(
            CopiedFile.begun(() -> copies.write(member, segment, offset + first, copy.bytes()))
                .whenComplete((incarnation, failure) -> copy.release()));
      }
    }
  }

  private void awaitUntil(int left) throws IOException {
    while (inFlight.size() > left) {
      incarnations.add(CopiedFile.await(inFlight.remove()));
    }
  }
}
