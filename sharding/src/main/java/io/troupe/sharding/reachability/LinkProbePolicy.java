package io.troupe.sharding.reachability;

import io.troupe.sharding.PeerLinks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides which peers this node probes, and what their answers prove, without clock or I/O.
 *
 * <p>As with SWIM's indirect probes, a node asks helpers about a silent peer. The helpers are the
 * DIR's members, which also ask each other, so all nodes that reach the DIR agree on who is
 * running. A contact is passed on as an age, and only grows older on its way. Helpers that ask each
 * other therefore cannot delay the detection of a failure.
 */
final class LinkProbePolicy {
  /** How many other members help while no DIR member answers. */
  private static final int SUBSTITUTE_HELPERS = 3;

  /**
   * What Pekko knows about the other members.
   *
   * @param watched the peers whose state is needed now
   * @param isSoleDir whether this node is the whole DIR, whose verdict needs no helper
   */
  record Peers(Set<Long> all, Set<Long> dirMembers, Set<Long> watched, boolean isSoleDir) {}

  private static final class Link {
    private long answeredAt;

    /** When the peer last answered this node or a helper. */
    private long aliveAt;

    /** When another node last asked about the peer. */
    private long requestedAt;

    private OptionalLong unansweredSince = OptionalLong.empty();

    Link(long longAgo) {
      answeredAt = longAgo;
      aliveAt = longAgo;
      requestedAt = longAgo;
    }
  }

  private final long self;
  private final long suspectNanos;
  private final long timeoutNanos;
  private final NavigableMap<Long, Link> links = new TreeMap<>();
  private long lastSampled;

  /**
   * Creates the policy of one process.
   *
   * @param suspectAfter the silence after which a peer is probed
   * @param timeout how long probes may go unanswered on a working link
   */
  LinkProbePolicy(long self, Duration suspectAfter, Duration timeout) {
    this.self = self;
    this.suspectNanos = suspectAfter.toNanos();
    this.timeoutNanos = timeout.toNanos();
    this.lastSampled = self;
  }

  /** Returns the probes to send, by receiver. Peers with recent heartbeats need none. */
  Map<Long, LinkProbe> tick(Peers peers, long now) {
    links.keySet().retainAll(peers.all());
    long longAgo = now - timeoutNanos - 2 * suspectNanos;
    peers.all().forEach(peer -> links.computeIfAbsent(peer, _ -> new Link(longAgo)));
    if (links.isEmpty()) {
      return Map.of();
    }
    // Pekko monitors only nine peers. The links to the others are tested in turn.
    lastSampled = Objects.requireNonNullElse(links.higherKey(lastSampled), links.firstKey());
    Set<Long> suspects = new TreeSet<>();
    Map<Long, LinkProbe> probes = new TreeMap<>();
    links.forEach(
        (peer, link) -> {
          boolean isSilent = now - link.answeredAt >= suspectNanos;
          boolean isRequested = now - link.requestedAt < suspectNanos;
          if (isSilent && (peers.watched().contains(peer) || link.unansweredSince.isPresent())) {
            suspects.add(peer);
          }
          if (suspects.contains(peer) || isRequested || (isSilent && peer == lastSampled)) {
            probes.put(peer, new LinkProbe(self, now, List.of()));
          }
        });
    if (!suspects.isEmpty()) {
      LinkProbe query = new LinkProbe(self, now, List.copyOf(suspects));
      helpers(peers, suspects).forEach(helper -> probes.put(helper, query));
    }
    for (long peer : probes.keySet()) {
      Link link = link(peer);
      link.unansweredSince = OptionalLong.of(link.unansweredSince.orElse(now));
    }
    return probes;
  }

  /** Without substitutes, a broken link would keep a restarted DIR out of the cluster. */
  private List<Long> helpers(Peers peers, Set<Long> suspects) {
    List<Long> helpers = new ArrayList<>(peers.dirMembers());
    if (!peers.isSoleDir() && suspects.containsAll(helpers)) {
      links.keySet().stream()
          .filter(peer -> !suspects.contains(peer))
          .limit(SUBSTITUTE_HELPERS)
          .forEach(helpers::add);
    }
    return helpers;
  }

  /** Answers with what is known so far, and probes the suspects from the next tick on. */
  LinkProbe.Reply onProbe(LinkProbe probe, long now) {
    List<LinkProbe.Contact> contacts = new ArrayList<>();
    for (long suspect : probe.suspects()) {
      Link link = links.get(suspect);
      if (link != null) {
        link.requestedAt = now;
        contacts.add(new LinkProbe.Contact(suspect, now - link.aliveAt));
      }
    }
    return new LinkProbe.Reply(self, probe.sentNanos(), contacts);
  }

  void onReply(LinkProbe.Reply reply) {
    onAnswer(reply.from(), reply.sentNanos());
    for (LinkProbe.Contact contact : reply.contacts()) {
      Link link = links.get(contact.process());
      if (link != null) {
        link.aliveAt = later(link.aliveAt, reply.sentNanos() - contact.ageNanos());
      }
    }
  }

  /** Records that a peer has answered a heartbeat or a probe. */
  void onAnswer(long peer, long atNanos) {
    Link link = links.get(peer);
    if (link != null && atNanos - link.answeredAt > 0) {
      link.answeredAt = atNanos;
      link.aliveAt = later(link.aliveAt, atNanos);
      link.unansweredSince = OptionalLong.empty();
    }
  }

  /** When a peer of the last tick was last known to be running. */
  long aliveAt(long peer) {
    return link(peer).aliveAt;
  }

  /** The state of a peer of the last tick. */
  PeerLinks.State stateOf(long peer, long now) {
    Link link = link(peer);
    long age = now - link.aliveAt;
    if (now - link.unansweredSince.orElse(now) >= timeoutNanos) {
      return age < timeoutNanos ? PeerLinks.State.BROKEN : PeerLinks.State.LOST;
    }
    return age < 2 * suspectNanos ? PeerLinks.State.ALIVE : PeerLinks.State.UNKNOWN;
  }

  private Link link(long peer) {
    return Objects.requireNonNull(links.get(peer));
  }

  private static long later(long a, long b) {
    return a - b > 0 ? a : b;
  }
}
