package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the writes to a segment since its last sync, and which members have acknowledged all of
 * them. Missed writes are resent from the local disk. Thread-safe.
 */
final class UnsyncedSegmentWriteTracker {
  /** One member's replies to the writes. */
  private static final class MemberAcks {
    int begun;
    int done;
    boolean broken;
    @Nullable Long incarnation;

    /** Set while a sync waits for the remaining replies. */
    @Nullable CompletableFuture<Optional<Long>> ended;
  }

  private final Map<NodeId, MemberAcks> acks = new HashMap<>();
  private final LongRangeSet written = new LongRangeSet();

  /** The number of messages that every member must receive. Each has one or more writes. */
  private int messages;

  /** Records the start of a local write. */
  synchronized void writeStarted(long location, long blocks, NodeId localNode) {
    written.add(location, location + blocks);
    writeStarted(localNode);
  }

  /** Records a message that is about to be sent to the given members. */
  synchronized void messageSent(List<NodeId> members) {
    messages++;
    members.forEach(this::writeStarted);
  }

  private void writeStarted(NodeId member) {
    acks.computeIfAbsent(member, n -> new MemberAcks()).begun++;
  }

  /**
   * Records a member's reply to a message.
   *
   * @param incarnation null if the write failed
   */
  void onReply(NodeId member, @Nullable Long incarnation) {
    CompletableFuture<Optional<Long>> waits;
    Optional<Long> outcome;
    synchronized (this) {
      MemberAcks s = acks.get(member);
      if (s == null) {
        return;
      }
      s.done++;
      if (incarnation == null || (s.incarnation != null && !s.incarnation.equals(incarnation))) {
        s.broken = true;
      }
      s.incarnation = incarnation;
      if (s.done < s.begun || s.ended == null) {
        return;
      }
      waits = s.ended;
      outcome = outcome(s);
    }
    waits.complete(outcome);
  }

  /** A member that was sent only some of the messages is incomplete. */
  private Optional<Long> outcome(MemberAcks s) {
    return s.broken || s.begun < messages ? Optional.empty() : Optional.ofNullable(s.incarnation);
  }

  /**
   * Completes when the member has replied to all messages. Call it after the last one was sent.
   *
   * @return the incarnation that has all writes, if there is one
   */
  synchronized CompletableFuture<Optional<Long>> whenAcknowledged(NodeId member) {
    MemberAcks s = acks.get(member);
    if (s == null) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (s.done == s.begun) {
      return CompletableFuture.completedFuture(outcome(s));
    }
    CompletableFuture<Optional<Long>> waits = new CompletableFuture<>();
    s.ended = waits;
    return waits;
  }

  /** Whether a member is known to lack a message, whatever its outstanding replies say. */
  synchronized boolean hasMissed(NodeId member) {
    MemberAcks s = acks.get(member);
    return s == null ? messages > 0 : s.broken || s.begun < messages;
  }

  /** Whether nothing was written. A write that was sent to no member still needs a sync. */
  synchronized boolean isEmpty() {
    return messages == 0 && acks.isEmpty();
  }

  /** Excludes freed blocks from resends. */
  synchronized void freed(long location, long blocks) {
    written.remove(location, location + blocks);
  }

  /** The first location that was written to. */
  synchronized long first() {
    return written.first();
  }

  /** The location after the last that was written to. */
  synchronized long end() {
    return written.end();
  }

  /** A copy of all locations that were written to. */
  synchronized LongRangeSet written() {
    LongRangeSet copy = new LongRangeSet();
    copy.addAll(written);
    return copy;
  }

  /** Adds the writes of a failed sync, so that the next sync covers them. */
  synchronized void addAll(UnsyncedSegmentWriteTracker earlier) {
    if (!earlier.isEmpty()) {
      messages++; // counts as a message that no member has received
      written.addAll(earlier.written());
    }
  }
}
