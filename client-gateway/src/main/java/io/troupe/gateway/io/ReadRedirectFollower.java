package io.troupe.gateway.io;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ReadRedirect;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Performs large reads from a replica set, whose master may redirect the client to another replica.
 * After any failure at that replica, the master is asked again and returns the data itself.
 *
 * @param view supplies the DIR's latest view
 */
record ReadRedirectFollower(
    Supplier<ClusterView> view, SiteTopology sites, ObjectStreamClient streams) {
  /**
   * Applies in the queue and again at the OSD. It suffices for a disk that is not overloaded, and
   * is short compared with the wait for an unreachable OSD.
   */
  private static final Duration REPLICA_TIMEOUT = Duration.ofMillis(300);

  /**
   * Added for a distant OSD, where a read takes several round trips until the congestion window has
   * grown.
   */
  private static final int REPLICA_ROUND_TRIPS = 8;

  /** Sends a request to the set's master. */
  @FunctionalInterface
  interface Master {
    CompletionStage<Result<ObjectIoResult>> ask(ObjectRequest request, Duration timeout);
  }

  static boolean appliesTo(ObjectRequest request) {
    return request.kind() == ObjectRequest.Kind.READ
        && request.lengthBytes() >= ReadRedirectRequestFields.LEAST_BYTES;
  }

  /**
   * Reads into the buffer.
   *
   * @param at the endpoint of the set's master
   */
  CompletionStage<Result<ObjectIoResult>> read(
      int set,
      NodeId masterNode,
      StreamEndpoint at,
      ObjectRequest request,
      MemorySegment memory,
      Duration timeout,
      Master master) {
    long startNanos = System.nanoTime();
    return master
        .ask(
            withReferral(
                request, ReadRedirectRequestFields.Step.ASKS, nearerMember(set, masterNode, at)),
            timeout)
        .thenCompose(
            answer -> {
              if (!(answer instanceof Result.Failed<ObjectIoResult>(Errno errno, String detail))
                  || errno != Errno.EREMOTE) {
                return CompletableFuture.completedFuture(answer);
              }
              MasterFallback fallback =
                  (step, about) -> {
                    // The timeout applies twice: in the queue, and for the reply.
                    long remainingNanos = timeout.toNanos() - (System.nanoTime() - startNanos) / 2;
                    return master.ask(
                        withReferral(request, step, about),
                        Duration.ofNanos(Math.max(1, remainingNanos)));
                  };
              return ReadRedirect.decode(detail, request.lengthBytes())
                  .map(to -> follow(set, to, memory, timeout, fallback))
                  .orElseGet(() -> fallback.ask(ReadRedirectRequestFields.Step.MISSED, 0));
            });
  }

  /**
   * Leaves the master a part of the read's timeout, because a ping that met a stall of the OSD
   * looks like a great distance.
   */
  static Duration replicaTimeout(Duration roundTrip, Duration readTimeout) {
    return REPLICA_TIMEOUT.plusNanos(
        Math.min(roundTrip.toNanos() * REPLICA_ROUND_TRIPS, readTimeout.toNanos() / 2));
  }

  /** Asks the master again, within the remaining time. */
  @FunctionalInterface
  private interface MasterFallback {
    CompletionStage<Result<ObjectIoResult>> ask(ReadRedirectRequestFields.Step step, long about);
  }

  private ObjectRequest withReferral(
      ObjectRequest request, ReadRedirectRequestFields.Step step, long about) {
    return new ObjectRequest.Read(
        request.target(),
        request.extent(),
        Optional.of(new ReadRedirectRequestFields(step, streams.clientId(), about)));
  }

  private Optional<StreamEndpoint> endpoint(NodeId member) {
    return view.get()
        .service(member)
        .filter(RegisteredNode::online)
        .flatMap(s -> s.record().stream());
  }

  /**
   * Returns the number of a replica on this host, or else in a nearer site than the master's; 0 if
   * there is none.
   */
  private long nearerMember(int set, NodeId master, StreamEndpoint at) {
    if (streams.isOnSameHost(at) && !sites.isRemote(master)) {
      return 0;
    }
    List<NodeId> members =
        new ArrayList<>(
            view.get()
                .set(set)
                .map(s -> s.keepers().members().stream().filter(s::storesBlocks).toList())
                .orElse(List.of()));
    Collections.rotate(
        members, streams.clientId()); // spreads the clients of a site over its replicas
    Predicate<NodeId> isLocal =
        m -> !sites.isRemote(m) && endpoint(m).filter(streams::isOnSameHost).isPresent();
    return members.stream()
        .filter(m -> isLocal.test(m) || sites.isNearer(m, master))
        .sorted(
            Comparator.comparing((NodeId m) -> !isLocal.test(m))
                .thenComparing(sites.nearestFirst()))
        .filter(m -> endpoint(m).filter(streams::isReachable).isPresent())
        .mapToLong(ReadRedirectRequestFields::number)
        .findFirst()
        .orElse(0);
  }

  private CompletionStage<Result<ObjectIoResult>> follow(
      int set, ReadRedirect to, MemorySegment memory, Duration timeout, MasterFallback fallback) {
    long member = ReadRedirectRequestFields.number(to.member());
    Optional<StreamEndpoint> replicaEndpoint = endpoint(to.member());
    if (replicaEndpoint.isEmpty()) {
      return fallback.ask(ReadRedirectRequestFields.Step.MISSED, member);
    }
    if (!streams.isReachable(
        replicaEndpoint.get())) { // do not wait for the connection; a later read can use it
      return fallback.ask(ReadRedirectRequestFields.Step.MISSED, 0);
    }
    return to.fetch(
            set,
            (segment, object, offset, into) ->
                streams
                    .transfer(
                        replicaEndpoint.get(),
                        withReferral(
                            ObjectRequest.of(
                                ObjectRequest.Kind.READ,
                                segment,
                                new ObjectExtent(object, offset, (int) into.byteSize())),
                            ReadRedirectRequestFields.Step.FETCHES,
                            to.load()),
                        into,
                        replicaTimeout(streams.roundTrip(replicaEndpoint.get()), timeout))
                    .thenApply(result -> result instanceof Result.Ok<ObjectIoResult>),
            memory)
        .thenCompose(
            fetchResult ->
                switch (fetchResult) {
                  case RIGHT -> CompletableFuture.completedFuture(Result.ok(to.reply()));
                  case MISSED -> fallback.ask(ReadRedirectRequestFields.Step.MISSED, member);
                  case WRONG -> fallback.ask(ReadRedirectRequestFields.Step.DOUBTS, member);
                });
  }
}
