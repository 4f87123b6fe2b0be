package io.troupe.sharding.link;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.TlsContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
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
public final class DirectPeerLinkPool implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DirectPeerLinkPool.class);

  /** Limited because each link has a thread. */
  static final int MAX_LINKS = 64;

  private static final long IDLE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Requests links through the fallback transport. */
  public interface InvitationRequester {
    /**
     * Asks a node for an invitation.
     *
     * @param reconnect whether that node should also drop its link to this one
     */
    void request(NodeId node, boolean reconnect);
  }

  private final TlsContext tlsContext;
  private final AcceptedConnectionSet inbound;
  private final PeerLinkCredentials invitation;

  /** Runs connects and background writes. */
  private final ExecutorService blocking = Executors.newVirtualThreadPerTaskExecutor();

  private final LongSupplier nanoClock;
  private final InvitationRequester invitationRequester;
  private final Map<NodeId, PeerLinkHealthTracker> states = new ConcurrentHashMap<>();

  private DirectPeerLinkPool(
      TlsContext tlsContext,
      AcceptedConnectionSet inbound,
      PeerLinkCredentials invitation,
      LongSupplier nanoClock,
      InvitationRequester invitationRequester) {
    this.tlsContext = tlsContext;
    this.inbound = inbound;
    this.invitation = invitation;
    this.nanoClock = nanoClock;
    this.invitationRequester = invitationRequester;
  }

  /**
   * Starts accepting links.
   *
   * @param host the address to listen on
   * @param maxMessageBytes the maximum size of an incoming message
   * @param receiver called for each incoming message, from several threads
   */
  public static DirectPeerLinkPool open(
      String host,
      TlsContext tlsContext,
      int maxMessageBytes,
      Consumer<byte[]> receiver,
      LongSupplier nanoClock,
      InvitationRequester invitationRequester)
      throws IOException {
    long secret = new SecureRandom().nextLong();
    var inbound =
        new AcceptedConnectionSet(
            FramedConnection.End.PEER_RECEIVER,
            tlsContext,
            maxMessageBytes,
            MAX_LINKS,
            AcceptedConnectionSet.OWN_PORT_GREETING_LIMIT,
            (connection, greeting) -> {
              if (greeting.length != Long.BYTES || ByteBuffer.wrap(greeting).getLong() != secret) {
                throw new IOException("the peer sent a wrong link secret");
              }
              connection.acknowledgeGreeting();
              return receiver;
            });
    return new DirectPeerLinkPool(
        tlsContext,
        inbound,
        new PeerLinkCredentials(inbound.listen(host), secret),
        nanoClock,
        invitationRequester);
  }

  /** The invitation for a link to this node; empty if the link limit is reached. */
  public Optional<PeerLinkCredentials> invitation() {
    return inbound.hasCapacity() ? Optional.of(invitation) : Optional.empty();
  }

  /**
   * Sends a message over the link to a node.
   *
   * @param expectsReply whether a reply is expected, for which {@link #onReply} must be called
   * @return false if there is no link, so the caller must use the fallback transport
   */
  public boolean send(NodeId to, boolean expectsReply, Supplier<byte[]> message) {
    Optional<PeerLinkHealthTracker> known = stateOf(to);
    if (known.isEmpty()) {
      return false;
    }
    PeerLinkHealthTracker peerLinkState = known.get();
    switch (peerLinkState.choose(expectsReply, nanoClock.getAsLong())) {
      case LINK -> {
        FramedConnection link = peerLinkState.link();
        if (link != null) {
          if (link.send(LengthPrefixedFrameCodec.encode(message.get()))) {
            return true;
          }
          peerLinkState.drop(link);
        }
      }
      case REQUEST_LINK -> invitationRequester.request(to, false);
      case RECONNECT -> {
        LOG.info("node={} event=link-silent", to);
        invitationRequester.request(to, true);
      }
      case FALLBACK -> {}
    }
    return false;
  }

  private Optional<PeerLinkHealthTracker> stateOf(NodeId to) {
    PeerLinkHealthTracker known = states.get(to);
    if (known != null) {
      return Optional.of(known);
    }
    long now = nanoClock.getAsLong();
    if (states.size() >= MAX_LINKS) {
      states.forEach(
          (node, peerLinkState) -> {
            if (peerLinkState.isUnusedFor(IDLE_TIMEOUT_NANOS, now)) {
              drop(node);
            }
          });
      if (states.size() >= MAX_LINKS) {
        return Optional.empty();
      }
    }
    return Optional.of(states.computeIfAbsent(to, node -> new PeerLinkHealthTracker(now)));
  }

  /** Connects to a node that has sent a requested invitation. */
  public void onInvitation(NodeId inviter, String host, PeerLinkCredentials invitation) {
    PeerLinkHealthTracker peerLinkState = states.get(inviter);
    if (peerLinkState != null && peerLinkState.acceptInvitation()) {
      blocking.execute(
          () ->
              connect(
                  inviter,
                  peerLinkState,
                  new InetSocketAddress(host, invitation.port()),
                  invitation));
    }
  }

  private void connect(
      NodeId to,
      PeerLinkHealthTracker peerLinkState,
      InetSocketAddress address,
      PeerLinkCredentials invitation) {
    byte[] greeting = ByteBuffer.allocate(Long.BYTES).putLong(invitation.secret()).array();
    try {
      peerLinkState.opened(
          FramedConnection.connect(
              address,
              FramedConnection.End.PEER_SENDER,
              tlsContext,
              Integer.MAX_VALUE, // the receiver applies its own limit
              blocking,
              connection -> connection.startSending(greeting)));
      if (states.get(to) != peerLinkState) {
        peerLinkState.drop(); // the link was dropped while connecting
      }
    } catch (IOException e) {
      LOG.info("node={} event=no-link reason=\"{}\"", to, e.getMessage());
    }
  }

  /** Records a reply from a node, over any transport. */
  public void onReply(NodeId from) {
    PeerLinkHealthTracker peerLinkState = states.get(from);
    if (peerLinkState != null) {
      peerLinkState.onReply();
    }
  }

  /** Drops the link to a node. The next message requests a new one. */
  public void drop(NodeId node) {
    PeerLinkHealthTracker peerLinkState = states.remove(node);
    if (peerLinkState != null) {
      peerLinkState.drop();
    }
  }

  @Override
  public void close() {
    inbound.close();
    states.keySet().forEach(this::drop);
    blocking.shutdown();
  }
}
