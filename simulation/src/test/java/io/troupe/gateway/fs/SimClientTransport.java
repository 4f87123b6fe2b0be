package io.troupe.gateway.fs;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.BatchingObjectIo;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.testkit.SimEventLoop;
import io.troupe.testkit.SimNetworkLink;
import io.troupe.transport.SmallIoBatchCodec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The network and the timer of one client process of a {@link ClusterSim}. After the death of the
 * process nothing calls it back, but the messages that it has sent may still arrive.
 */
final class SimClientTransport extends StubClusterRpcClient implements ObjectIo, Timer {
  /** As {@code troupe.gateway.metadata-attempt}. */
  private static final Duration VOLUME_TIMEOUT = Duration.ofSeconds(1);

  /** As {@code troupe.gateway.request-timeout}. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  /** After this silence an object stream counts as broken, and its requests are abandoned. */
  private static final Duration STREAM_TIMEOUT = Duration.ofSeconds(2);

  private final ClusterSim cluster;
  private final SimEventLoop events;
  private final SimNetworkLink link;
  private final int mountNumber;
  private final DataBeforeMetadataCheck nameOrder;

  /** Runs when the process asks the MRC to end a delegation lease. */
  Runnable beforeEndTerm = () -> {};

  long throwsUntilNanos;

  /** The longest chain of requests in which each was sent after the reply to the one before. */
  long roundTrips;

  private boolean isAlive = true;
  private boolean isConnected = true;
  private long pausedUntilNanos;
  private long suspendedNanos;

  SimClientTransport(ClusterSim cluster, SimNetworkLink link, int mountNumber) {
    this.mountNumber = mountNumber;
    this.cluster = cluster;
    this.events = cluster.events;
    this.link = link;
    this.nameOrder = cluster.nameOrder;
  }

  boolean isAlive() {
    return isAlive;
  }

  void die() {
    isAlive = false;
  }

  /** The servers have closed the connections of the dead process: none of its messages arrives. */
  void disconnect() {
    isConnected = false;
  }

  @Override
  public long nanos() {
    return events.nanos();
  }

  @Override
  public void after(Duration delay, Runnable action) {
    events.after(delay, () -> run(action));
  }

  /** Runs an action within microseconds, as another thread of the process would. */
  void soon(Runnable action) {
    after(Duration.ofNanos(events.random.nextInt(50_000)), action);
  }

  void pauseUntil(long nanos) {
    pausedUntilNanos = nanos;
  }

  /** A pause that the process notices afterwards. */
  void suspendUntil(long nanos) {
    suspendedNanos += nanos - nanos();
    pauseUntil(nanos);
  }

  @Override
  public long awakeNanos() {
    return nanos() - suspendedNanos;
  }

  boolean isPaused() {
    return nanos() < pausedUntilNanos;
  }

  /** Runs an action now, or after the pause of the process, or never if the process is dead. */
  void run(Runnable action) {
    if (isAlive && isPaused()) {
      after(Duration.ofNanos(pausedUntilNanos - nanos() + events.random.nextInt(50_000)), action);
    } else if (isAlive) {
      action.run();
    }
  }

  int site() {
    return cluster.sites.of(mountNumber);
  }

  /** Carries a message from the MRC to this process. */
  void receive(Runnable arrives) {
    receive(SimSites.OF_MRC, arrives);
  }

  private void receive(int fromSite, Runnable arrives) {
    link.send(cluster.sites.across(fromSite, site(), () -> run(arrives)));
  }

  private void send(int toSite, boolean mayDuplicate, Runnable arrives) {
    link.send(
        mayDuplicate,
        cluster.sites.across(
            site(),
            toSite,
            () -> {
              if (isConnected && nanos() >= cluster.stalledUntilNanos) {
                arrives.run();
              }
            }));
  }

  private <T> CompletableFuture<Result<T>> answerWithin(Duration limit, Errno otherwise) {
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    after(limit, () -> answer.complete(Result.failed(otherwise, "no answer")));
    return answer;
  }

  private <T> ActorRef<Result<T>> replyTo(int fromSite, CompletableFuture<Result<T>> answer) {
    long depth = roundTrips + 1;
    return SimActorRefs.to(
        result -> {
          events.trace("    reply", result);
          receive(
              fromSite,
              () -> {
                roundTrips = Math.max(roundTrips, depth);
                answer.complete(result);
              });
        });
  }

  @Override
  public ClusterView view() {
    return cluster.view;
  }

  @Override
  public SiteTopology topology() {
    return cluster.caches.map(caches -> caches.topology(mountNumber)).orElse(SiteTopology.NONE);
  }

