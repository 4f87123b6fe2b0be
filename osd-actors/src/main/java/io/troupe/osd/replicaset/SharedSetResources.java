package io.troupe.osd.replicaset;

import io.troupe.lsm.memory.NativeMemoryAllocator;
import io.troupe.osd.coding.ShardBufferPool;
import java.time.Duration;
import java.util.function.IntSupplier;

/** The threads, memory and bandwidth that all sets of an OSD share. Thread-safe. */
final class SharedSetResources {
  /** The caches of all served sets together are as large as those of this many. */
  static final int FULL_CACHES = 4;

  private static final int CONCURRENT_SETS = 4;

  final MaintenanceScheduler scheduler = new MaintenanceScheduler();
  final ReplicationFlowControl flowControl =
      new ReplicationFlowControl(NativeMemoryAllocator.limit());
  final ShardBufferPool shardBuffers = new ShardBufferPool(NativeMemoryAllocator.limit());

  /** Held for one burst. Four idle bursts take a hard disk less than two seconds. */
  final WorkSlots healing = new WorkSlots(CONCURRENT_SETS, Duration.ofSeconds(4));

  /** Held for one stripe, including the throttle's pauses. */
  final WorkSlots coding = new WorkSlots(CONCURRENT_SETS, Duration.ofSeconds(10));

  final RecoveryThrottle pace;
  private final IntSupplier servedSets;

  SharedSetResources(RecoveryThrottle pace, IntSupplier servedSets) {
    this.pace = pace;
    this.servedSets = servedSets;
  }

  /** The number by which each served set divides its caches. */
  int cacheDivisor() {
    return Math.max(1, Math.ceilDiv(servedSets.getAsInt(), FULL_CACHES));
  }
}
