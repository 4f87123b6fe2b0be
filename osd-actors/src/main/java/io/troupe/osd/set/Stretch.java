package io.troupe.osd.set;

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
final class Stretch {
  /** One member's replies to the writes. */
  private static final class Share {
    int begun;
    int done;
    boolean broken;
    @Nullable Long incarnation;

    /** Set while a sync waits for the remaining replies. */
    @Nullable CompletableFuture<Optional<Long>> ended;
  }

  private final Map<NodeId, Share> shares = new HashMap<>();
  private final Ranges written = new Ranges();

  /** The number of messages that every member must receive. Each has one or more writes. */
  private int messages;

  /** Records the start of a local write. */
  synchronized void begins(long location, long blocks, NodeId here) {
    written.add(location, location + blocks);
    begins(here);
  }

  /** Records a message that is about to be sent to the given members. */
  synchronized void sends(List<NodeId> members) {
    messages++;
    members.forEach(this::begins);
  }

  private void begins(NodeId member) {
    shares.computeIfAbsent(member, n -> new Share()).begun++;
  }

  /**
   * Records a member's reply to a message.
   *
   * @param incarnation null if the write failed
   */
  void ended(NodeId member, @Nullable Long incarnation) {
    CompletableFuture<Optional<Long>> waits;
    Optional<Long> outcome;
    synchronized (this) {
      Share s = shares.get(member);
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
  private Optional<Long> outcome(Share s) {
    return s.broken || s.begun < messages ? Optional.empty() : Optional.ofNullable(s.incarnation);
  }

  /**
   * Completes when the member has replied to all messages. Call it after the last one was sent.
   *
   * @return the incarnation that has all writes, if there is one
   */
  synchronized CompletableFuture<Optional<Long>> taken(NodeId member) {
    Share s = shares.get(member);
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

  /** Whether nothing was written. A write that was sent to no member still needs a sync. */
  synchronized boolean isEmpty() {
    return messages == 0 && shares.isEmpty();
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
  synchronized Ranges written() {
    Ranges copy = new Ranges();
    copy.addAll(written);
    return copy;
  }

  /** Adds the writes of a failed sync, so that the next sync covers them. */
  synchronized void addAll(Stretch earlier) {
    if (!earlier.isEmpty()) {
      messages++; // counts as a message that no member has received
      written.addAll(earlier.written());
    }
  }
}
