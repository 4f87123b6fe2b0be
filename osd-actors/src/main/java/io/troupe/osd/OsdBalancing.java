package io.troupe.osd;

import io.troupe.actors.cache.CacheLocator;
import io.troupe.actors.cache.CacheOsds;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.time.Deadline;
import io.troupe.osd.migration.FileBalancer;
import io.troupe.osd.migration.OsdToMrcClient;
import io.troupe.osd.migration.SetShrinkPlanner;
import io.troupe.osd.replica.ObjectStoreWithLeadership;
import io.troupe.osd.replicaset.ReplicaSetHost;
import io.troupe.osd.store.DiskActivityMonitor;
import io.troupe.osd.store.IndexedFiles;
import io.troupe.osd.store.IndexedFiles.IndexedFile;
import io.troupe.osd.store.ObjectStore;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.PlacementWeights;
import io.troupe.transport.ObjectStreamClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects a {@link FileBalancer} to its node, and runs its rounds on a virtual thread. */
final class OsdBalancing implements FileBalancer.Environment {
  private static final Logger LOG = LoggerFactory.getLogger(OsdBalancing.class);
  private static final Duration CACHE_TIMEOUT = Duration.ofSeconds(5);

  /** The time in which the view comes to show the last move of a round. */
  private static final Duration REPORT_DELAY = Duration.ofSeconds(3);

  /** If false, only degraded sets shrink. */
  private final boolean isEnabled;

  private final OsdToMrcClient mrcs;
  private final ClusterViewCache cluster;
  private final PlacementEvaluator placement;
  private final ObjectStreamClient streams;
  private final ObjectStore ownStore;
  private final ReplicaSetHost sets;
  private final DiskActivityMonitor clients;
  private final FileBalancer balancer;
  private final CountDownLatch stopped = new CountDownLatch(1);

  OsdBalancing(
      OsdToMrcClient mrcs,
      PlacementEvaluator placement,
      ObjectStreamClient streams,
      ObjectStore ownStore,
      ReplicaSetHost sets,
      LongSupplier clientRequests,
      boolean isEnabled) {
    this.isEnabled = isEnabled;
    this.mrcs = mrcs;
    this.cluster = mrcs.dirViewCache();
    this.placement = placement;
    this.streams = streams;
    this.ownStore = ownStore;
    this.sets = sets;
    this.clients = new DiskActivityMonitor(clientRequests, System.currentTimeMillis());
    this.balancer = new FileBalancer(this, new SplittableRandom());
  }

  void start() {
    Thread ignored = Thread.ofVirtual().name("osd-balance").start(this::run);
  }

  /** Starts no further migrations. Running ones continue. */
  void stop() {
    stopped.countDown();
  }

  /** Whether a file's migration should slow down now. */
  boolean yields(FileId file) {
    return balancer.isMoving(file) && servesClients();
  }

  private void run() {
    try {
      // An OSD starts no migration while clients may still replay their writes.
      Deadline next = Deadline.after(DiskBalance.ROUND.multipliedBy(2));
      while (!stopped.await(
          Math.max(next.remainingNanos(), REPORT_DELAY.toNanos()), TimeUnit.NANOSECONDS)) {
        next = Deadline.after(DiskBalance.ROUND);
        try {
          balancer.round();
        } catch (RuntimeException e) { // a store may have closed during the round
          LOG.info("event=not-balanced cause=\"{}\"", e.toString());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public ClusterView view() {
    return cluster.view();
  }

  @Override
  public List<FileBalancer.ServedStore> stores() {
    return Stream.concat(
            view().setsOf(cluster.self()).stream()
                .filter(set -> isEnabled || SetShrinkPlanner.isDegraded(view(), set))
                .flatMap(set -> sets.servedStore(set.number()).stream())
                .map(ObjectStoreWithLeadership::files),
            isEnabled ? Stream.of(ownStore) : Stream.<ObjectStore>empty())
        .map(
            s -> new FileBalancer.ServedStore(s.osd(), s.allocations().bytes(), IndexedFiles.in(s)))
        .toList();
  }

  @Override
  public Predicate<NodeId> allowedOsds(VolumeId volume) {
    ClusterView view = view();
    ClusterPolicies policies = cluster.policies();
    VolumePolicyNames names = policies.volume(volume);
    PlacementWeights weights = placement.weights(view, policies, names.placement());
    if (view.volume(volume).isEmpty() || weights.origin() == PlacementWeights.Origin.FALLBACK) {
      return osd -> false;
    }
    Set<NodeId> allowed = new HashSet<>(weights.weights().keySet());
    allowed.removeIf(osd -> !names.sites().isPrimary(policies.siteOf(osd)));
    allowed.removeAll(new CacheOsds(view, policies, volume).avoidedAmong(allowed::contains));
    return allowed::contains;
  }

  @Override
  public boolean mayBePinned(FileId file) {
    ClusterView view = view();
    CacheLocator caches = CacheLocator.of(view, cluster.topology());
    ObjectRequest about =
        ObjectRequest.of(
                ObjectRequest.Kind.READ, ObjectTarget.live(file, 0, 0), new ObjectExtent(0, 0, 0))
            .inCache();
    List<CompletableFuture<Result<MemorySegment>>> replies =
        caches.sites().stream()
            .flatMap(site -> caches.cachesIn(site).stream())
            .flatMap(cache -> view.service(cache).flatMap(s -> s.record().stream()).stream())
            .map(
                endpoint ->
                    new CacheRequest.QueryPins()
                        .send(
                            about,
                            (request, memory) ->
                                streams.transfer(endpoint, request, memory, CACHE_TIMEOUT))
                        .toCompletableFuture())
            .toList();
    return !replies.stream()
        .allMatch(
            reply ->
                reply.join() instanceof Result.Ok<MemorySegment>(MemorySegment states)
                    && states.byteSize() == 0);
  }

  @Override
  public Result<ReplicasStatus> move(IndexedFile file, OsdId from, Optional<OsdId> to)
      throws InterruptedException {
    return mrcs.rebalance(file.id(), from, to, file.bytes());
  }

  @Override
  public boolean servesClients() {
    return clients.isBusy(System.currentTimeMillis());
  }

  @Override
  public boolean rebuildsShards() {
    return sets.codingStatus().values().stream()
        .anyMatch(s -> s.degradedBytes() > s.unreadableBytes() && s.blocked().isEmpty());
  }

  @Override
  public boolean isStopping() {
    return stopped.getCount() == 0;
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }
}
