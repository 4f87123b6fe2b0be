package io.troupe.gateway.rpc;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.ClientReplyEnvelope;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.gateway.relay.SessionEventEnvelope;
import io.troupe.sharding.link.NodeHandshakeInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of a client outside the cluster to the nodes that serve them, over connections
 * that the client opens. No method throws: failures arrive in the returned stage. Thread-safe.
 */
public final class ClientRequestRouter {
  /** Below a second, or a node that holds a long poll would look overdue between two pings. */
  private static final Duration TICK = Duration.ofMillis(800);

  private static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(5);

  /** How long a request waits for the connection to one member before it tries the others. */
  private static final Duration HEAD_START = Duration.ofMillis(200);

  /** The errors of a node that is not the master, or not yet, or cannot reach the master. */
  private static final Set<Errno> NOT_SERVED =
      EnumSet.of(Errno.EAGAIN, Errno.EREMCHG, Errno.ETIMEDOUT);

  private final ClientConnectionDependencies context;
  private final KryoSerializer serializer;
  private final Supplier<ClusterView> view;
  private final NodeDialer dialer;
  private final NodeConnectionPool pool;
  private final ClientMasterLocationCache masters = new ClientMasterLocationCache();
  private final SuspendExcludingClock clock = SuspendExcludingClock.start();

  /** Nodes that may have a proxy for a session. */
  private final Set<NodeId> proxyHosts = ConcurrentHashMap.newKeySet();

  private volatile Consumer<SessionEventEnvelope> listener = event -> {};
  private volatile boolean closed;

  /** Connects on demand. */
  public ClientRequestRouter(
      Function<Consumer<SessionEventEnvelope>, NodeDialer> dialers,
      ClientConnectionDependencies context,
      Supplier<ClusterView> view,
      SeedAddresses seeds) {
    this.context = context;
    this.serializer = context.serializer();
    this.view = view;
    this.dialer = dialers.apply(event -> listener.accept(event));
    this.pool = new NodeConnectionPool(dialer, seeds, view);
    context.schedule(TICK, this::tick);
  }

  private void tick() {
    if (!closed) {
      context.schedule(TICK, this::tick);
      pool.tick();
    }
  }

  /** Sets the listener for events that nodes send to this client's sessions. It must not block. */
  public void listen(Consumer<SessionEventEnvelope> receiver) {
    listener = receiver;
  }

  /** The clock of this client's timeouts. It is closed with the links. */
  public SuspendExcludingClock clock() {
    return clock;
  }

  public KryoSerializer serializer() {
    return serializer;
  }

  ClientMasterLocationCache masters() {
    return masters;
  }

  /** Fetches the identity of the node at {@code host:port}, on a separate connection. */
  public CompletableFuture<NodeHandshakeInfo> probe(String address) {
    return dialer
        .dial(address)
        .thenApply(
            link -> {
              link.close();
              return link.peer();
            });
  }

  /**
   * Sends a request. Fails with a {@link TimeoutException} or an {@link FsException}.
   *
   * @param group the partition, OSD or node that is asked
   * @param members of the group; empty for a request that any node passes on
   */
  <R> CompletableFuture<R> ask(
      Object group,
      List<NodeId> members,
      Function<ActorRef<R>, ClientRequestEnvelope> command,
      Duration limit) {
    try {
      return new Request<>(group, members, command, limit).start();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(toFsException(e));
    }
  }

  static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  private static FsException toFsException(Throwable failure) {
    return switch (cause(failure)) {
      case FsException fsException -> fsException;
      case IOException _ ->
          new FsException(Errno.EIO, "the connection to the node ended before it answered");
      case Throwable other ->
          new FsException(Errno.EIO, "the request failed in the client: " + other);
    };
  }

  /** One request, from the choice of a node to its answer or timeout. */
  private final class Request<R> {
    private final Object group;
    private final List<NodeId> members;
    private final ClientRequestEnvelope command;
    private final byte[] bytes;
    private final Duration localLimit;

    /** Grows with the distance of the node that is asked. */
    private volatile Duration limit;

    private final long begunNanos = clock.nanos();
    private final CompletableFuture<R> result = new CompletableFuture<>();
    private volatile Runnable cancelTimer = () -> {};

