package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.time.Deadline;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.placement.ExcludedOsds;
import io.troupe.mrc.placement.FilePlacement;
import io.troupe.mrc.placement.PlacementCandidates;
import io.troupe.mrc.placement.PlacementCandidates.Candidate;
import io.troupe.mrc.placement.RendezvousPlacement;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.PlacementEvaluator;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Chooses the OSDs of new files from the registry's current view. Only the Volume entity uses it.
 */
final class ClusterViewFilePlacement implements FilePlacement {
  private static final Duration SET_REQUEST_INTERVAL = Duration.ofSeconds(1);

  /** Well below the time for which a client repeats a create. */
  private static final Duration MAX_WAIT_FOR_SETS = Duration.ofSeconds(10);

  private final PartitionId partition;
  private final MetadataKeyValueReader records;
  private final ClusterViewCache dirViewCache;
  private final PlacementEvaluator evaluator;
  private final Entities entities;

  /** The candidates by redundancy, for as long as {@link #source} is current. */
  private final Map<Integer, List<Candidate>> cached = new HashMap<>();

  /** The redundancies whose new files wait for new sets. */
  private final Map<Integer, Deadline> waits = new HashMap<>();

  private Optional<PlacementCandidates> source = Optional.empty();
  private Deadline nextSetRequest = Deadline.after(Duration.ZERO);

  ClusterViewFilePlacement(
      PartitionId partition,
      MetadataKeyValueReader records,
      ClusterViewCache dirViewCache,
      PlacementEvaluator evaluator,
      Entities entities) {
    this.partition = partition;
    this.records = records;
    this.dirViewCache = dirViewCache;
    this.evaluator = evaluator;
    this.entities = entities;
  }

  @Override
  public Result<ReplicaLocationList> place(long inode, int wanted) {
    PlacementCandidates candidates =
        PlacementCandidates.of(dirViewCache, evaluator, partition.volume());
    if (source.filter(candidates::equals).isEmpty()) {
      cached.clear();
    }
    source = Optional.of(candidates);
    int replicas =
        wanted > 0 ? wanted : defaultRedundancy(candidates.view(), candidates.policies());
    List<Candidate> stores = cached.computeIfAbsent(replicas, r -> refresh(candidates, r));
    Deadline wait = waits.get(replicas);
    if (wait != null && !wait.hasExpired()) {
      return Result.failed(Errno.EAGAIN, "new replica sets are starting");
    }
    StripingPolicy striping = NamespaceWriter.striping(partition, records);
    Result<ReplicaLocationList> placed = RendezvousPlacement.place(striping, stores, inode);
    if (!(placed instanceof Result.Failed<ReplicaLocationList>(Errno errno, String detail))) {
      return placed;
    }
    if (ClusterFeature.CODES_AND_POLICIES.isEnabled(candidates.view())
        && candidates.lacksSets(replicas)) {
      requestSets(replicas, striping.width());
    }
    return candidates.placement().isEmpty()
        ? placed
        : Result.failed(errno, detail + " under placement policy " + candidates.placement());
  }

  private List<Candidate> refresh(PlacementCandidates candidates, int replicas) {
    if (candidates.awaitsSets(replicas)) {
      waits.putIfAbsent(replicas, Deadline.after(MAX_WAIT_FOR_SETS));
    } else {
      waits.remove(replicas);
    }
    return candidates.list(replicas);
  }

  @Override
  public int defaultCode() {
    return dirViewCache.policies().volume(partition.volume()).defaultRedundancy(0);
  }

  @Override
  public PlacementScope scope(int rootRedundancy) {
    return ExcludedOsds.scope(
        dirViewCache.view(), dirViewCache.policies(), partition, rootRedundancy);
  }

  private int defaultRedundancy(ClusterView view, ClusterPolicies policies) {
    return policies
        .volume(partition.volume())
        .defaultRedundancy(
            view.volume(partition.volume()).map(v -> v.policy().replicas()).orElse(1));
  }

  /**
   * When a volume's placement policy changes, the DIR does not know the replica counts of its
   * subdirectories. The client repeats its create.
   */
  private void requestSets(int replicas, int width) {
    if (nextSetRequest.hasExpired()) {
      nextSetRequest = Deadline.after(SET_REQUEST_INTERVAL);
      var unused =
          entities
              .<Result<Done>>ask(
                  r -> new DirServiceCommand.MakeSets(partition.volume(), replicas, width, r),
                  SET_REQUEST_INTERVAL)
              .thenRun(entities::askForNewer);
    }
  }
}
