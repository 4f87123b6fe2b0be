package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.map;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.UsableSpace;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.fs.UsableSpaceCache.Projection;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Sums a volume's usage over its partitions. A partition that does not reply in time counts with
 * its last known usage.
 */
final class VolumeUsageCollector {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** Short, because a mount works without the DIR. */
  static final Duration VIEW_TIMEOUT = Duration.ofMillis(200);

  private final VolumeId volume;
  private final ClusterRpcClient cluster;
  private final PartitionBroadcaster partitionBroadcaster;
  private final MetadataRpcClient mrc;
  private final Timer timer;
  private final Map<PartitionId, VolumeUsage> lastKnown = new HashMap<>();

  private final UsableSpaceCache projections;

  /** A refresh that has exceeded its timeout. Until it ends, statfs uses the cached view. */
  private CompletableFuture<Done> overdueRefresh = CompletableFuture.completedFuture(Done.DONE);

  VolumeUsageCollector(
      VolumeId volume,
      ClusterRpcClient cluster,
      PartitionBroadcaster partitionBroadcaster,
      MetadataRpcClient mrc,
      Timer timer) {
    this.volume = volume;
    this.cluster = cluster;
    this.partitionBroadcaster = partitionBroadcaster;
    this.mrc = mrc;
    this.timer = timer;
    this.projections = new UsableSpaceCache(timer::after);
  }

  /**
   * Returns the statistics as limited by the quotas of the volume and of the inode's enclosing
   * subtrees.
   */
  CompletionStage<Result<VolumeStatistics>> statistics(
      Supplier<CompletionStage<Result<Attributes>>> inode) {
    if (!cluster.has(volume, VolumeFeature.QUOTAS)) {
      return statistics();
    }
    CompletableFuture<List<Quota>> quotas =
        inode
            .get()
            .thenApply(
                found ->
                    Account.around(
                        found instanceof Result.Ok<Attributes>(Attributes a)
                            ? a.trees()
                            : List.of()))
            .thenCompose(
                accounts ->
                    partitionBroadcaster.<List<Quota>>askAll(
                        partition ->
                            mrc.read(partition, r -> new VolumeCommand.GetQuotas(accounts, r))))
            .thenApply(
                parts ->
                    parts instanceof Result.Ok<List<List<Quota>>>(List<List<Quota>> all)
                        ? sums(all)
                        : List.<Quota>of())
            .toCompletableFuture();
    timer.after(TIMEOUT, () -> quotas.complete(List.of()));
    return statistics()
        .thenCombine(
            quotas,
            (whole, all) ->
                whole.map(s -> all.stream().reduce(s, VolumeStatistics::limitedBy, (a, b) -> b)));
  }

  private static List<Quota> sums(List<List<Quota>> parts) {
    return IntStream.range(0, parts.getFirst().size())
        .mapToObj(i -> parts.stream().map(part -> part.get(i)).reduce(Quota::and).orElseThrow())
        .toList();
  }

  /** Returns the usage and free space of the whole volume. */
  CompletionStage<Result<VolumeStatistics>> statistics() {
    CompletionStage<Result<List<VolumeUsage>>> s =
        partitionBroadcaster
            .askAll(this::usageOf)
            .thenCombine(refreshView(), (usages, refreshed) -> usages);
    return map(
        s,
        usages -> {
          Projection space = project(usages);
          return new VolumeStatistics(
              Math.max(space.totalBytes(), space.freeBytes()),
              space.freeBytes(),
              usages.stream().mapToLong(VolumeUsage::inodes).sum(),
              Long.MAX_VALUE);
        });
  }

  private Projection project(List<VolumeUsage> usages) {
    ClusterView view = cluster.view();
    PlacementScope scope = PlacementScope.reportedBy(usages);
    UsableSpace space = new UsableSpace(view, scope, redundancy(usages), view.stripeWidth(volume));
    return projections.get(space);
  }

  /** Returns the redundancy of new files in the root directory. */
  private Redundancy redundancy(List<VolumeUsage> usages) {
    return new Redundancy(
        usages.stream()
            .map(VolumeUsage::rootRedundancy)
            .filter(Redundancy::isValid)
            .findFirst()
            .or(() -> cluster.view().volume(volume).map(v -> v.policy().replicas()))
            .orElse(1));
  }

  /** The cached view may be older than the caller's last write. */
  private CompletionStage<Done> refreshView() {
    if (!overdueRefresh.isDone()) {
      return CompletableFuture.completedFuture(Done.DONE);
    }
    CompletableFuture<Done> answered =
        cluster.refresh().handle((view, failure) -> Done.DONE).toCompletableFuture();
    CompletableFuture<Done> refreshed = answered.copy();
    timer.after(
        VIEW_TIMEOUT,
        () -> {
          if (refreshed.complete(Done.DONE)) {
            overdueRefresh = answered;
          }
        });
    return refreshed;
  }

  private CompletionStage<Result<VolumeUsage>> usageOf(PartitionId partition) {
    CompletionStage<Result<VolumeUsage>> pendingReply =
        mrc.read(partition, VolumeCommand.GetUsage::new);
    CompletableFuture<Result<VolumeUsage>> answer =
        pendingReply
            .thenApply(
                result -> {
                  if (result instanceof Result.Ok<VolumeUsage>(VolumeUsage usage)) {
                    lastKnown.put(partition, usage);
                  }
                  return result;
                })
            .toCompletableFuture();
    timer.after(
        TIMEOUT,
        () ->
            answer.complete(
                Result.ok(
                    lastKnown.getOrDefault(
                        partition, new VolumeUsage(0, 0, 0, List.of(), List.of(), List.of())))));
    return answer;
  }
}
