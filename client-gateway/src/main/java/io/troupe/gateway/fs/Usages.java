package io.troupe.gateway.fs;

import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.ports.Mrc;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Sums a volume's usage over its partitions. A partition that does not reply in time counts with
 * its last known usage.
 */
final class Usages {
  private static final Duration LIMIT = Duration.ofSeconds(2);

  private final VolumeId volume;
  private final ClusterPort cluster;
  private final Partitions partitions;
  private final Mrc mrc;
  private final Timer timer;
  private final Map<PartitionId, VolumeUsage> known = new ConcurrentHashMap<>();

  Usages(VolumeId volume, ClusterPort cluster, Partitions partitions, Mrc mrc, Timer timer) {
    this.volume = volume;
    this.cluster = cluster;
    this.partitions = partitions;
    this.mrc = mrc;
    this.timer = timer;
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
                    partitions.<List<Quota>>ask(
                        partition ->
                            mrc.read(partition, r -> new VolumeCommand.GetQuotas(accounts, r))))
            .thenApply(
                parts ->
                    parts instanceof Result.Ok<List<List<Quota>>>(List<List<Quota>> all)
                        ? sums(all)
                        : List.<Quota>of())
            .toCompletableFuture();
    timer.after(LIMIT, () -> quotas.complete(List.of()));
    return statistics()
        .thenCombine(
            quotas,
            (whole, all) ->
                whole.map(s -> all.stream().reduce(s, VolumeStatistics::within, (a, b) -> b)));
  }

  private static List<Quota> sums(List<List<Quota>> parts) {
    return IntStream.range(0, parts.getFirst().size())
        .mapToObj(i -> parts.stream().map(part -> part.get(i)).reduce(Quota::and).orElseThrow())
        .toList();
  }

  /** Returns the usage and free space of the whole volume. */
  private CompletionStage<Result<VolumeStatistics>> statistics() {
    CompletionStage<Result<List<VolumeUsage>>> s = partitions.ask(this::of);
    return s.thenApply(
        result ->
            result.map(
                usages -> {
                  long total = 0;
                  long free = 0;
                  for (var osd : cluster.view().online(Role.OSD)) {
                    total += osd.record().capacityBytes();
                    free += osd.record().freeBytes();
                  }
                  int copies =
                      cluster.view().volume(volume).map(v -> v.policy().replicas()).orElse(1);
                  return new VolumeStatistics(
                      total / copies,
                      free / copies,
                      usages.stream().mapToLong(VolumeUsage::inodes).sum());
                }));
  }

  private CompletionStage<Result<VolumeUsage>> of(PartitionId partition) {
    CompletionStage<Result<VolumeUsage>> asked = mrc.read(partition, VolumeCommand.GetUsage::new);
    CompletableFuture<Result<VolumeUsage>> answer =
        asked
            .thenApply(
                result -> {
                  if (result instanceof Result.Ok<VolumeUsage>(VolumeUsage usage)) {
                    known.put(partition, usage);
                  }
                  return result;
                })
            .toCompletableFuture();
    timer.after(
        LIMIT,
        () -> answer.complete(Result.ok(known.getOrDefault(partition, new VolumeUsage(0, 0)))));
    return answer;
  }
}
