package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogEntry;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Tracks this member's proposals until they are applied or fail. */
final class Proposals {

  private record Waiting(CompletableFuture<Long> done, long bytes) {}

  private final IdentityHashMap<LogEntry.Content, Waiting> offered = new IdentityHashMap<>();
  private final TreeMap<Long, Waiting> byIndex = new TreeMap<>();
  private long bytes;

  int count() {
    return offered.size() + byIndex.size();
  }

  long bytes() {
    return bytes;
  }

  /** Registers a proposal that is about to be submitted to the log. */
  CompletableFuture<Long> offer(LogEntry.Content content, long size) {
    var waiting = new Waiting(new CompletableFuture<>(), size);
    bytes += size;
    offered.put(content, waiting);
    return waiting.done();
  }

  /** Records the index of an appended entry, if it is a pending proposal. */
  void taken(LogEntry entry) {
    Waiting waiting = offered.remove(entry.content());
    if (waiting != null) {
      byIndex.put(entry.index(), waiting);
    }
  }

  void rejected(LogEntry.Content content, ProposalException why) {
    Waiting waiting = offered.remove(content);
    if (waiting != null) {
      bytes -= waiting.bytes();
      waiting.done().completeExceptionally(why);
    }
  }

  /** Completes the proposals up to the applied index. */
  void applied(long index) {
    while (!byIndex.isEmpty() && byIndex.firstKey() <= index) {
      long done = byIndex.firstKey();
      Waiting waiting = byIndex.remove(done);
      if (waiting != null) {
        bytes -= waiting.bytes();
        waiting.done().complete(done);
      }
    }
  }

  /** Fails the proposals after the commit index, whose outcome is unknown. */
  void unknown(long committed, ProposalException why) {
    List<Waiting> lost = new ArrayList<>(byIndex.tailMap(committed, false).values());
    byIndex.tailMap(committed, false).clear();
    for (Waiting waiting : lost) {
      bytes -= waiting.bytes();
      waiting.done().completeExceptionally(why);
    }
  }

  /** Fails all proposals because the member has stopped. */
  void end(ProposalException why) {
    byIndex.values().forEach(waiting -> waiting.done().completeExceptionally(why));
    offered.values().forEach(waiting -> waiting.done().completeExceptionally(why));
    byIndex.clear();
    offered.clear();
    bytes = 0;
  }
}
