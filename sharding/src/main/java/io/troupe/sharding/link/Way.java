package io.troupe.sharding.link;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether the link to one node exists and is healthy. A connection that loses packets looks
 * merely slow, and after the network recovers it may stay silent for as long as the outage lasted.
 * If a node does not reply, both directions therefore reconnect. Thread-safe.
 */
final class Way {
  /** How long a node may leave requests unanswered. */
  static final long SILENCE = TimeUnit.SECONDS.toNanos(2);

  /** The delay between link requests, which grows while there are no replies. */
  static final long AGAIN = TimeUnit.SECONDS.toNanos(2);

  private static final long LONGEST_AGAIN = TimeUnit.MINUTES.toNanos(1);

  private @Nullable LinkWriter link;

  private boolean asked;

  private boolean everAsked;
  private long askedAt;
  private long pause = AGAIN;

  /** Whether a request awaits its reply. */
  private boolean unanswered;

  private long unansweredSince;
  private long questionAt;
  private long usedAt;

  /** How to send a message. */
  enum Choice {
    /** Use the link. */
    LINK,
    /** Use the fallback transport, and request a link. */
    ASK,
    /** Use the fallback transport, request a link, and ask the node to drop its own. */
    BEGIN_ANEW,
    /** Use the fallback transport. */
    OTHER
  }

  Way(long now) {
    usedAt = now;
  }

  /**
   * Chooses how to send a message.
   *
   * @param question whether the node will reply, over any transport
   */
  synchronized Choice choose(boolean question, long now) {
    usedAt = now;
    // A request that is not repeated no longer needs a reply.
    boolean waits = unanswered && now - questionAt <= SILENCE;
    boolean silent = waits && now - unansweredSince > SILENCE;
    if (question) {
      unansweredSince = waits ? unansweredSince : now;
      unanswered = true;
      questionAt = now;
    }
    if (link != null && !silent) {
      return Choice.LINK;
    }
    drop();
    if (everAsked && now - askedAt < pause) {
      return Choice.OTHER;
    }
    pause = everAsked ? Math.min(2 * pause, LONGEST_AGAIN) : AGAIN;
    asked = true;
    everAsked = true;
    askedAt = now;
    return silent ? Choice.BEGIN_ANEW : Choice.ASK;
  }

  synchronized @Nullable LinkWriter link() {
    return link;
  }

  /** Accepts an invitation. Returns false if none was requested or one was already accepted. */
  synchronized boolean follows() {
    boolean follows = asked;
    asked = false;
    return follows;
  }

  synchronized void opened(LinkWriter fresh) {
    drop();
    link = fresh;
    unanswered = false;
  }

  /** Records a reply from the node, over any transport. */
  synchronized void heard() {
    unanswered = false;
    pause = AGAIN;
  }

  /** Drops a link, unless a newer one has replaced it. */
  synchronized void drop(LinkWriter old) {
    if (link == old) {
      drop();
    }
  }

  synchronized void drop() {
    if (link != null) {
      link.close();
      link = null;
    }
  }

  synchronized boolean isUnusedFor(long nanos, long now) {
    return now - usedAt > nanos;
  }
}