    /** The answer of the node that was asked last. */
    private volatile @Nullable CompletableFuture<byte[]> awaited;

    Request(
        Object group,
        List<NodeId> members,
        Function<ActorRef<R>, ClientRequestEnvelope> command,
        Duration limit) {
      ActorRef<R> replyTo = new ReplyToPlaceholder<>();
      this.group = group;
      this.members = members;
      this.command = command.apply(replyTo);
      this.bytes = serializer.toBinary(this.command, replyTo);
      this.localLimit = limit;
      this.limit = limit;
    }

    CompletableFuture<R> start() {
      cancelTimer = context.schedule(limit, this::expire);
      if (members.isEmpty()) {
        askGateway(isRead());
      } else {
        askMember(List.of());
      }
      return result;
    }

    /** Only a read goes to a second node here. Changes are repeated by callers, with their ids. */
    private boolean isRead() {
      return switch (command) {
        case ClientRequestEnvelope.ToVolume(_, VolumeCommand.Read _),
            ClientRequestEnvelope.ToVolume(_, VolumeCommand.Held _),
            ClientRequestEnvelope.ToVolume(_, VolumeCommand.At _),
            ClientRequestEnvelope.ToVolume(_, VolumeCommand.GetIncarnation _),
            ClientRequestEnvelope.ToDirectory(DirServiceCommand.GetNews _),
            ClientRequestEnvelope.ToDirectory(DirServiceCommand.GetKeepers _),
            ClientRequestEnvelope.ToDirectory(DirServiceCommand.GetPolicies _),
            ClientRequestEnvelope.ToDirectory(DirServiceCommand.GetSites _),
            ClientRequestEnvelope.ToDirectory(DirServiceCommand.GetPartitions _) ->
            true;
        default -> false;
      };
    }

    private void askGateway(boolean mayRepeat) {
      NodeConnectionPool.Slot slot = pool.gateway();
      send(
          slot,
          (answer, failure) -> {
            if (failure instanceof TimeoutException) {
              pool.replaceGateway(slot);
            }
            if (mayRepeat && failure instanceof IOException) {
              askGateway(false);
            } else {
              finish(answer, failure);
            }
          });
    }

    private void askMember(List<NodeId> triedNodes) {
      NodeId master = masters.of(group, members);
      if (members.size() == 1
          || (triedNodes.isEmpty() && pool.to(master).isResponsive(System.nanoTime()))) {
        askNode(master, triedNodes);
        return;
      }
      List<NodeId> candidates = candidates(triedNodes);
      if (candidates.isEmpty()) {
        askNode(master, members);
        return;
      }
      HedgedRequest.race(
              candidates, HEAD_START, node -> pool.to(node).link().thenApply(link -> node))
          .whenComplete(
              (node, failure) -> {
                if (failure == null) {
                  askNode(node, triedNodes);
                } else {
                  finish(null, failure);
                }
              });
    }

    private List<NodeId> candidates(List<NodeId> triedNodes) {
      return masters.inOrder(group, members).stream()
          .filter(node -> !triedNodes.contains(node) && !pool.isSuspect(node))
          .toList();
    }

    private void askNode(NodeId node, List<NodeId> before) {
      if (group instanceof PartitionId && !proxyHosts.contains(node)) {
        proxyHosts.add(node);
      }
      send(
          pool.to(node),
          (answer, failure) -> {
            if (members.size() > 1
                && !updateMasterCache(node, answer)
                && isRead()
                && !(failure instanceof TimeoutException)) {
              List<NodeId> triedNodes = Stream.concat(before.stream(), Stream.of(node)).toList();
              if (!candidates(triedNodes).isEmpty()) {
                askMember(triedNodes);
                return;
              }
            }
            finish(answer, failure);
          });
    }

