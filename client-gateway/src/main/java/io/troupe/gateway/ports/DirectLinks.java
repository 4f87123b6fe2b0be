package io.troupe.gateway.ports;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Security;
import io.troupe.gateway.relay.DirectRequests;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.sharding.link.RequestLink;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's own connections to nodes, for what it asks all the time: by the cluster's connections
 * a request and its answer wake some dozen threads, by these two. Where there is none, one is made
 * beside, and the request goes the other way. Thread-safe.
 */
final class DirectLinks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DirectLinks.class);

  /** Before a node is tried again that could not be reached. */
  private static final long PAUSE = TimeUnit.SECONDS.toNanos(5);

  private static final long KEEP_IDLE = TimeUnit.MINUTES.toNanos(1);

  private final Supplier<DirectoryView> view;
  private final ExecutorService blocking = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<NodeId, RequestLink> links = new ConcurrentHashMap<>();

  /** Until when a node is not tried, because that is under way or has failed. */
  private final Map<NodeId, Long> notBefore = new ConcurrentHashMap<>();

  /** Who serves a partition or a set, as answers have told. */
  private final Map<Object, NodeId> serving = new ConcurrentHashMap<>();

  /** Until when the other way is the better one, to what was asked for here in vain. */
  private final Map<Object, Long> inVain = new ConcurrentHashMap<>();

  DirectLinks(Supplier<DirectoryView> view) {
    this.view = view;
  }

  /**
   * Whether it was asked for in vain lately. A node that the others do not reach any more may still
   * answer a client, and take itself for who serves.
   */
  boolean isDoubtful(Object what) {
    Long until = inVain.get(what);
    return until != null && System.nanoTime() - until < 0;
  }

  private void failed(Object what) {
    serving.remove(what);
    inVain.put(what, System.nanoTime() + PAUSE);
  }

  /**
   * Asks the node that serves, or another one that passes the request on.
   *
   * @param what is served: a partition, or an OSD
   * @param keepers nodes of which one serves it
   * @return empty where no connection to any of them is answered; the answer fails with a {@link
   *     TimeoutException}, or when the connection ends
   */
  <R> Optional<CompletableFuture<R>> ask(
      ActorSystem<?> system,
      Object what,
      List<NodeId> keepers,
      Function<ActorRef<R>, RelayCommand> command,
      Duration limit) {
    Optional<RequestLink> link =
        Stream.concat(Stream.ofNullable(serving.get(what)), keepers.stream())
            .flatMap(node -> to(node, system).stream())
            .findFirst();
    return link.map(l -> ask(system, l, what, command, limit));
  }

  private <R> CompletableFuture<R> ask(
      ActorSystem<?> system,
      RequestLink link,
      Object what,
      Function<ActorRef<R>, RelayCommand> command,
      Duration limit) {
    CompletableFuture<R> asked = new CompletableFuture<>();
    var unused =
        DirectCall.ask(new LinkContext.OfSystem(system), link, command, limit)
            .whenComplete(
                (found, failure) -> {
                  if (failure == null) {
                    found.by().ifPresent(node -> serving.put(what, node));
                  }
                  if (failure != null || DirectCall.isInVain(found)) {
                    failed(what);
                  }
                  DirectCall.complete(asked, found, failure);
                });
    return asked;
  }

  private Optional<RequestLink> to(NodeId node, ActorSystem<?> system) {
    RequestLink link = links.get(node);
    long now = System.nanoTime();
    if (link != null && !link.isOver()) {
      return link.isOverdue(now) ? Optional.empty() : Optional.of(link);
    }
    Long pause = notBefore.get(node);
    if (pause == null || now - pause >= 0) {
      view.get()
          .service(node)
          .filter(ServiceStatus::online)
          .map(ServiceStatus::record)
          .filter(r -> r.requestPort() != 0)
          .ifPresent(
              record -> {
                if (pause == null
                    ? notBefore.putIfAbsent(node, now + PAUSE) == null
                    : notBefore.replace(node, pause, now + PAUSE)) {
                  blocking.execute(() -> connect(record, system));
                }
              });
    }
    return Optional.empty();
  }

  private void connect(ServiceRecord node, ActorSystem<?> system) {
    try {
      RequestLink link =
          RequestLink.connect(
              new InetSocketAddress(node.host(), node.requestPort()),
              Security.of(system),
              node.node(),
              DirectRequests.maxBytes(system.settings().config()),
              blocking);
      RequestLink former = links.put(node.node(), link);
      if (former != null) {
        former.close();
      }
      if (blocking.isShutdown()) {
        link.close();
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("node={} event=no-direct-link reason=\"{}\"", node.node(), e.getMessage());
    }
  }

  /**
   * Nodes that were asked lately; connections to others are given up, and those over which nothing
   * comes back: a request may be meant to wait for much longer than it takes to see that.
   */
  List<NodeId> used() {
    long now = System.nanoTime();
    links
        .values()
        .removeIf(
            link -> {
              if (now - link.askedAt() > KEEP_IDLE || !link.ping()) {
                link.close();
              }
              return link.isOver();
            });
    return List.copyOf(links.keySet());
  }

  @Override
  public void close() {
    blocking.shutdown();
    links.values().forEach(RequestLink::close);
  }
}
