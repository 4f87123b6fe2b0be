package io.troupe.gateway.ports;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.gateway.relay.DirectAnswer;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.gateway.relay.SessionNews;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.link.RequestLink;
import io.troupe.sharding.security.Signpost;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections of a client that uses request links only, as guests and administration commands
 * do: one to each node that serves a part of its volumes, and one to any node for the DIR. Nodes
 * never connect to such a client. Thread-safe.
 */
public final class GuestLinks implements Conduit {
  private static final Logger LOG = LoggerFactory.getLogger(GuestLinks.class);

  /** Before a node is tried again that could not be reached. */
  private static final long PAUSE = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long KEEP_IDLE = TimeUnit.MINUTES.toNanos(1);
  private static final Duration STAY_LIMIT = Duration.ofSeconds(5);

  /** A connection, or the attempt to make one. */
  private record Line(CompletableFuture<RequestLink> link, long begun) {
    Optional<RequestLink> now() {
      return link.state() == Future.State.SUCCESS
          ? Optional.of(link.resultNow()).filter(l -> !l.isOver())
          : Optional.empty();
    }

    boolean isSpent(long at) {
      return link.isDone() && now().isEmpty() && at - begun > PAUSE;
    }
  }

  /** Stands for the node by which the directory is asked. */
  private static final Object ENTRANCE = "entrance";

  private final LinkContext context;
  private final Supplier<DirectoryView> view;
  private final Supplier<List<String>> entrances;
  private final Consumer<SessionNews> news;
  private final ExecutorService blocking;
  private final Map<Object, Line> lines = new ConcurrentHashMap<>();

  /** Who is asked next for a partition or a set. */
  private final Map<Object, NodeId> serving = new ConcurrentHashMap<>();

  /** Nodes that may stand in for a session. */
  private final Set<NodeId> hosts = ConcurrentHashMap.newKeySet();

  private final AtomicInteger entrancesTried = new AtomicInteger();

  /**
   * None yet.
   *
   * @param entrances addresses of nodes
   * @param news does not block
   */
  public GuestLinks(
      LinkContext context,
      Supplier<DirectoryView> view,
      Supplier<List<String>> entrances,
      Consumer<SessionNews> news) {
    this.context = context;
    this.blocking = context.newBlockingExecutor();
    this.view = view;
    this.entrances = entrances;
    this.news = news;
  }

  @Override
  public <R> CompletionStage<R> ask(
      Optional<Object> what,
      Function<ActorRef<R>, RelayCommand> command,
      Duration limit,
      List<NodeId> behind) {
    CompletableFuture<R> asked = new CompletableFuture<>();
    if (what.isEmpty() || behind.isEmpty()) {
      call(
          entrance(),
          command,
          limit,
          (found, failure) -> {
            if (failure instanceof TimeoutException) {
              lines.computeIfPresent(
                  ENTRANCE, (same, line) -> passOver(line)); // it may not reach the others
            }
            DirectCall.complete(asked, found, failure);
          });
      return asked;
    }
    NodeId node = choose(what.get(), behind);
    if (what.get() instanceof PartitionId) {
      hosts.add(node);
    }
    call(
        to(node),
        command,
        limit,
        (found, failure) -> {
          Optional<NodeId> named =
              found == null ? Optional.empty() : found.by().filter(behind::contains);
          boolean isInVain = found == null || DirectCall.isInVain(found);
          if (behind.size() > 1) {
            serving.put(
                what.get(),
                isInVain
                    ? named.orElse(behind.get((behind.indexOf(node) + 1) % behind.size()))
                    : node);
          }
          DirectCall.complete(asked, found, failure);
        });
    return asked;
  }

  /** What is under way there is still answered. */
  private @Nullable Line passOver(Line line) {
    if (!line.link().isDone()) {
      return line;
    }
    line.now().ifPresent(link -> context.schedule(Duration.ofNanos(KEEP_IDLE), link::close));
    return null;
  }

  private <R> void call(
      Line line,
      Function<ActorRef<R>, RelayCommand> command,
      Duration limit,
      BiConsumer<@Nullable DirectAnswer, @Nullable Throwable> then) {
    var unusedLine =
        line.link()
            .whenComplete(
                (link, failure) -> {
                  if (failure != null) {
                    then.accept(null, failure);
                    return;
                  }
                  try {
                    var unused = DirectCall.ask(context, link, command, limit).whenComplete(then);
                  } catch (RuntimeException e) { // the system has ended, or it cannot be sent
                    then.accept(null, e);
                  }
                });
  }

