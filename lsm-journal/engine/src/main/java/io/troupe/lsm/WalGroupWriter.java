package io.troupe.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.lsm.memory.NativeMemoryAllocator;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.wal.WalFormat;
import io.troupe.lsm.wal.WalWriter;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;

/**
 * Appends each group of commits to the log as one frame, in one write. Callers must hold the log
 * lock of {@link CommitQueue}. Allocates nothing per commit.
 */
final class WalGroupWriter {

  /** Maximum size of the reused buffer. Only a single large batch can exceed it. */
  private static final int MAX_BUFFER_BYTES = 5 << 20;

  private static final int INITIAL_BUFFER_BYTES = 256 << 10;

  private final WalWriter wal;
  private final BitSet declared;
  private final int epoch;
  private ByteBuffer buffer = NativeMemoryAllocator.buffer(INITIAL_BUFFER_BYTES);

  /**
   * Creates a writer.
   *
   * @param declared ids of the indices already declared in the manifest or log
   * @param epoch written into every frame
   */
  WalGroupWriter(WalWriter wal, BitSet declared, int epoch) {
    this.wal = wal;
    this.epoch = epoch;
    this.declared = declared;
  }

  /** How many bytes the frame of a group takes, at most. */
  static int frameBytes(List<PendingCommit> group) {
    long bytes = WalFormat.FRAME_BYTES;
    for (PendingCommit commit : group) {
      bytes += WalFormat.BATCH_BYTES + commit.batch().encodedBytes();
    }
    return Math.toIntExact(bytes);
  }

  /**
   * Ensures that the log has space for a frame.
   *
   * @throws io.troupe.lsm.disk.NoSpaceException if the disk is full; nothing is written
   */
  void ensureCapacity(int frameBytes, int newIndices) throws IOException {
    wal.ensure(Math.addExact(frameBytes, newIndices * (255 + WriteBatchCodec.OVERHEAD_BYTES)));
  }

  /** Whether a group fits into the current segment. */
  boolean fits(List<PendingCommit> group, int newIndices) {
    return wal.fits(frameBytes(group) + (long) newIndices * (255 + WriteBatchCodec.OVERHEAD_BYTES));
  }

  /** How many of the indices with ids below the given one are not declared yet. */
  int undeclared(int indices) {
    return indices - declared.cardinality();
  }

  /** Appends a group without syncing. Call {@link #ensureCapacity} first. */
  void write(
      List<PendingCommit> group,
      long firstSequence,
      int frameBytes,
      int undeclared,
      Memtable memtable)
      throws IOException {
    int needed = frameBytes + undeclared * (255 + WriteBatchCodec.OVERHEAD_BYTES);
    ByteBuffer frame = buffer(needed);
    WalFormat.begin(
        frame, wal.salt(), firstSequence, wal.durable(), wal.start(), group.size(), epoch);
    for (int i = 0; i < group.size(); i++) {
      encode(frame, group.get(i).batch(), undeclared > 0, memtable);
    }
    WalFormat.end(frame);
    wal.append(frame, firstSequence + group.size() - 1);
  }

  private ByteBuffer buffer(int bytes) {
    if (bytes > MAX_BUFFER_BYTES) {
      return NativeMemoryAllocator.buffer(bytes);
    }
    if (bytes > buffer.capacity()) {
      buffer = NativeMemoryAllocator.buffer(Math.min(MAX_BUFFER_BYTES, 2 * bytes));
    }
    return buffer;
  }

  private void encode(ByteBuffer frame, WriteBatch batch, boolean mayDeclare, Memtable memtable) {
    int countAt = frame.position();
    WalFormat.batch(frame, batch.size());
    if (mayDeclare) {
      int declarations = 0;
      for (Index index : batch.indices()) {
        if (!declared.get(index.id())) {
          WalFormat.declare(frame, index.id(), index.name().getBytes(UTF_8));
          declared.set(index.id());
          memtable.declare(index);
          declarations++;
        }
      }
      frame.putInt(countAt, batch.size() + declarations);
    }
    frame.put(batch.encoded(), 0, batch.encodedBytes());
  }
}
