package io.troupe.osd.replicaset;

import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.SegmentDisk;
import io.troupe.osd.store.SegmentFileHandle;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Deletes a member's copies of the segments that its own index shows as coded. A member whose index
 * lags therefore keeps its copies. Has no thread or clock, and is not thread-safe.
 */
final class CodedCopyRemover {
  /** A coded set has few segment files, so listing them is cheap. */
  private static final long INTERVAL_NANOS = Duration.ofMillis(500).toNanos();

  private final SegmentDisk disk;
  private final ReferencedBlockIndex index;
  private OptionalLong listedAt = OptionalLong.empty();

  CodedCopyRemover(SegmentDisk disk, ReferencedBlockIndex index) {
    this.disk = disk;
    this.index = index;
  }

  void step(long now) throws IOException {
    if (listedAt.isPresent() && now - listedAt.getAsLong() < INTERVAL_NANOS) {
      return;
    }
    listedAt = OptionalLong.of(now);
    for (int id : disk.list()) {
      if (index.isCoded(id)) {
        delete(id);
      }
    }
  }

  /** Punches the file first, because an entity that has it open would keep its space. */
  private void delete(int id) throws IOException {
    try (SegmentFileHandle file = disk.open(id)) {
      file.punch(0, Math.max(ReplicatedSegmentFile.BLOCK, file.sizeBytes()));
    } catch (NoSuchFileException e) {
      return; // the master has deleted it
    }
    disk.delete(id);
  }
}
