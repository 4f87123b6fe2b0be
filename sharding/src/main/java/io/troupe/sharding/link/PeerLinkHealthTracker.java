package io.troupe.sharding.link;

import io.troupe.actors.time.Backoff;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether the link to one node exists and is healthy. A connection that loses packets looks
 * merely slow, and after the network recovers it may stay silent for as long as the outage lasted.
 * If a node does not reply, both directions therefore reconnect. Thread-safe.
 */
final class PeerLinkHealthTracker {
  /** How long a node may leave requests unanswered. */
  static final long REPLY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The delay between link requests, which grows while there are no replies. */
  static final Backoff INITIAL_BACKOFF = Backoff.ofMillis(2_000, 60_000);

  private @Nullable FramedConnection link;

  private boolean awaitingInvitation;

  private boolean everRequested;
  private long linkRequestedAt;
  private Backoff backoff = INITIAL_BACKOFF;

  /** Whether a request awaits its reply. */
  private boolean unanswered;

  private long unansweredSince;
  private long lastRequestAt;
  private long usedAt;
  private long replyTimeoutNanos = REPLY_TIMEOUT_NANOS;

  /** How to send a message. */
  enum Choice {
    /** Use the link. */
    LINK,
    /** Use the fallback transport, and request a link. */
    REQUEST_LINK,
    /** Use the fallback transport, request a link, and ask the node to drop its own. */
    RECONNECT,
    /** Use the fallback transport. */
    FALLBACK
  }

  PeerLinkHealthTracker(long now) {
    usedAt = now;
  }

  /**
   * Chooses how to send a message.
   *
   * @param expectsReply whether the node will reply, over any transport
   */
  synchronized Choice choose(boolean expectsReply, long now) {
    usedAt = now;
    // A request that is not repeated no longer needs a reply.
    boolean waits = unanswered && now - lastRequestAt <= replyTimeoutNanos;
    boolean silent = waits && now - unansweredSince > replyTimeoutNanos;
    if (expectsReply) {
      unansweredSince = waits ? unansweredSince : now;
      unanswered = true;
      lastRequestAt = now;
    }
    if (link != null && !silent) {
      return Choice.LINK;
    }
    drop();
    if (everRequested && now - linkRequestedAt < backoff.delay().toNanos()) {
      return Choice.FALLBACK;
    }
    backoff = everRequested ? backoff.next() : INITIAL_BACKOFF;
    awaitingInvitation = true;
    everRequested = true;
    linkRequestedAt = now;
    return silent ? Choice.RECONNECT : Choice.REQUEST_LINK;
  }

  synchronized @Nullable FramedConnection link() {
    return link;
  }

  /** Accepts an invitation. Returns false if none was requested or one was already accepted. */
  synchronized boolean acceptInvitation() {
    boolean expected = awaitingInvitation;
    awaitingInvitation = false;
    return expected;
  }

  synchronized void opened(FramedConnection fresh) {
    drop();
    link = fresh;
    replyTimeoutNanos = fresh.distance().extend(Duration.ofNanos(REPLY_TIMEOUT_NANOS), 4).toNanos();
    unanswered = false;
  }

  /** Records a reply from the node, over any transport. */
  synchronized void onReply() {
    unanswered = false;
    backoff = INITIAL_BACKOFF;
  }

  /** Drops a link, unless a newer one has replaced it. */
  synchronized void drop(FramedConnection old) {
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
