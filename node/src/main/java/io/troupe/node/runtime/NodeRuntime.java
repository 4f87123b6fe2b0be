package io.troupe.node.runtime;

import com.typesafe.config.Config;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.fuse.FuseMount;
import io.troupe.fuse.FuseSettings;
import io.troupe.gateway.client.Consistency;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.journal.WriteJournalDirectory;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.MrcRole;
import io.troupe.node.metrics.MetricsServer;
import io.troupe.node.metrics.QuotaMetricsFetcher;
import io.troupe.osd.OsdRole;
import io.troupe.osd.cache.CacheCounters;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.s3.S3Gateway;
import io.troupe.s3.auth.AccessKeyDirectory;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.compat.LegacyRequestServer;
import io.troupe.sharding.group.ReplicationGroupHost;
import io.troupe.sharding.joining.ClusterMemberLifecycle;
import io.troupe.sharding.joining.NodeEvictedException;
import io.troupe.sharding.link.NodeConnectionListener;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.SpawnProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node. Its components stop in the reverse of the order in which {@link NodeStarter} has
 * started them. Mounts stop first, so that their last writes still find all services running.
 */
public final class NodeRuntime implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeRuntime.class);

  /** On a busy machine, two phases of Pekko's shutdown may each run into their timeout of 10 s. */
  static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  /** Leaves a stopping node the time to close its stores. Its next start sends what remains. */
  private static final Duration FLUSH_LIMIT = Duration.ofSeconds(20);

  /** An evicted node can hardly flush before it has joined again. */
  private static final Duration EVICTED_FLUSH_LIMIT = Duration.ofSeconds(5);

  static final Duration READY_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration DIR_TIMEOUT = Duration.ofSeconds(10);

  /** Well below the 10 s after which Prometheus abandons a scrape by default. */
  private static final Duration SCRAPE_TIMEOUT = Duration.ofSeconds(2);

  private final DataDirectory data;
  private final NodeCertificateServices keys;
  private final NodeOptions options;
  private final ActorSystem<SpawnProtocol.Command> system;
  private final Entities entities;
  private final ReplicationGroupHost replicationGroupHost;
  private final Optional<OsdRole> osd;
  private final Optional<LegacyRequestServer> requests;
  private final Optional<TroupeClient> client;
  private final ServerSideCopier copier;
  private final Deque<FuseMount> mounts = new ArrayDeque<>();
  private volatile Optional<String> flushFailure = Optional.empty();
  private final CompletableFuture<Optional<String>> ended;
  private final MountBufferFiles bufferFiles;
  private Optional<MetricsServer> metrics = Optional.empty();
  private volatile boolean isCaughtUp;
  private Optional<S3Gateway> s3 = Optional.empty();

  NodeRuntime(
      DataDirectory data,
      NodeCertificateServices keys,
      NodeOptions options,
      ActorSystem<SpawnProtocol.Command> system,
      Entities entities,
      ReplicationGroupHost replicationGroupHost,
      Optional<OsdRole> osd,
      Optional<LegacyRequestServer> requests,
      Optional<TroupeClient> client,
      ServerSideCopier copier,
      CompletableFuture<Optional<String>> ended) {
    this.ended = ended;
    this.entities = entities;
    this.replicationGroupHost = replicationGroupHost;
    this.data = data;
    this.keys = keys;
    this.options = options;
    this.system = system;
    this.osd = osd;
    this.requests = requests;
    this.client = client;
    this.copier = copier;
    this.bufferFiles = new MountBufferFiles(options.data().resolve("backlogs"));
    system
        .getWhenTerminated()
        .thenRun(
            () -> ended.complete(Optional.of(StartupWaiter.evictionReason(system, data.node()))));
  }

  /**
   * Starts the roles and returns when the node is registered.
   *
   * @throws IOException if the data directory cannot be used
   * @throws IllegalStateException if the node cannot join, or the DIR does not answer
   */
  public static NodeRuntime start(NodeOptions options) throws IOException, InterruptedException {
    return NodeStarter.start(options);
  }

  /** Starts the metrics server if {@code troupe.node.metrics} is set. */
  NodeRuntime withMetrics(Config config) {
    String address = config.getString("troupe.node.metrics");
    if (!address.isEmpty()) {
      ClusterViewCache dirViewCache = ClusterViewCache.get(system);
      Store store = LsmStores.get(system).store();
      metrics =
          Optional.of(
              MetricsServer.serve(
                  address,
                  new MetricsServer.Sources(
                      node(),
                      dirViewCache::view,
                      dirViewCache::policies,
                      () -> partitions(SCRAPE_TIMEOUT),
                      store::stats,
                      () -> catchUpStatus().partitions(),
                      () ->
                          osd.map(OsdRole::scrubResults)
                              .orElse(BackgroundDataScrubber.ScrubStats.NOTHING),
                      () -> osd.map(OsdRole::redirectedReadsServed).orElse(0L),
                      ClientOperationMetrics.of(system),
                      new QuotaMetricsFetcher(dirViewCache, entities, SCRAPE_TIMEOUT)::read,
                      () -> MrcRole.storedSnapshots(dirViewCache, store),
                      () -> osd.map(OsdRole::codingStatus).orElse(Map.of()),
                      osd.map(OsdRole::cacheCounters).orElseGet(CacheCounters::new),
                      this::isReady)));
    }
    return this;
  }

  public NodeId node() {
    return data.node();
  }

  /** Records that this node's replicas have become up to date since its start. */
  public void markCaughtUp() {
    isCaughtUp = true;
  }

  /** Whether this node does its share, so that another may be stopped. */
  private boolean isReady() {
    return isCaughtUp
        && ClusterViewCache.get(system)
            .refresh()
            .handle(
                (view, failure) ->
                    failure == null && !NodeCatchUpStatus.awaitsReplacement(view, node()))
            .toCompletableFuture()
            .completeOnTimeout(false, SCRAPE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .join();
  }

  /** Returns how far this node lags in its replicated groups. */
  public NodeCatchUpStatus catchUpStatus() {
    return NodeCatchUpStatus.of(
        ClusterViewCache.get(system).view(), node(), replicationGroupHost.progress());
  }

  /** Returns the replica sets that this node belongs to or is joining. */
  public Set<Integer> assignedSets() {
    return ClusterViewCache.get(system).view().setsOf(node()).stream()
        .map(ReplicaSet::number)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the sets in which this node's replica is complete, according to the masters' latest
   * reports. Empty if the DIR does not answer.
   */
  public Set<Integer> completeSets() {
    return partitions(DIR_TIMEOUT).stream()
        .filter(p -> p.members().stream().anyMatch(m -> m.node().equals(node()) && m.isWhole()))
        .map(p -> ReplicaSet.ofLog(p.partition()))
        .filter(set -> set != 0)
        .collect(Collectors.toSet());
  }

  /** The masters' latest reports to the DIR; empty if the DIR does not answer in time. */
  private List<PartitionStatus> partitions(Duration limit) {
    CompletionStage<Result<List<PartitionStatus>>> reply =
        entities.ask(DirServiceCommand.GetPartitions::new, limit);
    try {
      return reply.toCompletableFuture().get(limit.toMillis(), TimeUnit.MILLISECONDS)
              instanceof Result.Ok<List<PartitionStatus>>(List<PartitionStatus> all)
          ? all
          : List.of();
    } catch (ExecutionException | TimeoutException e) {
      return List.of();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }

  /** Whether this node is a member of any replicated group. */
  public boolean isInReplicatedGroup() {
    return !replicationGroupHost.progress().isEmpty();
  }

  public String address() {
    return NodeAddresses.addressOf(system);
  }

  /**
   * Completes when the node needs to be closed without a request: with the reason after a failure,
   * or empty when its last mount is gone.
   */
  public CompletionStage<Optional<String>> whenTerminated() {
    return ended;
  }

  /** Whether the node has terminated because the cluster evicted it, so that it can join again. */
  public boolean wasEvicted() {
    return ended.getNow(Optional.empty()).equals(Optional.of(NodeEvictedException.MESSAGE));
  }

  /**
   * If an eviction is stopping the node, waits until {@link #wasEvicted} shows it. Calls fail from
   * the beginning of that shutdown, with errors that do not name the cause.
   */
  public void awaitPendingEviction() {
    if (StartupWaiter.isBeingEvicted(system)) {
      var unused =
          ended
              .copy()
              .completeOnTimeout(Optional.empty(), STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
              .join();
    }
  }

  ActorSystem<?> system() {
    return system;
  }

  /**
   * Returns the node's own client, which closes with the node.
   *
   * @throws IllegalStateException if the node has no role gateway
   */
  public TroupeClient client() {
    return client.orElseThrow(
        () -> new IllegalStateException("this node does not have the gateway role"));
  }

  /**
   * Creates a volume with the default settings unless one of that name exists. Its root directory
   * belongs to the user of this process.
   */
  public void makeVolumeIfMissing(String name) throws InterruptedException {
    if (ClusterViewCache.get(system).view().volume(name).isPresent()) {
      return;
    }
    Config c = options.config().getConfig("troupe.volume");
    StripingPolicy striping =
        new StripingPolicy(Math.toIntExact(c.getBytes("object-size")), c.getInt("width"));
    ProcessUser user = ProcessUser.current();
    try {
      await(
          client()
              .admin()
              .createVolume(
                  name,
                  new VolumePolicy(striping, 0755, user.uid(), user.gid()),
                  OptionalInt.empty(),
                  c.getInt("partitions")));
    } catch (FsException e) {
      if (e.errno() != Errno.EEXIST) {
        throw e;
      }
    }
  }

  /** Mounts a volume on a directory, until the node stops or somebody unmounts it. */
  public void mount(String volume, Path directory, Consistency consistency)
      throws IOException, InterruptedException {
    VolumeFileSystem fs = await(client().openFileSystem(volume, consistency));
    fs.keepBacklogsIn(
        bufferFiles.trackQueues(client().shelf(fs.volume(), bufferFiles.directory())),
        options.config().getBoolean("troupe.fuse.metadata-write-back"));
    fs.keepWritesIn(
        bufferFiles.trackJournals(new WriteJournalDirectory(bufferFiles.directory(), fs.volume())),
        options.config().getBoolean("troupe.fuse.write-back"));
    FuseSettings settings = FuseSettings.parse(options.config().getConfig("troupe.fuse"), volume);
    FuseMount mount;
    try {
      mount = FuseMount.mount(fs, directory, settings);
    } catch (IOException | RuntimeException e) {
      fs.close();
      fs.giveUp(); // releases the files of earlier mounts for the next attempt
      throw e;
    }
    mounts.push(mount);
    var unused =
        mount
            .onUnmounted()
            .thenRun(
                () -> {
                  fs.close();
                  LOG.info("mount={} event=unmounted", directory);
                });
  }

  /** Serves S3 until the node stops, and returns the endpoint. */
  public String serveS3() throws IOException {
    S3Gateway gateway =
        S3Gateway.start(
            address(),
            new AccessKeyDirectory(NodeOptions.s3Keys(options.config(), options.data())),
            options.config(),
            metrics.map(MetricsServer::registry).orElseGet(PrometheusRegistry::new));
    s3 = Optional.of(gateway);
    return gateway.endpoint();
  }

  /** After {@link #close}, describes the first mount whose changes could not be flushed. */
  public Optional<String> flushFailure() {
    return flushFailure;
  }

  /** Makes the node terminate once all its volumes are unmounted. */
  public void terminateWhenUnmounted() {
    var unused =
        CompletableFuture.allOf(
                mounts.stream()
                    .map(m -> m.onUnmounted().toCompletableFuture())
                    .toArray(CompletableFuture<?>[]::new))
            .whenComplete((nothing, failure) -> ended.complete(Optional.empty()));
  }

  /** Fails when the node ends, because the timers of a terminated system never fire. */
  private <T> T await(CompletionStage<T> stage) throws InterruptedException {
    CompletableFuture<T> result = stage.toCompletableFuture();
    try {
      var unused =
          CompletableFuture.anyOf(result, ended)
              .get(READY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      if (!result.isDone()) {
        throw new IllegalStateException(ended.join().orElse("this node has stopped"));
      }
      return result.join();
    } catch (ExecutionException | CompletionException e) {
      throw e.getCause() instanceof RuntimeException r ? r : new IllegalStateException(e);
    } catch (TimeoutException e) {
      throw new IllegalStateException("no answer within " + READY_TIMEOUT.toSeconds() + " s", e);
    }
  }

  @Override
  public void close() {
    ended.complete(Optional.empty());
    metrics.ifPresent(MetricsServer::close);
    s3.ifPresent(S3Gateway::close);
    while (!mounts.isEmpty()) {
      FuseMount mount = mounts.pop();
      try {
        mount.close(wasEvicted() ? EVICTED_FLUSH_LIMIT : FLUSH_LIMIT);
      } catch (IOException e) {
        LOG.warn("event=unmount-failed cause=\"{}\"", e.getMessage());
        flushFailure = flushFailure.or(mount::flushFailure);
      }
    }
    client.ifPresent(TroupeClient::close);
    copier.close();
    keys.close();
    osd.ifPresent(OsdRole::stopServing);
    NodeConnectionListener.of(system).ifPresent(NodeConnectionListener::stopServing);
    requests.ifPresent(LegacyRequestServer::close); // clients now use other nodes
    try {
      if (!ClusterMemberLifecycle.stop(system, STOP_TIMEOUT)) {
        LOG.warn("node={} event=stop-incomplete", data.node());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // The port and both stores have closed with the system, unless its shutdown has not finished.
    NodeConnectionListener.of(system).ifPresent(NodeConnectionListener::close);
    osd.ifPresent(OsdRole::close);
    try (data) {
      LsmStores.get(system).store().close();
    } catch (IOException | UncheckedIOException e) {
      LOG.warn("node={} event=close-failed", data.node(), e);
    }
    if (wasEvicted()) {
      try {
        bufferFiles.abandon();
      } catch (IOException e) {
        throw new UncheckedIOException(
            "cannot hand over the buffered changes in "
                + bufferFiles.directory()
                + "; restart this node",
            e);
      }
    }
    LOG.info("node={} event=stopped", data.node());
  }
}
