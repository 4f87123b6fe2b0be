package io.troupe.sharding.link;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Security;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Direct TCP links between nodes. An Artery message wakes about six threads; on a link the sender
 * writes to the socket, and the reader thread runs the resulting work.
 *
 * <p>If there is no link to a node, {@link #send} returns false and requests one. Messages may be
 * lost, and may overtake those sent over Artery. Thread-safe.
 */
public final class Links implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Links.class);

  /** Limited because each link has a thread. */
  static final int MAX_LINKS = 64;

  private static final long UNUSED = TimeUnit.MINUTES.toNanos(1);

  /** Requests links through the fallback transport. */
  public interface Inviting {
    /**
     * Asks a node for an invitation.
     *
     * @param anew whether that node should also drop its link to this one
     */
    void ask(NodeId node, boolean anew);
  }

  private final Security security;
  private final Listener listener;
  private final Invitation invitation;

  /** Runs connects and background writes. */
  private final ExecutorService blocking = Executors.newVirtualThreadPerTaskExecutor();

  private final LongSupplier nanoClock;
  private final Inviting inviting;
  private final Map<NodeId, Way> ways = new ConcurrentHashMap<>();

  private Links(
      Security security,
      Listener listener,
      Invitation invitation,
      LongSupplier nanoClock,
      Inviting inviting) {
    this.security = security;
    this.listener = listener;
    this.invitation = invitation;
    this.nanoClock = nanoClock;
    this.inviting = inviting;
  }

  /**
   * Starts accepting links.
   *
   * @param host the address to listen on
   * @param maxMessageBytes the maximum size of an incoming message
   * @param receiver called for each incoming message, from several threads
   */
  public static Links open(
      String host,
      Security security,
      int maxMessageBytes,
      Consumer<byte[]> receiver,
      LongSupplier nanoClock,
      Inviting inviting)
      throws IOException {
    long secret = new SecureRandom().nextLong();
    Listener listener =
        Listener.open(
            host,
            MAX_LINKS,
            (channel, ended) ->
                new Incoming(channel, security, secret, maxMessageBytes, receiver, ended));
    return new Links(
        security, listener, new Invitation(listener.port(), secret), nanoClock, inviting);
  }

  /** The invitation for a link to this node; empty if the link limit is reached. */
  public Optional<Invitation> invitation() {
    return listener.hasRoom() ? Optional.of(invitation) : Optional.empty();
  }

  /**
   * Sends a message over the link to a node.
   *
   * @param question whether a reply is expected, for which {@link #heard} must be called
   * @return false if there is no link, so the caller must use the fallback transport
   */
  public boolean send(NodeId to, boolean question, Supplier<byte[]> message) {
    Optional<Way> known = way(to);
    if (known.isEmpty()) {
      return false;
    }
    Way way = known.get();
    switch (way.choose(question, nanoClock.getAsLong())) {
      case LINK -> {
        LinkWriter link = way.link();
        if (link != null) {
          if (link.send(Frames.of(message.get()))) {
            return true;
          }
          way.drop(link);
        }
      }
      case ASK -> inviting.ask(to, false);
      case BEGIN_ANEW -> {
        LOG.info("node={} event=link-silent", to);
        inviting.ask(to, true);
      }
      case OTHER -> {}
    }
    return false;
  }

  private Optional<Way> way(NodeId to) {
    Way known = ways.get(to);
    if (known != null) {
      return Optional.of(known);
    }
    long now = nanoClock.getAsLong();
    if (ways.size() >= MAX_LINKS) {
      ways.forEach(
          (node, way) -> {
            if (way.isUnusedFor(UNUSED, now)) {
              drop(node);
            }
          });
      if (ways.size() >= MAX_LINKS) {
        return Optional.empty();
      }
    }
    return Optional.of(ways.computeIfAbsent(to, node -> new Way(now)));
  }

  /** Connects to a node that has sent a requested invitation. */
  public void invited(NodeId by, String host, Invitation invitation) {
    Way way = ways.get(by);
    if (way != null && way.follows()) {
      blocking.execute(
          () -> connect(by, way, new InetSocketAddress(host, invitation.port()), invitation));
    }
  }

  private void connect(NodeId to, Way way, InetSocketAddress address, Invitation invitation) {
    try {
      way.opened(
          LinkWriter.connect(
              address, security, Frames.of(Incoming.greeting(invitation.secret())), blocking));
      if (ways.get(to) != way) {
        way.drop(); // the link was dropped while connecting
      }
    } catch (IOException e) {
      LOG.info("node={} event=no-link reason=\"{}\"", to, e.getMessage());
    }
  }

  /** Records a reply from a node, over any transport. */
  public void heard(NodeId from) {
    Way way = ways.get(from);
    if (way != null) {
      way.heard();
    }
  }

  /** Drops the link to a node. The next message requests a new one. */
  public void drop(NodeId node) {
    Way way = ways.remove(node);
    if (way != null) {
      way.drop();
    }
  }

  @Override
  public void close() {
    listener.close();
    ways.keySet().forEach(this::drop);
    blocking.shutdown();
  }
}
