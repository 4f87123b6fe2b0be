package io.troupe.mrc.volume;

import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** A node's durable copy of the group's log, and the ordered queue of pending writes. */
final class SimPartitionLogDisk {
  private record Write(long ticket, Runnable change) {}

  private final ArrayDeque<Write> writes = new ArrayDeque<>();
  final TreeMap<Long, ReplicatedLogEntry> log = new TreeMap<>();
  long promised;

  void write(long ticket, Runnable change) {
    writes.add(new Write(ticket, change));
  }

  /** Completes the oldest write, and returns its ticket. */
  long finish() {
    Write write = writes.remove();
    write.change().run();
    return write.ticket();
  }

  /** Loses a random suffix of the pending writes. */
  void losePower(SplittableRandom random) {
    for (int keep = random.nextInt(writes.size() + 1); keep > 0; keep--) {
      finish();
    }
    writes.clear();
  }
}
