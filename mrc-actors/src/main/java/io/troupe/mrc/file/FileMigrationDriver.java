package io.troupe.mrc.file;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaObjectSummary;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.placement.PartNumbers;
import io.troupe.mrc.placement.PlacementCandidates;
import io.troupe.mrc.placement.PlacementCandidates.Candidate;
import io.troupe.mrc.placement.RebalanceTargets;
import io.troupe.mrc.placement.RendezvousPlacement;
import io.troupe.mrc.placement.SpanPlanner;
import io.troupe.mrc.placement.SplitPlanner;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PlacementEvaluator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Drives the migration of a file's data between OSDs. The source OSD copies the data; this class
 * chooses the target and records the result. An OSD's notification may be stale, so its status is
 * queried again.
 */
record FileMigrationDriver(
    TruncateCoordinator file,
    ClusterViewCache dirViewCache,
    PlacementEvaluator placement,
    SetCreator sets)
    implements FileCore.Migrations {
  /** Has the DIR create the replica sets that the volume's placement policy lacks. */
  interface SetCreator {
    CompletionStage<Result<Done>> create(int replicas, int width);
  }

  /** Handles an OSD's notification that its data has migrated. */
  @Override
  public CompletionStage<Result<FileLocationUpdateAck>> moved(OsdId from) {
    return describe()
        .thenCompose(
            found ->
                requestMove(from, Optional.empty())
                    .thenCompose(
                        status ->
                            status
                                        instanceof
                                        Result.Ok<FileMigrationProgress>(FileMigrationProgress m)
                                    && m.moved()
                                ? recordLocation(xlocVersionOf(found), from, m)
                                : failed(
                                    Errno.EAGAIN, "OSD " + from + " has not migrated the file")));
  }

  /** A deleted file has data to migrate for as long as a snapshot has it. */
  private CompletionStage<Result<AttributesAndLayout>> describe() {
    return AsyncResultCombinators.recover(
        file.describe(),
        Errno.ENOENT,
        missing ->
            !ClusterFeature.SNAPSHOTS.isEnabled(dirViewCache.view())
                ? done(missing)
                : file.askVolume(
                    r ->
                        new VolumeCommand.Snapshots(
                            new SnapshotRequest.DescribeRetained(file.file().inode(), r))));
  }

  /** Returns the location version, which is arbitrary for a deleted file. */
  private static int xlocVersionOf(Result<AttributesAndLayout> found) {
    return found instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
        ? d.xlocs().map(ReplicaLocationList::version).orElse(0)
        : 0;
  }

  private CompletionStage<Result<FileMigrationProgress>> requestMove(
      OsdId osd, Optional<OsdId> to) {
    return requestMove(file, osd, to, List.of());
  }

  static CompletionStage<Result<FileMigrationProgress>> requestMove(
      TruncateCoordinator file, OsdId osd, Optional<OsdId> to, List<PartSplit> splits) {
    CompletionStage<Result<FileMigrationProgress>> answer =
        file.peers()
            .askReplica(
                osd, file.file(), r -> new ReplicaCommand.Move(to, r, splits), file.timeout());
    return answer
        .exceptionally(
            e ->
                Result.failed(
                    Errno.EAGAIN, "OSD " + osd.store() + " of " + file.file() + " is unreachable"))
        .thenApply(TruncateCoordinator::busyAsRetry);
  }

  private CompletionStage<Result<FileLocationUpdateAck>> recordLocation(
      int view, OsdId from, FileMigrationProgress ended) {
    return file.peers()
        .persist(
            new FileStateChange.Relocated(view, from, ended.to().orElseThrow(), ended.splits()));
  }

  /**
   * The desired placement of a file's stripes.
   *
   * @param only the OSD to vacate; if empty, all that have another replica count or cannot keep the
   *     data
   * @param balancing starts the migration, if the balancer has asked for it
   */
  private record PlacementGoal(
      int copies,
      Optional<OsdId> only,
      Optional<Function<ReplicaLocationList, CompletionStage<Result<FileMigrationProgress>>>>
          balancing) {
    boolean isReached(PlacementCandidates candidates, OsdId osd) {
      // A drain vacates all parts on its OSD, whereas the balancer has measured one part.
      return only.isPresent()
          ? !only.get().equals(osd) && (balancing.isPresent() || !only.get().equals(osd.store()))
          : candidates.satisfies(osd.store(), copies);
    }
  }

  /**
   * Takes the next step towards a redundancy. The goal is stored from the first reply that reports
   * progress until the migration has ended, has failed, or is replaced by another.
   */
  @Override
  public CompletionStage<Result<ReplicasStatus>> advance(int copies, OptionalInt storedGoal) {
    OptionalInt wanted = OptionalInt.of(copies);
    return migrateTo(copies)
        .thenCompose(
            status -> {
              boolean continues =
                  status instanceof Result.Failed<ReplicasStatus> f
                      ? file.isTransient(f) && storedGoal.equals(wanted)
                      : !status.orThrow().isDone()
                          && ClusterFeature.SAFE_WRITE_BACK.isEnabled(dirViewCache.view());
              OptionalInt goal = continues ? wanted : OptionalInt.empty();
              return goal.equals(storedGoal)
                  ? done(status)
                  : file.peers()
                      .persist(new FileStateChange.MigrationSet(goal))
                      .thenApply(
                          stored -> stored instanceof Result.Failed<Done> f ? f.as() : status);
            });
  }

  /** Migrates the next stripe that has another replica count or cannot stay where it is. */
  CompletionStage<Result<ReplicasStatus>> migrateTo(int copies) {
    return migrateTo(new PlacementGoal(copies, Optional.empty(), Optional.empty()));
  }

  /** Migrates the file's data off an unreplicated OSD. */
  @Override
  public CompletionStage<Result<ReplicasStatus>> migrateFrom(OsdId osd) {
    return migrateTo(new PlacementGoal(1, Optional.of(osd), Optional.empty()));
  }

  @Override
  public CompletionStage<Result<ReplicasStatus>> rebalance(
      OsdId from, Optional<OsdId> to, long bytes) {
    return migrateTo(
        new PlacementGoal(
            1,
            Optional.of(from),
            Optional.of(
                now ->
                    from.isSet()
                        ? leaveSet(from, now, bytes)
                        : moveToAny(
                            from,
                            now,
                            to.map(osd -> RebalanceTargets.osd(candidates(), osd))
                                .orElse(List.of())))));
  }

  /**
   * Splits a part that exceeds its set's bound. Otherwise, or failing that, it moves as a whole.
   */
  private CompletionStage<Result<FileMigrationProgress>> leaveSet(
      OsdId from, ReplicaLocationList now, long bytes) {
    PlacementCandidates candidates = candidatesOfSet(from.set());
    ReplicaSet set = candidates.view().set(from.set()).orElseThrow();
    long ranges = Math.ceilDiv(bytes, new ReplicaSetBound(candidates.view()).bytes(set));
    List<Candidate> whole = RebalanceTargets.sets(candidates, set, bytes);
    if (ranges < 2) {
      return moveToAny(from, now, whole);
    }
    return AsyncResultCombinators.recover(
        split(
            new SplitPlanner(from, bytes, ranges), RebalanceTargets.setsForSplit(candidates, set)),
        Errno.ENOSPC,
        f -> whole.isEmpty() ? done(f) : moveToAny(from, now, whole));
  }

  private CompletionStage<Result<FileMigrationProgress>> split(
      SplitPlanner planner, List<Candidate> targets) {
    long seed = file.file().inode() ^ file.peers().nanos();
    return new PartSplitter(
            file, planner, ClusterViewSpanStores.rank(dirViewCache.view(), targets, seed))
        .start();
  }

  /** Uses the set's placement policy, because the volume may have another one by now. */
  private PlacementCandidates candidatesOfSet(int set) {
    ClusterView view = dirViewCache.view();
    ClusterPolicies policies = dirViewCache.policies();
    return new PlacementCandidates(
        view,
        policies,
        file.file().volume(),
        policies.placementOfSet(set),
        placement.weightsOfSet(view, policies, set));
  }

  private CompletionStage<Result<ReplicasStatus>> migrateTo(PlacementGoal goal) {
    return describe()
        .thenCompose(
            found ->
                switch (found) {
                  case Result.Failed<AttributesAndLayout> f -> done(f.as());
                  case Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
                      when d.xlocs().isEmpty() ->
                      failed(Errno.EINVAL, "only regular files have data to migrate");
                  case Result.Ok<AttributesAndLayout>(AttributesAndLayout d) ->
                      migrateTo(goal, d.xlocs().get(), d.attributes().sizeBytes());
                });
  }

  private PlacementCandidates candidates() {
    return PlacementCandidates.of(dirViewCache, placement, file.file().volume());
  }

  private static <T> CompletionStage<T> done(T result) {
    return CompletableFuture.completedFuture(result);
  }

  private static <T> CompletionStage<Result<T>> failed(Errno errno, String detail) {
    return done(Result.failed(errno, detail));
  }

  private CompletionStage<Result<ReplicasStatus>> migrateTo(
      PlacementGoal goal, ReplicaLocationList xlocs, long sizeBytes) {
    PlacementCandidates candidates = candidates();
    ClusterView view = candidates.view();
    List<OsdId> osds = xlocs.osds();
    if (osds.stream().anyMatch(o -> o.isSet() && view.set(o.set()).isEmpty())) {
      return failed(Errno.EAGAIN, "this MRC does not know the file's replica set yet");
    }
    List<OsdId> left = osds.stream().filter(o -> !goal.isReached(candidates, o)).toList();
    int placed = osds.size() - left.size();
    if (left.isEmpty()) {
      return done(Result.ok(new ReplicasStatus(osds.size(), placed, 0)));
    }
    int copies = goal.copies();
    if (!candidates.placement().isEmpty() && candidates.lacksSets(copies)) {
      return createSets(copies, xlocs.striping().width());
    }
    OsdId from = left.getFirst();
    return requestMove(from, Optional.empty())
        .thenCompose(
            status ->
                isStartedOrFailed(status) ? done(status) : start(goal, from, xlocs, sizeBytes))
        .thenCompose(
            status ->
                switch (status) {
                  case Result.Failed<FileMigrationProgress> f -> done(f.as());
                  case Result.Ok<FileMigrationProgress>(FileMigrationProgress m) when m.moved() ->
                      recordLocation(xlocs.version(), from, m)
                          .thenCompose(recorded -> next(goal, recorded))
                          .thenApply(next -> next.map(s -> s.withCopied(m.copiedBytes())));
                  case Result.Ok<FileMigrationProgress>(FileMigrationProgress m) ->
                      done(Result.ok(new ReplicasStatus(osds.size(), placed, m.copiedBytes())));
                });
  }

  private CompletionStage<Result<FileMigrationProgress>> start(
      PlacementGoal goal, OsdId from, ReplicaLocationList now, long sizeBytes) {
    if (goal.balancing().isPresent()) {
      return goal.balancing().get().apply(now);
    }
    return requiredBytes(from, now, goal.copies(), sizeBytes)
        .thenCompose(
            bytes -> {
              List<Candidate> targets = candidates().list(goal.copies());
              boolean fitsOnlyIfSplit =
                  targets.stream().noneMatch(c -> c.freeBytes() > bytes)
                      && targets.stream().mapToDouble(Candidate::freeBytes).sum() > bytes;
              return fitsOnlyIfSplit
                      && ClusterFeature.GROWING_LAYOUTS.isEnabled(dirViewCache.view())
                  ? split(new SplitPlanner(from, bytes, SpanPlanner.WIDTH), targets)
                  : begin(from, now, targets, bytes, Map.of());
            });
  }

  private CompletionStage<Result<FileMigrationProgress>> moveToAny(
      OsdId from, ReplicaLocationList now, List<Candidate> targets) {
    return targets.stream().allMatch(c -> PartNumbers.forMove(now, from, c.osd()).isEmpty())
        ? failed(Errno.ENOSPC, "no suitable OSD or replica set has room for the file")
        : begin(from, now, targets, 0, Map.of());
  }

  /** A client of an earlier release asks the DIR only for sets with the default policy. */
  private CompletionStage<Result<ReplicasStatus>> createSets(int copies, int width) {
    Result<ReplicasStatus> retry =
        Result.failed(
            Errno.EAGAIN, "the replica sets of the volume's placement policy are not ready");
    return sets.create(copies, width)
        .thenApply(
            created -> created instanceof Result.Failed<Done> f ? f.<ReplicasStatus>as() : retry)
        .exceptionally(e -> retry);
  }

  /** Whether a migration has started, or the last one failed, which the requester must learn. */
  private static boolean isStartedOrFailed(Result<FileMigrationProgress> status) {
    return !(status instanceof Result.Ok<FileMigrationProgress>(FileMigrationProgress m))
        || m.to().isPresent();
  }

  private CompletionStage<Result<ReplicasStatus>> next(
      PlacementGoal goal, Result<FileLocationUpdateAck> recorded) {
    return recorded instanceof Result.Failed<FileLocationUpdateAck> f
        ? done(f.as())
        : migrateTo(goal);
  }

  /** Returns an upper bound of the space needed, or the exact amount if no OSD has that much. */
  private CompletionStage<Long> requiredBytes(
      OsdId from, ReplicaLocationList now, int copies, long sizeBytes) {
    long upperBound = now.bytesOn(from, 0, sizeBytes) + now.striping().objectSizeBytes();
    if (candidates().list(copies).stream().anyMatch(c -> c.freeBytes() > upperBound)) {
      return done(upperBound);
    }
    CompletionStage<Result<ReplicaObjectSummary>> described =
        file.peers().askReplica(from, file.file(), ReplicaCommand.Describe::new, file.timeout());
    return described
        .thenApply(
            r ->
                r instanceof Result.Ok<ReplicaObjectSummary>(var d)
                    ? d.allocatedBytes()
                    : upperBound)
        .exceptionally(e -> upperBound);
  }

  /**
   * Starts a migration to an OSD that has neither data of the file nor a redirect from an earlier
   * migration.
   *
   * @param requiredBytes the free space that the target needs
   * @param refused candidates that were found unsuitable or did not reply
   */
  private CompletionStage<Result<FileMigrationProgress>> begin(
      OsdId from,
      ReplicaLocationList now,
      List<Candidate> targets,
      long requiredBytes,
      Map<OsdId, Result<FileMigrationProgress>> refused) {
    List<Candidate> all =
        targets.stream().filter(c -> PartNumbers.forMove(now, from, c.osd()).isPresent()).toList();
    if (all.isEmpty()) {
      return failed(Errno.EAGAIN, "no other OSD is available for the file");
    }
    List<Candidate> others =
        all.stream()
            .filter(c -> c.freeBytes() > requiredBytes && !refused.containsKey(c.osd()))
            .toList();
    if (others.isEmpty() && refused.isEmpty()) {
      return failed(
          Errno.ENOSPC, "no other OSD has %d MiB free for the file".formatted(requiredBytes >> 20));
    }
    if (others.isEmpty() && !refused.isEmpty()) {
      return refused.values().stream()
          .filter(r -> r instanceof Result.Failed<FileMigrationProgress>)
          .findFirst()
          .map(FileMigrationDriver::done)
          .orElseGet(
              () ->
                  failed(
                      Errno.EBUSY,
                      "clients still have the file open on every OSD that it could migrate"
                          + " to"));
    }
    StripingPolicy unstriped = new StripingPolicy(now.striping().objectSizeBytes(), 1);
    return switch (RendezvousPlacement.place(
        unstriped,
        others,
        file.file().inode() ^ (from.part() == 0 ? 0 : Long.reverse(now.osds().indexOf(from))))) {
      case Result.Failed<ReplicaLocationList> f -> done(f.as());
      case Result.Ok<ReplicaLocationList>(ReplicaLocationList x) -> {
        OsdId to = x.first().osds().getFirst();
        OsdId part = PartNumbers.forMove(now, from, to).orElseThrow();
        yield requestMove(part, Optional.empty())
            .thenCompose(
                status -> {
                  if (status instanceof Result.Ok<FileMigrationProgress>(FileMigrationProgress m)
                      && m.to().isEmpty()) {
                    return requestMove(from, Optional.of(part));
                  }
                  Map<OsdId, Result<FileMigrationProgress>> more = new HashMap<>(refused);
                  more.put(to, status);
                  return begin(from, now, targets, requiredBytes, more);
                });
      }
    };
  }
}
