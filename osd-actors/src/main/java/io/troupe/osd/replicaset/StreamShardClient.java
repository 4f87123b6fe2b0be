package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RecoveryReserve;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.osd.coding.ShardClient;
import io.troupe.osd.coding.ShardHost;
import io.troupe.osd.coding.SlowOsdTracker;
import io.troupe.osd.coding.Stripe;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.PlacementWeights;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;

/** Accesses a set's shard files in the way that its segments are accessed. */
record StreamShardClient(
    int set,
    StreamPeerSegmentClient segments,
    ClusterViewCache dirViewCache,
    Entities entities,
    PlacementEvaluator placement,
    SlowOsdTracker slowOsds,
    boolean balances)
    implements ShardClient {
  /** Twenty seeks, and less than the time after which a client gives up a redirect. */
  private static final Duration LATE_READ = Duration.ofMillis(200);

  /** Short, because the coder waits meanwhile. */
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(2);

  @Override
  public List<ShardHost> hosts() {
    ClusterView view = dirViewCache.view();
    ClusterPolicies policies = dirViewCache.policies();
    PlacementWeights weights = placement.weightsOfSet(view, policies, set);
    SiteList sites = policies.sitesOf(ReplicaSet.log(set));
    return view.services().stream()
        .filter(s -> s.record().has(Role.OSD) || s.record().isGivenUp())
        .map(s -> host(s, weights, sites, policies.siteOf(s.record().node())))
        .toList();
  }

  @Override
  public DiskBalance startBalancing() {
    ClusterView view = dirViewCache.view();
    boolean knowsPolicy =
        placement.weightsOfSet(view, dirViewCache.policies(), set).origin()
            != PlacementWeights.Origin.FALLBACK;
    return DiskBalance.forShards(
        balances && knowsPolicy ? DiskBalance.availableDisks(view) : List.of(),
        (int) view.sets().stream().filter(s -> ReplicaSet.codeOf(s.number()).isPresent()).count(),
        ThreadLocalRandom.current().nextLong());
  }

  private ShardHost.Site site(SiteList sites, String name) {
    return sites.isEmpty()
        ? ShardHost.Site.ANY
        : new ShardHost.Site(
            sites.names().indexOf(name),
            sites.share(name, ReplicaSet.codeOf(set).map(ErasureCode::shards).orElse(0)));
  }

  private ShardHost host(
      RegisteredNode status, PlacementWeights weights, SiteList sites, String siteName) {
    NodeRegistration osd = status.record();
    long reserve = RecoveryReserve.bytes(osd.capacityBytes());
    // An OSD of release 0.3 has no such reserve, so shards must leave it some of its reported
    // space.
    boolean hasReserve = ClusterFeature.SHARD_REPORTS.isEnabled(dirViewCache.view());
    return new ShardHost(
        osd.node(),
        state(status, weights),
        osd.host(),
        osd.zone(),
        // This makes it the last choice among equally safe OSDs; ShardSpace asks for its real
        // space.
        status.isInMaintenance() ? 0 : osd.freeBytes() - (hasReserve ? 0 : reserve),
        weights.allows(osd.node()),
        osd.stream().hashCode(),
        site(sites, siteName),
        siteName,
        hasReserve ? reserve : 0);
  }

  private static ShardHost.State state(RegisteredNode status, PlacementWeights weights) {
    if (status.record().isGivenUp()) {
      return ShardHost.State.REMOVED;
    }
    if (!status.online()) {
      return status.gone() ? ShardHost.State.GONE : ShardHost.State.AWAY;
    }
    return status.drains()
            || status.record().storageFault().isPresent()
            || weights.evicts(status.record().node())
        ? ShardHost.State.LEAVING
        : ShardHost.State.UP;
  }

  @Override
  public boolean isReachable(NodeId osd) {
    return segments.isReachable(dirViewCache.view(), osd);
  }

  private static int id(Stripe.Shard shard) {
    return ReplicaSetSegmentId.ofShard(shard.file());
  }

  private FileId file(int number) {
    return new ReplicaSetSegmentId(set, ReplicaSetSegmentId.ofShard(number)).file();
  }

  @Override
  public CompletionStage<Void> read(
      Stripe.Shard shard, long offset, MemorySegment into, ReadMode mode) {
    return ReplicatedSegmentFile.startOrFail(
        () ->
            switch (mode) {
              case FOREGROUND ->
                  segments.fetch(
                      shard.osd(), id(shard), offset, into, ReadLoadBalancer.UNLIMITED_LOAD);
              case RECOVERY ->
                  segments.fetch(
                      shard.osd(), id(shard), offset, into, ReadRedirectRequestFields.FOR_RECOVERY);
              case BACKGROUND -> segments.read(shard.osd(), id(shard), offset, into);
            });
  }

  @Override
  public CompletionStage<Long> write(Stripe.Shard shard, long offset, MemorySegment bytes) {
    return segments.write(shard.osd(), id(shard), offset, bytes);
  }

  @Override
  public CompletionStage<Long> sync(Stripe.Shard shard) {
    return segments.sync(shard.osd(), id(shard));
  }

  @Override
  public CompletionStage<Map<Integer, Integer>> list(NodeId osd) {
    return listFrom(osd, 0, new HashMap<>());
  }

  private CompletionStage<Map<Integer, Integer>> listFrom(
      NodeId osd, long first, Map<Integer, Integer> found) {
    CompletionStage<Result<ReplicaExtents>> reply =
        entities.ask(
            OsdId.of(osd),
            file(SegmentReplicaEntity.CONTROL_SEGMENT),
            r -> new ReplicaCommand.FindExtents(first, r, true, true),
            LIST_TIMEOUT);
    return reply
        .thenApply(Result::orThrow)
        .thenCompose(
            page -> {
              page.extents()
                  .forEach(
                      extent ->
                          found.put(
                              (int) extent.object(),
                              page.checked() ? extent.lengthBytes() : UNKNOWN_LENGTH));
              return page.nextObject() == Long.MAX_VALUE
                  ? CompletableFuture.completedFuture(found)
                  : listFrom(osd, page.nextObject(), found);
            });
  }

  @Override
  public CompletionStage<Void> delete(Stripe.Shard shard) {
    CompletionStage<Result<Done>> reply =
        entities.ask(
            OsdId.of(shard.osd()),
            file(shard.file()),
            ReplicaCommand.Delete::new,
            StreamPeerSegmentClient.SYNC_TIMEOUT);
    return reply.thenAccept(Result::orThrow);
  }

  @Override
  public CompletionStage<Long> freeBytes(NodeId osd) {
    CompletionStage<Result<Long>> reply =
        entities.ask(
            OsdId.of(osd),
            file(SegmentReplicaEntity.CONTROL_SEGMENT),
            ReplicaCommand.GetShardSpace::new,
            LIST_TIMEOUT);
    return reply.thenApply(Result::orThrow);
  }

  @Override
  public Duration lateAfter(NodeId osd) {
    return dirViewCache.distanceTo(List.of(osd)).extend(LATE_READ, 4);
  }
}