    /** Updates the master cache, and returns whether the request was served. */
    private boolean updateMasterCache(NodeId node, @Nullable ClientReplyEnvelope answer) {
      // Any member forwards a request for a set, but only the master serves a partition.
      boolean isForwarded = group instanceof OsdId;
      Optional<NodeId> named =
          answer == null ? Optional.empty() : answer.servedBy().filter(members::contains);
      if (answer != null
          && !(answer.reply() instanceof Result.Failed<?> f && NOT_SERVED.contains(f.errno()))) {
        if (!isForwarded || named.isPresent()) {
          masters.set(group, isForwarded ? named.get() : node);
        }
        return true;
      }
      // Members go on naming a dead master for a while.
      Optional<NodeId> plausibleMaster =
          named.filter(n -> isForwarded ? n.equals(node) : !pool.isSuspect(n));
      NodeId cachedMaster = masters.of(group, members);
      if (plausibleMaster.isPresent()) {
        masters.set(group, plausibleMaster.get());
      } else if (cachedMaster.equals(node) || pool.isSuspect(cachedMaster)) {
        masters.skip(group, members, node);
      }
      return false;
    }

    private void send(
        NodeConnectionPool.Slot slot,
        BiConsumer<@Nullable ClientReplyEnvelope, @Nullable Throwable> then) {
      slot.acquire();
      var unused =
          slot.link()
              .thenCompose(this::write)
              .thenApply(answer -> (ClientReplyEnvelope) serializer.fromBinary(answer))
              .whenComplete(
                  (answer, failure) -> {
                    slot.release();
                    then.accept(answer, failure == null ? null : cause(failure));
                  });
    }

    private CompletableFuture<byte[]> write(ClientToNodeConnection link) {
      if (result.isDone()) {
        throw new FsException(Errno.EIO, "the request timed out while connecting to the node");
      }
      limit = link.distance().extend(localLimit, 2);
      CompletableFuture<byte[]> answer = link.ask(bytes, limit);
      awaited = answer;
      if (result.isDone()) { // the timer may have missed it
        answer.completeExceptionally(
            new TimeoutException("no answer from the node before the timeout"));
      }
      return answer;
    }

    private void expire() {
      long leftNanos = limit.toNanos() - (clock.nanos() - begunNanos);
      if (leftNanos > 0 && !closed && !result.isDone()) {
        // The node is distant, or this process was suspended and the answer may be in the socket.
        cancelTimer = context.schedule(Duration.ofNanos(leftNanos), this::expire);
        return;
      }
      TimeoutException timeout = new TimeoutException("no answer from the node before the timeout");
      result.completeExceptionally(timeout);
      CompletableFuture<byte[]> answer = awaited;
      if (answer != null) {
        answer.completeExceptionally(timeout);
      }
    }

    @SuppressWarnings("unchecked") // a command is answered with the type of its replyTo
    private void finish(@Nullable ClientReplyEnvelope answer, @Nullable Throwable failure) {
      cancelTimer.run();
      if (answer != null) {
        result.complete((R) answer.reply());
      } else {
        result.completeExceptionally(toFsException(Objects.requireNonNull(failure)));
      }
    }
  }

  /**
   * Reports the live and ended sessions to the nodes. Must be called every second.
   *
   * @param onExpired receives the sessions that a node has expired
   * @return completes when every node has replied or failed
   */
  public CompletableFuture<Void> sendHeartbeat(
      List<String> sessions, List<String> ended, Consumer<List<String>> onExpired) {
    proxyHosts.removeIf(node -> view.get().service(node).isEmpty());
    if (sessions.isEmpty() && ended.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    List<String> withoutProxy = dialer.updateSessions(sessions, ended);
    if (!ClusterFeature.RESILIENCE.isEnabled(
        view.get())) { // durable sessions outlive their proxies
      onExpired.accept(withoutProxy);
    }
    return CompletableFuture.allOf(
        proxyHosts.stream()
            .map(
                node ->
                    this.<Result<List<String>>>ask(
                            node,
                            List.of(node),
                            r ->
                                new ClientRequestEnvelope.Stay(
                                    sessions,
                                    ended,
                                    r,
                                    ClusterFeature.RESILIENCE.isEnabled(view.get())),
                            HEARTBEAT_TIMEOUT)
                        .thenAccept(answer -> onExpired.accept(answer.orThrow()))
                        .exceptionally(failure -> null))
            .toArray(CompletableFuture<?>[]::new));
  }

  void close() {
    closed = true;
    pool.close();
    clock.close();
  }
}