  /** A replica set is one machine here. */
  @Override
  public Optional<NodeId> nodeOf(OsdId osd) {
    return cluster.caches.isPresent() ? Optional.of(osd.node()) : super.nodeOf(osd);
  }

  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    if (nanos() < throwsUntilNanos) {
      throw new IllegalStateException("the request cannot be serialized");
    }
    CompletableFuture<Result<T>> answer =
        answerWithin(cluster.sites.distance().extend(VOLUME_TIMEOUT, 4), Errno.EAGAIN);
    VolumeCommand.Asked made =
        (VolumeCommand.Asked) command.apply(replyTo(SimSites.OF_MRC, answer));
    VolumeCommand.Asked asked =
        cluster.scenario.limitsDelegations() ? SimMrc.withMinimalDelegationLimit(made) : made;
    if (cluster.clusterFaultInjector.count() == 0) {
      nameOrder.sends(asked);
    }
    if (asked instanceof VolumeCommand.EndTerm) {
      beforeEndTerm.run();
    }
    // A connection duplicates nothing, and changes rely on that: a failure is not remembered.
    send(
        SimSites.OF_MRC,
        !(asked instanceof VolumeCommand.Once),
        () -> {
          events.trace("    MRC", asked);
          cluster.mrc.ask(asked);
        });
    return answer;
  }

  @Override
  public <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    CompletableFuture<Result<T>> answer = answerWithin(REQUEST_TIMEOUT, Errno.EAGAIN);
    FileCommand asked = command.apply(replyTo(SimSites.OF_MRC, answer));
    send(
        SimSites.OF_MRC,
        false,
        () -> {
          events.trace("    MRC", file.inode(), asked);
          cluster.mrc.askFile(file, asked);
        });
    return answer;
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    return askReplica(osd, file, command, REQUEST_TIMEOUT);
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Duration limit) {
    CompletableFuture<Result<T>> answer = answerWithin(limit, Errno.ETIMEDOUT);
    ReplicaCommand asked = command.apply(replyTo(cluster.siteOf(osd), answer));
    return askOsd(osd, true, answer, () -> cluster.deliver(osd, file, asked));
  }

  /** Sends a request to an OSD, and injects the errors that the cluster is set to. */
  private <T> CompletionStage<Result<T>> askOsd(
      OsdId osd, boolean mayDuplicate, CompletionStage<Result<T>> answer, Runnable arrives) {
    if (events.chance(cluster.busyPercent)) {
      return answerWithin(Duration.ofMillis(1), Errno.EBUSY);
    }
    boolean fails = events.chance(cluster.errorPercent);
    if (fails && events.oneIn(2)) {
      return answerWithin(Duration.ofMillis(1), Errno.EIO);
    }
    send(cluster.siteOf(osd), mayDuplicate, arrives);
    return fails ? answer.thenApply(result -> Result.failed(Errno.EIO, "injected")) : answer;
  }

  @Override
  public boolean isAlive(OsdId osd) {
    return !link.isCut()
        && cluster.sites.areConnected(site(), cluster.siteOf(osd))
        && cluster.isRunning(osd);
  }

  /** An OSD starts no request that its client has abandoned, as in the real streams. */
  @Override
  public CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    Duration limit = timeout.compareTo(STREAM_TIMEOUT) < 0 ? timeout : STREAM_TIMEOUT;
    CompletableFuture<Result<ObjectIoResult>> answer = answerWithin(limit, Errno.ETIMEDOUT);
    CompletableFuture<Result<ObjectIoResult>> atOsd = new CompletableFuture<>();
    var unused = atOsd.thenAccept(replyTo(cluster.siteOf(osd), answer)::tell);
    events.after(limit, () -> atOsd.cancel(false));
    MemorySegment sent =
        switch (request.kind()) {
          case READ -> MemorySegment.NULL;
          case WRITE, PUNCH, SHOW -> memory;
          case BATCH, CACHE -> SmallIoBatchCodec.payloadOf(memory);
        };
    MemorySegment payload = MemorySegment.ofArray(sent.toArray(ValueLayout.JAVA_BYTE));
    return askOsd(
        osd,
        false,
        answer,
        () -> {
          events.trace("    OSD", osd, request);
          cluster.transfer(osd, request, payload, new SimTransferResponder(request, memory, atOsd));
        });
  }

  /**
   * Returns the client's OSD transport, which forms batches and reports each acknowledged write.
   */
  ObjectIo batchingIo() {
    ObjectIo batching = new BatchingObjectIo(this, () -> true, this);
    return new ObjectIo() {
      @Override
      public CompletionStage<Result<ObjectIoResult>> transfer(
          OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
        return batching
            .transfer(osd, request, memory, timeout)
            .thenApply(
                result -> {
                  if (request.kind() != ObjectRequest.Kind.READ
                      && request.kind() != ObjectRequest.Kind.CACHE
                      && result instanceof Result.Ok<ObjectIoResult>) {
                    nameOrder.acknowledged(request.file().whole().inode());
                  }
                  return result;
                });
      }

      @Override
      public boolean isAlive(OsdId osd) {
        return batching.isAlive(osd);
      }
    };
  }
}
