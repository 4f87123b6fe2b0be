package io.troupe.node.metrics;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.time.Deadline;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the quotas of the volumes whose first partition this node stores. A volume has at most one
 * read in progress. If that fails or outlasts the scrape, the previous values are reported, so that
 * a failover does not reset an alert.
 */
public final class QuotaMetricsFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(QuotaMetricsFetcher.class);
  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(10);

  private final ClusterViewCache dirViewCache;
  private final Entities entities;
  private final Duration scrapeLimit;
  private final Map<VolumeId, Thread> running = new HashMap<>();
  private final Map<VolumeId, List<Quota>> latest = new ConcurrentHashMap<>();

  public QuotaMetricsFetcher(
      ClusterViewCache dirViewCache, Entities entities, Duration scrapeLimit) {
    this.dirViewCache = dirViewCache;
    this.entities = entities;
    this.scrapeLimit = scrapeLimit;
  }

  /** The accounts that have a limit, by volume name. */
  public Map<String, List<Quota>> read() {
    Deadline deadline = Deadline.after(scrapeLimit);
    List<RegisteredVolume> volumes =
        dirViewCache.view().volumes().stream().filter(this::isReportedHere).toList();
    try {
      for (Thread thread : refresh(volumes)) {
        boolean unused = thread.join(deadline.remaining());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    Map<String, List<Quota>> byName = new HashMap<>();
    volumes.forEach(v -> byName.put(v.name(), latest.getOrDefault(v.id(), List.of())));
    return byName;
  }

  private boolean isReportedHere(RegisteredVolume volume) {
    return volume.state() == VolumeRecord.State.ACTIVE
        && volume.policy().features().contains(VolumeFeature.QUOTAS)
        && volume.partitions().getFirst().keepers().contains(dirViewCache.self());
  }

  private synchronized List<Thread> refresh(List<RegisteredVolume> volumes) {
    latest
        .keySet()
        .retainAll(volumes.stream().map(RegisteredVolume::id).collect(Collectors.toSet()));
    running.values().removeIf(thread -> !thread.isAlive());
    for (RegisteredVolume volume : volumes) {
      running.computeIfAbsent(volume.id(), id -> Thread.startVirtualThread(() -> fetch(volume)));
    }
    return List.copyOf(running.values());
  }

  private void fetch(RegisteredVolume volume) {
    try {
      List<Quota> all = Quota.sum(volume.partitionIds(), this::page);
      latest.put(volume.id(), all.stream().filter(q -> !q.limit().isNone()).toList());
    } catch (FsException | CompletionException e) {
      LOG.debug("volume={} event=quotas-not-read", volume.id(), e);
    }
  }

  private List<Quota> page(PartitionId partition, Optional<Account> after) {
    CompletionStage<Result<List<Quota>>> reply =
        entities.ask(partition, to -> new VolumeCommand.ListQuotas(after, to), REQUEST_LIMIT);
    return reply.toCompletableFuture().join().orThrow();
  }
}
