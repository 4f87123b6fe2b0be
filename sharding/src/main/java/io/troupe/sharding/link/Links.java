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
 * Connections between nodes beside those of the cluster. There a message passes through half a
 * dozen threads, each of which has to be woken; here who sends writes to the socket, and the thread
 * that reads carries out what follows.
 *
 * <p>There may be no link to a node: then {@link #send} says so, and sees to it that there is one
 * soon. What is sent may be lost, and overtake what went another way. Thread-safe.
 */
public final class Links implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Links.class);

  /** Each has a thread. */
  static final int MAX_LINKS = 64;

  private static final long UNUSED = TimeUnit.MINUTES.toNanos(1);

  /** The other way to nodes. */
  public interface Inviting {
    /**
     * Asks a node for an invitation.
     *
     * @param anew it is to drop its link to this node, too
     */
    void ask(NodeId node, boolean anew);
  }

  private final Security security;
  private final Listener listener;
  private final Invitation invitation;

  /** For connecting, and for what a socket does not take at once. */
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
   * Takes links from now on.
   *
   * @param host address to listen on
   * @param maxMessageBytes of what others send
   * @param receiver called with each message that arrives, by several threads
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

  /** What another node needs to have a link to this one; empty where there are enough. */
  public Optional<Invitation> invitation() {
    return listener.hasRoom() ? Optional.of(invitation) : Optional.empty();
  }

  /**
   * Sends a message by the link to a node.
   *
   * @param question the node will answer it, and {@link #heard} be called then
   * @return false where there is none: it has to go another way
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

  /** A node has invited this one. */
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
        way.drop(); // which was given up meanwhile
      }
    } catch (IOException e) {
      LOG.info("node={} event=no-link reason=\"{}\"", to, e.getMessage());
    }
  }

  /** A node has answered a question, whichever way that came. */
  public void heard(NodeId from) {
    Way way = ways.get(from);
    if (way != null) {
      way.heard();
    }
  }

  /** Gives the link to a node up; the next message asks for another. */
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
