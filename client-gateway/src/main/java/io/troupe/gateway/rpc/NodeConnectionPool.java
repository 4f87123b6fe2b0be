package io.troupe.gateway.rpc;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.link.NodeHandshakeInfo;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's connections: one to each node that it uses, and one to any node, its gateway, for
 * requests to the DIR. They are opened on demand and closed when silent or idle. Thread-safe.
 */
final class NodeConnectionPool {
  private static final Logger LOG = LoggerFactory.getLogger(NodeConnectionPool.class);

  /** The minimum interval between two attempts to connect to one node. */
  private static final long RECONNECT_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** How long a connection attempt has before other nodes are preferred. */
  private static final Duration HEAD_START = Duration.ofSeconds(1);

  private static final int IDLE_TICKS = 60;
  private static final Object GATEWAY = "gateway";

  /** A connection, or the attempt to open one. */
  static final class Slot {
    private final CompletableFuture<ClientToNodeConnection> link = new CompletableFuture<>();
    private final long begunNanos = System.nanoTime();
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicInteger idleTicks = new AtomicInteger();

    CompletableFuture<ClientToNodeConnection> link() {
      return link;
    }

    /** Keeps the connection open until {@link #release}. */
    void acquire() {
      requests.incrementAndGet();
      idleTicks.set(0);
    }

    void release() {
      requests.decrementAndGet();
    }

    boolean isResponsive(long now) {
      return isOpen() && !link.resultNow().isOverdue(now);
    }

    private boolean isOpen() {
      return link.state() == Future.State.SUCCESS && !link.resultNow().isClosed();
    }

    private boolean isDueForReconnect(long now) {
      return link.isDone() && !isOpen() && now - begunNanos > RECONNECT_DELAY_NANOS;
    }

    private void close() {
      var unused = link.thenAccept(ClientToNodeConnection::close);
    }
  }

  private record ConnectedLink(String address, ClientToNodeConnection link) {}

  private final NodeDialer dialer;
  private final SeedAddresses seeds;
  private final Supplier<ClusterView> view;
  private final Map<Object, Slot> slots = new ConcurrentHashMap<>();

  /** Former gateways, which may still answer requests that cannot be repeated. */
  private final Set<Slot> draining = ConcurrentHashMap.newKeySet();

  /**
   * The addresses at which nodes were reached as gateways. Their registered names may not resolve
   * here.
   */
  private final Map<NodeId, String> aliases = new ConcurrentHashMap<>();

  private final AtomicBoolean isGatewaySuspect = new AtomicBoolean();
  private final AtomicBoolean isUnreachable = new AtomicBoolean();
  private volatile boolean closed;

  NodeConnectionPool(NodeDialer dialer, SeedAddresses seeds, Supplier<ClusterView> view) {
    this.dialer = dialer;
    this.seeds = seeds;
    this.view = view;
  }

  Slot to(NodeId node) {
    return slot(node);
  }

  Slot gateway() {
    return slot(GATEWAY);
  }

  /** Whether a node has just failed or is silent. Does not connect. */
  boolean isSuspect(NodeId node) {
    Slot slot = slots.get(node);
    long now = System.nanoTime();
    if (slot == null || slot.isDueForReconnect(now)) {
      return false;
    }
    return slot.link.isDone()
        ? !slot.isResponsive(now)
        : now - slot.begunNanos > HEAD_START.toNanos();
  }

  /** Prefers another node from now on: this gateway may be cut off from the DIR. */
  void replaceGateway(Slot slot) {
    if (slot.isOpen() && slots.remove(GATEWAY, slot)) {
      isGatewaySuspect.set(true);
      draining.add(slot);
    }
  }

  private Slot slot(Object key) {
    long now = System.nanoTime();
    Slot existing = slots.get(key);
    if (existing != null && !existing.isDueForReconnect(now)) {
      return existing;
    }
    Slot fresh = new Slot();
    Slot slot = slots.merge(key, fresh, (old, same) -> old.isDueForReconnect(now) ? same : old);
    if (slot == fresh) {
      if (existing != null) {
        existing.close();
      }
      var unused =
          CompletableFuture.completedFuture(key)
              .thenCompose(k -> k instanceof NodeId node ? connect(node) : connectGateway())
              .whenComplete(
                  (link, failure) -> {
                    if (failure != null) {
                      fresh.link.completeExceptionally(failure);
                    } else if (fresh.link.complete(link) && closed) {
                      link.close();
                    }
                  });
    }
    return slot;
  }

