package io.troupe.gateway.io;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.transport.ObjectStreamClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** Sends requests over object streams, to the OSD endpoints in the DIR's view. */
public final class ObjectStreamIo implements ObjectIo {
  /** For this long after its use, a stream is intact unless it has failed. */
  private static final long RECENT_NANOS = Duration.ofSeconds(30).toNanos();

  private final ClusterRpcClient cluster;
  private final ObjectStreamClient streams;

  /** Replica set members that left a request unanswered, and have not responded since. */
  private final Set<NodeId> silent = ConcurrentHashMap.newKeySet();

  /** When each replica set member last answered. */
  private final Map<NodeId, Long> answeredNanos = new ConcurrentHashMap<>();

  public ObjectStreamIo(ClusterRpcClient cluster, ObjectStreamClient streams) {
    this.cluster = cluster;
    this.streams = streams;
  }

  @Override
  public CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    Optional<NodeId> node = cluster.nodeOf(osd);
    Optional<RegisteredNode> status = node.flatMap(cluster.view()::service);
    Optional<StreamEndpoint> endpoint = status.flatMap(s -> s.record().stream());
    if (endpoint.isEmpty()
        || !status.get().online()
        || (osd.isSet() && isSilent(node.get(), endpoint.get()))) {
      node.ifPresent(n -> cluster.refused(osd, n));
      return CompletableFuture.completedFuture(
          Result.failed(
              Errno.ETIMEDOUT,
              "OSD " + osd + (status.isEmpty() ? " is not registered" : " does not answer")));
    }
    if (!osd.isSet()) {
      return streams.transfer(endpoint.get(), request, memory, timeout);
    }
    ReadRedirectFollower.Master master =
        (r, left) -> sendToMember(osd, node.get(), endpoint.get(), r, memory, left);
    ObjectRequest setRequest = request.inSet(osd.set());
    // A restricted key is not redirected, because a segment has the blocks of many files.
    return ReadRedirectFollower.appliesTo(request) && !cluster.isLimited()
        ? new ReadRedirectFollower(cluster::view, cluster.topology(), streams)
            .read(osd.set(), node.get(), endpoint.get(), setRequest, memory, timeout, master)
        : master.ask(setRequest, timeout);
  }

  /**
   * Requests do not wait for a silent member, which is reconnected in the background: another
   * member may become master long before that attempt fails. A member also counts as silent if its
   * stream has broken between two requests.
   */
  private boolean isSilent(NodeId member, StreamEndpoint endpoint) {
    Long answered = answeredNanos.get(member);
    boolean isInUse = answered != null && System.nanoTime() - answered < RECENT_NANOS;
    if (!isInUse && !silent.contains(member)) {
      return false;
    }
    if (streams.isReachable(endpoint)) {
      silent.remove(member);
      return false;
    }
    return silent.contains(member) || !streams.isIntact(endpoint);
  }

  private CompletionStage<Result<ObjectIoResult>> sendToMember(
      OsdId osd,
      NodeId node,
      StreamEndpoint endpoint,
      ObjectRequest request,
      MemorySegment memory,
      Duration timeout) {
    CompletionStage<Result<ObjectIoResult>> answer =
        streams.transfer(endpoint, request, memory, timeout);
    return answer.thenApply(
        result -> {
          Errno errno = result instanceof Result.Failed<ObjectIoResult> f ? f.errno() : null;
          cluster.asked(osd, node, errno == Errno.EREMCHG);
          if (errno == Errno.ETIMEDOUT) {
            silent.add(node);
          } else {
            answeredNanos.put(node, System.nanoTime());
          }
          // An OSD of an older release replies EBUSY if it is not the master.
          if (errno == Errno.EREMCHG || errno == Errno.EBUSY || errno == Errno.ETIMEDOUT) {
            cluster.refused(osd, node);
          }
          return result;
        });
  }

  @Override
  public boolean isAlive(OsdId osd) {
    ClusterView view = cluster.view();
    // The remaining members of a set without a quorum answer pings, but none of them can serve.
    boolean lacksMajority =
        osd.isSet() && view.set(osd.set()).filter(s -> view.spare(s) < 0).isPresent();
    return !lacksMajority
        && cluster.nodesOf(osd).stream()
            .flatMap(node -> view.service(node).stream())
            .anyMatch(
                s ->
                    s.record().stream().filter(streams::isReachable).isPresent()
                        || (s.online() && streams.isShortOfMemory()));
  }
}
