package io.troupe.mrc.file;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.recover;
import static io.troupe.actors.ask.AsyncResultCombinators.then;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.LayoutGrowthLimits;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.placement.PartNumbers;
import io.troupe.mrc.placement.SpanPlanner;
import io.troupe.mrc.placement.SplitPlanner;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Starts the migration of one part to several stores.
 *
 * @param stores in the order of preference
 */
record PartSplitter(
    TruncateCoordinator file, SplitPlanner planner, List<SpanPlanner.Store> stores) {
  /** Fails with ENOSPC if the part cannot be split now. */
  CompletionStage<Result<FileMigrationProgress>> start() {
    return then(
        file.<LayoutGrowthLimits>askVolume(
            // As for a release, so that the limits leave out what is only placed ahead.
            r -> new VolumeCommand.GetGrowthLimits(file.file().inode(), true, r)),
        limits ->
            limits.maySpread()
                ? probe(limits.file().xlocs().orElseThrow())
                    .thenCompose(ready -> start(limits, ready))
                : failed(
                    Errno.ENOSPC,
                    "the file cannot be split while a client before release 0.4 is connected"));
  }

  private CompletionStage<Result<FileMigrationProgress>> start(
      LayoutGrowthLimits limits, List<SpanPlanner.Store> ready) {
    ReplicaLocationList layout = limits.file().xlocs().orElseThrow();
    long size = limits.file().attributes().sizeBytes();
    // After a truncate, snapshots may have most of the data beyond the size.
    long end =
        layout.bytesOn(planner.from(), 0, size) > planner.bytes() / 2 ? size : limits.fixedBytes();
    List<PartSplit> ranges = planner.plan(layout, end, ready);
    if (ranges.isEmpty()) {
      return failed(Errno.ENOSPC, "too few OSDs or replica sets have room for a part of the file");
    }
    return then(
        excludeOlderClients(limits, layout),
        _ ->
            FileMigrationDriver.requestMove(
                file,
                planner.from(),
                Optional.of(ranges.getFirst().part()),
                ranges.subList(1, ranges.size())));
  }

  /** Returns the stores that reply, and where the new part's id is not in use. */
  private CompletionStage<List<SpanPlanner.Store>> probe(ReplicaLocationList layout) {
    CompletionStage<Stream<SpanPlanner.Store>> all = completedFuture(Stream.empty());
    for (SpanPlanner.Store store : stores.stream().limit(4 * SplitPlanner.MAX_RANGES).toList()) {
      Optional<OsdId> part = PartNumbers.forSplit(layout, planner.from(), store.id());
      if (part.isPresent()) {
        all =
            all.thenCombine(
                isIdle(file, part.get()),
                (found, isIdle) -> isIdle ? Stream.concat(found, Stream.of(store)) : found);
      }
    }
    return all.thenApply(Stream::toList);
  }

  /** Whether a part is known to be neither the source nor the target of a migration. */
  static CompletionStage<Boolean> isIdle(TruncateCoordinator file, OsdId part) {
    return file.peers()
        .<Result<FileMigrationProgress>>askReplica(
            part,
            file.file(),
            r -> new ReplicaCommand.Move(Optional.empty(), r, List.of()),
            LayoutGrower.PROBE_TIMEOUT)
        .handle(
            (reply, _) ->
                reply instanceof Result.Ok<FileMigrationProgress>(var m) && m.to().isEmpty());
  }

  /**
   * Adds a second span, because the source switches without asking the MRC, and no older client may
   * open the file until then. A deleted file cannot be opened anyway.
   */
  private CompletionStage<Result<ReplicaLocationList>> excludeOlderClients(
      LayoutGrowthLimits limits, ReplicaLocationList layout) {
    if (layout.isSpread()) {
      return ok(layout);
    }
    long placed = Math.max(limits.fixedBytes(), layout.placedBytes());
    long end = Math.ceilDiv(placed, layout.striping().objectSizeBytes());
    List<ReplicaLocationList.Span> spans = new ArrayList<>(layout.endingAt(end));
    spans.add(new ReplicaLocationList.Span(end + 1, spans.getLast().columns()));
    ReplicaLocationList spread =
        ReplicaLocationList.ofSpans(layout.version() + 1, layout.striping(), layout.osds(), spans);
    return recover(
        file.peers()
            .persist(
                new FileStateChange.Grown(
                    spread, limits.file().attributes().truncateEpoch(), false)),
        Errno.ENOENT,
        _ -> ok(layout));
  }
}