  private CompletionStage<ClientToNodeConnection> connect(NodeId node) {
    List<String> addresses =
        Stream.concat(
                Stream.ofNullable(aliases.get(node)),
                view.get().service(node).map(s -> s.record().address()).stream())
            .distinct()
            .toList();
    return addresses.isEmpty()
        ? CompletableFuture.failedStage(
            new FsException(Errno.EIO, "node " + node + " is not registered"))
        : connectToAny(addresses, Optional.of(node)).thenApply(ConnectedLink::link);
  }

  private CompletionStage<ClientToNodeConnection> connectGateway() {
    List<String> addresses = seeds.candidates(view.get());
    if (isGatewaySuspect.getAndSet(false)) {
      // At random, or two seeds that are cut off together would take turns for ever.
      String suspect = addresses.removeFirst();
      Collections.shuffle(addresses);
      addresses.add(suspect);
    }
    return connectToAny(addresses, Optional.empty())
        .whenComplete(
            (connectedLink, failure) -> {
              if (failure == null) {
                useAsGateway(connectedLink);
              } else if (!closed && !aliases.isEmpty() && !isUnreachable.getAndSet(true)) {
                LOG.warn(
                    "gateway={} event=away cause=\"cannot connect to any node\"", seeds.describe());
              }
            })
        .thenApply(ConnectedLink::link);
  }

  private void useAsGateway(ConnectedLink connectedLink) {
    aliases.put(connectedLink.link().peer().node(), connectedLink.address());
    if (!connectedLink.address().equals(seeds.last())) {
      LOG.info("gateway={} event=used-instead of={}", connectedLink.address(), seeds.last());
    }
    seeds.markReachable(connectedLink.address());
    if (isUnreachable.getAndSet(false)) {
      LOG.info("gateway={} event=back detail=\"reconnected to the cluster\"", seeds.describe());
    }
  }

  /** The first usable connection to one of the addresses. All others are closed. */
  private CompletionStage<ConnectedLink> connectToAny(
      List<String> addresses, Optional<NodeId> expectedNode) {
    AtomicBoolean isFound = new AtomicBoolean();
    return HedgedRequest.race(
        addresses,
        HEAD_START,
        address ->
            dialer
                .dial(address)
                .handle(
                    (link, failure) -> {
                      if (failure != null) {
                        throw unreachable(
                            address,
                            String.valueOf(ClientRequestRouter.cause(failure).getMessage()));
                      }
                      Optional<String> rejection = rejection(address, link.peer(), expectedNode);
                      if (rejection.isPresent() || isFound.getAndSet(true)) {
                        link.close();
                        throw unreachable(
                            address,
                            rejection.orElse("a parallel connection attempt succeeded first"));
                      }
                      return new ConnectedLink(address, link);
                    }));
  }

  private Optional<String> rejection(
      String address, NodeHandshakeInfo peer, Optional<NodeId> expectedNode) {
    if (!peer.serves()) {
      return Optional.of("it is still starting");
    }
    if (expectedNode.isPresent()) {
      return expectedNode
          .filter(node -> !node.equals(peer.node()))
          .map(node -> "another node listens there");
    }
    if (!seeds.isSameCluster(peer.cluster())) {
      LOG.warn("node={} event=is-of-another-cluster", address);
      return Optional.of("it belongs to another cluster");
    }
    return Optional.empty();
  }

  private static FsException unreachable(String address, String reason) {
    LOG.debug("node={} event=no-link reason=\"{}\"", address, reason);
    return new FsException(Errno.EIO, "cannot connect to the node at " + address + ": " + reason);
  }

  /** Called about every second. */
  void tick() {
    slots.forEach(
        (key, slot) -> {
          if (slot.link.isDone()) {
            check(key, slot);
          }
        });
    for (Slot slot : List.copyOf(draining)) {
      if (slot.requests.get() == 0) {
        draining.remove(slot);
        slot.close();
      }
    }
    dialer.tick();
  }

  private void check(Object key, Slot slot) {
    if (slot.requests.get() == 0 && slot.idleTicks.incrementAndGet() > IDLE_TICKS) {
      slots.remove(key, slot);
      draining.add(slot);
    } else if (!slot.isOpen()) {
      slot.close();
    } else if (!slot.link.resultNow().ping()) {
      if (key.equals(GATEWAY)) {
        replaceGateway(slot);
      } else {
        slot.close(); // a long request, such as a sync, has to reach the next master
      }
    }
  }

  void close() {
    closed = true;
    slots.values().forEach(Slot::close);
    draining.forEach(Slot::close);
    dialer.close();
  }
}
