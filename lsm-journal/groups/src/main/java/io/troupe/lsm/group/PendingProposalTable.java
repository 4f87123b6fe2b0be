package io.troupe.lsm.group;

import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Tracks this member's proposals until they are applied or fail. */
final class PendingProposalTable {

  private record PendingProposal(CompletableFuture<Long> done, long bytes) {}

  private final IdentityHashMap<ReplicatedLogEntry.Content, PendingProposal> offered =
      new IdentityHashMap<>();
  private final TreeMap<Long, PendingProposal> byIndex = new TreeMap<>();
  private long bytes;

  int count() {
    return offered.size() + byIndex.size();
  }

  long bytes() {
    return bytes;
  }

  /** Registers a proposal that is about to be submitted to the log. */
  CompletableFuture<Long> offer(ReplicatedLogEntry.Content content, long size) {
    var pendingProposal = new PendingProposal(new CompletableFuture<>(), size);
    bytes += size;
    offered.put(content, pendingProposal);
    return pendingProposal.done();
  }

  /** Records the index of an appended entry, if it is a pending proposal. */
  void onAppended(ReplicatedLogEntry entry) {
    PendingProposal pendingProposal = offered.remove(entry.content());
    if (pendingProposal != null) {
      byIndex.put(entry.index(), pendingProposal);
    }
  }

  void rejected(ReplicatedLogEntry.Content content, ProposalException why) {
    PendingProposal pendingProposal = offered.remove(content);
    if (pendingProposal != null) {
      bytes -= pendingProposal.bytes();
      pendingProposal.done().completeExceptionally(why);
    }
  }

  /** Completes the proposals up to the applied index. */
  void applied(long index) {
    while (!byIndex.isEmpty() && byIndex.firstKey() <= index) {
      long done = byIndex.firstKey();
      PendingProposal pendingProposal = byIndex.remove(done);
      if (pendingProposal != null) {
        bytes -= pendingProposal.bytes();
        pendingProposal.done().complete(done);
      }
    }
  }

  /** Fails the proposals after the commit index, whose outcome is unknown. */
  void failUncommitted(long committed, ProposalException why) {
    List<PendingProposal> lost = new ArrayList<>(byIndex.tailMap(committed, false).values());
    byIndex.tailMap(committed, false).clear();
    for (PendingProposal pendingProposal : lost) {
      bytes -= pendingProposal.bytes();
      pendingProposal.done().completeExceptionally(why);
    }
  }

  /** Fails all proposals because the member has stopped. */
  void failAll(ProposalException why) {
    byIndex.values().forEach(pendingProposal -> pendingProposal.done().completeExceptionally(why));
    offered.values().forEach(pendingProposal -> pendingProposal.done().completeExceptionally(why));
    byIndex.clear();
    offered.clear();
    bytes = 0;
  }
}
