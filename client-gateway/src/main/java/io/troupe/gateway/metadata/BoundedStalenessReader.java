package io.troupe.gateway.metadata;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Serves relaxed namespace reads from any member of a partition, for clients that prefer stale data
 * to waiting. Members within the staleness bound come first. If none can confirm that because there
 * is no master, any member will do.
 *
 * <p>The client always reads its own changes. It tries the master first until its last change is
 * older than the bound, and never reads from a member that has not caught up since that change.
 * Thread-safe.
 */
final class BoundedStalenessReader {
  /**
   * The delay after a change until the members are made to catch up, in case the master fails
   * later.
   */
  private static final Duration CATCH_UP_DELAY = Duration.ofMillis(500);

  private final ClusterRpcClient cluster;
  private final RetryExecutor retry;
  private final Duration staleness;

  private final int homeIndex;

  /** The member that replied in place of another, and is tried first for a while. */
  private final Map<PartitionId, PreferredMember> preferred = new ConcurrentHashMap<>();

  private record PreferredMember(NodeId node, long until) {}

  /**
   * When the client's last change was answered. Kept per volume, because a change can affect
   * several partitions.
   */
  private final Map<VolumeId, Long> changedAt = new ConcurrentHashMap<>();

  private final Set<VolumeId> catchUpScheduled = ConcurrentHashMap.newKeySet();

  /**
   * Creates the reader for one client.
   *
   * @param staleness the bound, which holds while a reachable member is in contact with a master
   * @param homeIndex the index of the member to try first, modulo their number; random values
   *     spread the load
   */
  BoundedStalenessReader(
      ClusterRpcClient cluster, RetryExecutor retry, Duration staleness, int homeIndex) {
    this.cluster = cluster;
    this.retry = retry;
    this.staleness = staleness;
    this.homeIndex = homeIndex;
  }

  /** Records that a change of this client has been answered. */
  void changed(VolumeId volume) {
    changedAt.put(volume, now());
    scheduleCatchUp(volume);
  }

  /**
   * Schedules catch-ups until one runs a full delay after the last change. A read that arrives that
   * much late then still finds the member fresh enough.
   */
  private void scheduleCatchUp(VolumeId volume) {
    if (catchUpScheduled.add(volume)) {
      retry
          .timer()
          .after(
              CATCH_UP_DELAY,
              () -> {
                catchUpScheduled.remove(volume);
                Duration own = sinceOwnChange(volume);
                if (own.compareTo(CATCH_UP_DELAY) < 0) {
                  scheduleCatchUp(volume);
                }
                cluster
                    .view()
                    .volume(volume)
                    .map(RegisteredVolume::partitionIds)
                    .orElse(List.of())
                    .forEach(partition -> triggerCatchUp(partition, own));
              });
    }
  }

  private void triggerCatchUp(PartitionId partition, Duration maxAge) {
    List<NodeId> members = members(partition);
    if (members.size() > 1) {
      for (NodeId member : members) {
        CompletionStage<Result<VolumeUsage>> unused =
            cluster.askMember(
                member,
                partition,
                r -> new VolumeCommand.Relaxed(maxAge, new VolumeCommand.GetUsage(r)));
      }
    }
  }

  <T> CompletionStage<Result<T>> ask(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand.Read> read) {
    return retry.whileUnanswered(() -> attempt(partition, read));
  }

  private <T> CompletionStage<Result<T>> attempt(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand.Read> read) {
    List<NodeId> members = members(partition);
    if (members.size() < 2) {
      return cluster.askVolume(partition, read::apply);
    }
    Duration own = sinceOwnChange(partition.volume());
    List<Supplier<CompletionStage<Result<T>>>> tries = new ArrayList<>();
    if (own.compareTo(staleness) < 0) {
      tries.add(() -> cluster.askVolume(partition, read::apply));
    } else {
      members.forEach(m -> tries.add(() -> askMember(m, partition, staleness, read)));
    }
    // Recompute the age, because the earlier attempts may have been slow.
    members.forEach(
        m -> tries.add(() -> askMember(m, partition, sinceOwnChange(partition.volume()), read)));
    // Only the master can serve entries that a transaction has locked.
    tries.add(() -> cluster.askVolume(partition, read::apply));
    return firstAnswer(tries.iterator());
  }

  /** Returns the greatest staleness at which a replica still has all changes of this client. */
  private Duration sinceOwnChange(VolumeId volume) {
    Long at = changedAt.get(volume);
    return at == null ? VolumeCommand.Relaxed.ANY_AGE : Duration.ofNanos(now() - at);
  }

  /** Returns the members in the order in which they are tried. */
  private List<NodeId> members(PartitionId partition) {
    List<NodeId> members =
        new ArrayList<>(
            cluster.view().partition(partition).map(PartitionRecord::members).orElse(List.of()));
    if (members.size() > 1) {
      Collections.rotate(members, -(homeIndex % members.size()));
      members.sort(cluster.topology().nearestFirst());
      PreferredMember first = preferred.get(partition);
      if (first != null && now() < first.until() && members.remove(first.node())) {
        members.addFirst(first.node());
      }
    }
    return members;
  }

  private long now() {
    return retry.timer().nanos();
  }

  private <T> CompletionStage<Result<T>> askMember(
      NodeId node,
      PartitionId partition,
      Duration maxAge,
      Function<ActorRef<Result<T>>, VolumeCommand.Read> read) {
    CompletionStage<Result<T>> answer =
        cluster.askMember(node, partition, r -> new VolumeCommand.Relaxed(maxAge, read.apply(r)));
    return answer.thenApply(
        result -> {
          if (!isUnanswered(result)) {
            long now = now();
            // After half the bound, the other members have heard from the master and are fresh
            // enough.
            preferred.compute(
                partition,
                (p, old) ->
                    old != null && now < old.until()
                        ? old
                        : new PreferredMember(node, now + staleness.toNanos() / 2));
          }
          return result;
        });
  }

  private static boolean isUnanswered(Result<?> result) {
    return result instanceof Result.Failed<?> f && f.errno() == Errno.EAGAIN;
  }

  private static <T> CompletionStage<Result<T>> firstAnswer(
      Iterator<Supplier<CompletionStage<Result<T>>>> tries) {
    return tries
        .next()
        .get()
        .thenCompose(
            result ->
                isUnanswered(result) && tries.hasNext()
                    ? firstAnswer(tries)
                    : CompletableFuture.completedFuture(result));
  }
}
