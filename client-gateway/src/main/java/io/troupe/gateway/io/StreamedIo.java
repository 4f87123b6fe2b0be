package io.troupe.gateway.io;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectStreamClient;
import io.troupe.actors.stream.Transfer;
import io.troupe.gateway.ports.ClusterPort;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** Sends requests over object streams, to the OSD endpoints in the DIR's view. */
public final class StreamedIo implements ObjectIo {
  private final ClusterPort cluster;
  private final ObjectStreamClient streams;

  /** Replica set members that left a request unanswered, and have not responded since. */
  private final Set<NodeId> silent = ConcurrentHashMap.newKeySet();

  public StreamedIo(ClusterPort cluster, ObjectStreamClient streams) {
    this.cluster = cluster;
    this.streams = streams;
  }

  @Override
  public CompletionStage<Result<Transfer>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration patience) {
    Optional<NodeId> node = cluster.nodeOf(osd);
    Optional<ServiceStatus> status = node.flatMap(cluster.view()::service);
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
      return streams.transfer(endpoint.get(), request, memory, patience);
    }
    ReferredReads.Master master =
        (r, left) -> ofSet(osd, node.get(), endpoint.get(), r, memory, left);
    ObjectRequest ofSet = request.of(osd.set());
    // A restricted key is not redirected, because a segment has the blocks of many files.
    return ReferredReads.isFor(request) && !cluster.isLimited()
        ? new ReferredReads(cluster::view, streams)
            .read(osd.set(), endpoint.get(), ofSet, memory, patience, master)
        : master.ask(ofSet, patience);
  }

  /**
   * Requests do not wait for a silent member, which is reconnected in the background: another
   * member may become master long before that attempt fails.
   */
  private boolean isSilent(NodeId member, StreamEndpoint endpoint) {
    if (!silent.contains(member)) {
      return false;
    }
    if (streams.hears(endpoint)) {
      silent.remove(member);
      return false;
    }
    return true;
  }

  private CompletionStage<Result<Transfer>> ofSet(
      OsdId osd,
      NodeId node,
      StreamEndpoint endpoint,
      ObjectRequest request,
      MemorySegment memory,
      Duration patience) {
    CompletionStage<Result<Transfer>> answer =
        streams.transfer(endpoint, request, memory, patience);
    return answer.thenApply(
        result -> {
          Errno errno = result instanceof Result.Failed<Transfer> f ? f.errno() : null;
          cluster.asked(osd, node, errno == Errno.EREMCHG);
          if (errno == Errno.ETIMEDOUT) {
            silent.add(node);
          }
          // An OSD of an older release replies EBUSY if it is not the master.
          if (errno == Errno.EREMCHG || errno == Errno.EBUSY || errno == Errno.ETIMEDOUT) {
            cluster.refused(osd, node);
          }
          return result;
        });
  }

  @Override
  public boolean isThere(OsdId osd) {
    DirectoryView view = cluster.view();
    // The remaining members of a set without a quorum answer pings, but none of them can serve.
    boolean lacksMajority =
        osd.isSet() && view.set(osd.set()).filter(s -> view.spare(s) < 0).isPresent();
    return !lacksMajority
        && cluster.nodesOf(osd).stream()
            .flatMap(node -> view.service(node).stream())
            .flatMap(s -> s.record().stream().stream())
            .anyMatch(streams::hears);
  }
}