  /** Who has served last, unless that is silent and another one is not. */
  private NodeId choose(Object what, List<NodeId> behind) {
    NodeId first =
        Optional.ofNullable(serving.get(what)).filter(behind::contains).orElse(behind.getFirst());
    long now = System.nanoTime();
    return Stream.concat(Stream.of(first), behind.stream())
        .filter(node -> to(node).now().filter(link -> !link.isOverdue(now)).isPresent())
        .findFirst()
        .orElse(first);
  }

  private Line to(NodeId node) {
    return line(
        node,
        () -> {
          ServiceRecord record =
              view.get()
                  .service(node)
                  .map(ServiceStatus::record)
                  .orElseThrow(() -> new IOException("node " + node + " is not registered"));
          return connect(new InetSocketAddress(record.host(), record.requestPort()), node);
        });
  }

  /** Each attempt goes to another one. */
  private Line entrance() {
    return line(
        ENTRANCE,
        () -> {
          List<String> all = entrances.get();
          String address = all.get(Math.floorMod(entrancesTried.getAndIncrement(), all.size()));
          Signpost gate = Signpost.read(address, context.security());
          return connect(
              new InetSocketAddress(ClusterNode.socket(address).getHostString(), gate.port()),
              gate.node());
        });
  }

  private interface Connecting {
    RequestLink connect() throws IOException;
  }

  private Line line(Object key, Connecting connecting) {
    long now = System.nanoTime();
    Line known = lines.get(key);
    if (known != null && !known.isSpent(now)) {
      return known;
    }
    Line fresh = new Line(new CompletableFuture<>(), now);
    Line line = lines.merge(key, fresh, (old, same) -> old.isSpent(now) ? same : old);
    if (line.link() == fresh.link()) {
      try {
        blocking.execute(() -> connect(connecting, fresh.link()));
      } catch (RejectedExecutionException e) {
        fresh.link().completeExceptionally(new FsException(Errno.EBADF, "the client is closed"));
      }
    }
    return line;
  }

  private void connect(Connecting connecting, CompletableFuture<RequestLink> made) {
    try {
      RequestLink link = connecting.connect();
      made.complete(link);
      if (blocking.isShutdown()) {
        link.close();
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("event=no-gate reason=\"{}\"", e.toString());
      made.completeExceptionally(
          new FsException(
              Errno.EIO,
              "a node does not answer, or refuses this client's key: " + e.getMessage()));
    }
  }

  private RequestLink connect(InetSocketAddress gate, NodeId node) throws IOException {
    RequestLink link =
        RequestLink.connect(gate, context.security(), node, context.maxMessageBytes(), blocking);
    KryoSerializer serializer = context.serializer();
    link.listen(bytes -> news.accept((SessionNews) serializer.fromBinary(bytes)));
    return link;
  }

  /**
   * Each second: gives up connections that are silent or unused, and tells nodes of the sessions.
   *
   * @param givenUp is told those that a node has
   * @return done when all have answered, or failed to
   */
  public CompletableFuture<Void> stay(
      List<String> sessions, List<String> ended, Consumer<List<String>> givenUp) {
    long now = System.nanoTime();
    lines
        .values()
        .forEach(
            line ->
                line.now()
                    .filter(link -> now - link.askedAt() > KEEP_IDLE || !link.ping())
                    .ifPresent(RequestLink::close));
    hosts.removeIf(node -> view.get().service(node).isEmpty());
    if (sessions.isEmpty() && ended.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return CompletableFuture.allOf(
        hosts.stream()
            .map(node -> stay(node, sessions, ended, givenUp))
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<?> stay(
      NodeId node, List<String> sessions, List<String> ended, Consumer<List<String>> givenUp) {
    CompletableFuture<Result<List<String>>> asked = new CompletableFuture<>();
    this.<Result<List<String>>>call(
        to(node),
        r -> new RelayCommand.Stay(sessions, ended, r),
        STAY_LIMIT,
        (found, failure) -> DirectCall.complete(asked, found, failure));
    return asked
        .thenAccept(answer -> givenUp.accept(answer.orThrow()))
        .exceptionally(failure -> null);
  }

  @Override
  public CompletionStage<?> prepare() {
    return CompletableFuture.completedFuture(true);
  }

  @Override
  public void close() {
    blocking.shutdown();
    lines.values().forEach(line -> line.now().ifPresent(RequestLink::close));
  }
}
