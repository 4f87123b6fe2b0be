package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What was written to a segment since it was synced last, and which members have all of it. Who has
 * not is written to again, from this node's disk. Thread-safe.
 */
final class Stretch {
  /** What one member has said to the writes. */
  private static final class Share {
    int begun;
    int done;
    boolean broken;
    @Nullable Long incarnation;

    /** Somebody waits for the rest of the answers. */
    @Nullable CompletableFuture<Optional<Long>> ended;
  }

  private final Map<NodeId, Share> shares = new HashMap<>();
  private final Ranges written = new Ranges();

  /** Messages that are to reach everybody, each with one write or more. */
  private int messages;

  /** A write begins here. */
  synchronized void begins(long location, long blocks, NodeId here) {
    written.add(location, location + blocks);
    begins(here);
  }

  /** A message is about to be sent to these. */
  synchronized void sends(List<NodeId> members) {
    messages++;
    members.forEach(this::begins);
  }

  private void begins(NodeId member) {
    shares.computeIfAbsent(member, n -> new Share()).begun++;
  }

  /**
   * A member has answered to one of the messages.
   *
   * @param incarnation null where it failed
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

  /** A member that was there for a part of the messages only lacks the others. */
  private Optional<Long> outcome(Share s) {
    return s.broken || s.begun < messages ? Optional.empty() : Optional.ofNullable(s.incarnation);
  }

  /**
   * Done when the member has answered to all messages; to be asked when there will be no more.
   *
   * @return the incarnation that has all of them, if one has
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

  /** Whether nothing was written: what was, and went to nobody, is not synced by that. */
  synchronized boolean isEmpty() {
    return messages == 0 && shares.isEmpty();
  }

  /** Nobody needs these any more. */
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

  /** What was not synced after all is to be, together with what comes from now on. */
  synchronized void addAll(Stretch earlier) {
    if (!earlier.isEmpty()) {
      messages++; // that nobody has taken
      written.addAll(earlier.written());
    }
  }
}
