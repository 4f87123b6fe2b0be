package io.troupe.mrc.file;

import static io.troupe.actors.ask.AsyncResultCombinators.allOf;
import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.volume.LayoutGrowthLimits;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.placement.PartNumbers;
import io.troupe.mrc.placement.SpanPlanner;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The steps that extend a file's layout. The Volume names the limits; the stores report their free
 * space, because a fast writer outruns the cluster view; the {@link SpanPlanner} plans; the parts
 * that lose objects get a {@link LayoutFence}; new parts learn the truncate epoch; and the File
 * persists the layout if the limits still hold.
 */
record LayoutGrower(TruncateCoordinator file, Stores stores) {
  /** A slower store gets no part of the span. */
  static final Duration PROBE_TIMEOUT = Duration.ofMillis(1_500);

  /** Lists where a span could go. */
  interface Stores {
    /**
     * Returns the stores in the order of preference.
     *
     * @param redundancy the goal of a running migration; otherwise the file keeps its redundancy
     */
    List<SpanPlanner.Store> list(ReplicaLocationList layout, OptionalInt redundancy);
  }

  /** See {@link FileCommand.Grow}. */
  CompletionStage<Result<ReplicaLocationList>> grow(FileCommand.Grow c, OptionalInt redundancy) {
    if (c.writtenBytes() < 0
        || Math.max(c.writtenBytes(), c.wantedBytes()) > Attributes.MAX_SIZE_BYTES) {
      return failed(Errno.EFBIG);
    }
    Request request = new Request(c.writtenBytes(), c.wantedBytes(), c.releases(), redundancy);
    return growIf(request, limits -> layoutOf(limits).version() == c.layoutVersion());
  }

  /**
   * Places the range that a truncate is about to add. After a failure, the last span gets it all.
   */
  CompletionStage<?> beforeTruncate(FileCommand.Truncate c, FileState state) {
    // A truncate may have shortened a spread layout since the state was recovered.
    long placed =
        state
            .layout()
            .map(layout -> layout.isSpread() ? 0 : layout.placedBytes())
            .orElse(ReplicaLocationList.FIRST_SPAN_BYTES);
    long written = Math.max(0, c.writtenBytes());
    return !c.knowsSpans()
            || c.sizeBytes() <= Math.max(placed, written)
            || c.sizeBytes() > Attributes.MAX_SIZE_BYTES
        ? done()
        : growIf(
            new Request(written, c.sizeBytes(), false, state.migration()),
            limits -> limits.maySpread() && limits.fixedBytes() < c.sizeBytes());
  }

  private record Request(
      long writtenBytes, long wantedBytes, boolean releases, OptionalInt redundancy) {}

  private static ReplicaLocationList layoutOf(LayoutGrowthLimits limits) {
    return limits.file().xlocs().orElseThrow();
  }

  private CompletionStage<Result<ReplicaLocationList>> growIf(
      Request request, Predicate<LayoutGrowthLimits> isNeeded) {
    return then(
        file.<LayoutGrowthLimits>askVolume(
            r -> new VolumeCommand.GetGrowthLimits(file.file().inode(), request.releases(), r)),
        limits ->
            !isNeeded.test(limits)
                ? ok(layoutOf(limits))
                // A part that lags behind would accept writes to a range that moves elsewhere.
                : then(
                    file.finishIfPending(Result.ok(limits.file())),
                    _ ->
                        probe(request, limits)
                            .thenCompose(probed -> planAndFence(request, limits, probed))
                            .thenCompose(after -> store(request, limits, after))));
  }

  private CompletionStage<List<SpanPlanner.Store>> probe(
      Request request, LayoutGrowthLimits limits) {
    CompletionStage<Stream<SpanPlanner.Store>> all = completedFuture(Stream.empty());
    if (limits.maySpread()) {
      ReplicaLocationList layout = layoutOf(limits);
      for (SpanPlanner.Store store :
          new SpanPlanner(layout, stores.list(layout, request.redundancy())).shortlist()) {
        all =
            all.thenCombine(
                probe(store)
                    .thenCombine(canJoin(layout, store.id()), (s, can) -> s.filter(_ -> can)),
                Stream::concat);
      }
    }
    return all.thenApply(Stream::toList);
  }

  private CompletionStage<Stream<SpanPlanner.Store>> probe(SpanPlanner.Store s) {
    FileId root = new FileId(file.file().volume(), FileId.ROOT_INODE);
    return file.peers()
        .<Result<Long>>askReplica(s.id(), root, ReplicaCommand.GetFreeSpace::new, PROBE_TIMEOUT)
        .handle(
            (reply, _) ->
                reply instanceof Result.Ok<Long>(Long free)
                    ? Stream.of(s.withFreeBytes(free))
                    : Stream.empty());
  }

  /** A part that has left a store leaves a redirect, and then a tombstone, under its id. */
  private CompletionStage<Boolean> canJoin(ReplicaLocationList layout, OsdId store) {
    if (layout.usesStore(store) || !PartNumbers.hasWrapped(layout)) {
      return completedFuture(true);
    }
    OsdId part = PartNumbers.forGrowth(layout, store);
    return PartSplitter.isIdle(file, part)
        .thenCompose(
            isIdle ->
                !isIdle
                    ? completedFuture(false)
                    : file.peers()
                        .<Result<ReplicaExtents>>askReplica(
                            part,
                            file.file(),
                            r -> new ReplicaCommand.FindExtents(0, r, false, true),
                            PROBE_TIMEOUT)
                        .handle((reply, _) -> reply instanceof Result.Ok<ReplicaExtents>));
  }

  private CompletionStage<ReplicaLocationList> planAndFence(
      Request request, LayoutGrowthLimits limits, List<SpanPlanner.Store> probed) {
    ReplicaLocationList before = layoutOf(limits);
    long written = Math.max(request.writtenBytes(), limits.file().attributes().sizeBytes());
    long fixed = Math.max(written, limits.fixedBytes());
    long wanted = request.wantedBytes();
    ReplicaLocationList after = plan(before, probed, written, fixed, wanted);
    // Only a client before release 0.4 writes beyond the end of a layout, until growth has added
    // a part. A split spreads a layout too, but sets no fence.
    boolean mayBeOverrun = before.osds().stream().noneMatch(PartNumbers::isFromGrowth);
    if (!after.isSpread() || (!mayBeOverrun && fixed >= before.placedBytes())) {
      return completedFuture(after);
    }
    return fence(before, fixed, limits.mayBeShared())
        .handle(
            (fenced, failure) ->
                failure == null
                    ? plan(before, probed, written, fenced, wanted)
                    : plan(
                        before, List.of(), written, Math.max(fixed, before.placedBytes()), wanted));
  }

  /** Always returns a new version, because clients need one to pass the fences. */
  private static ReplicaLocationList plan(
      ReplicaLocationList before,
      List<SpanPlanner.Store> stores,
      long written,
      long fixed,
      long wanted) {
    return wanted <= before.placedBytes() && fixed >= before.placedBytes()
        ? ReplicaLocationList.ofSpans(
            before.version() + 1, before.striping(), before.osds(), before.allSpans())
        : new SpanPlanner(before, stores).plan(written, fixed, wanted);
  }

  /**
   * Returns an offset beyond which no part has data or accepts writes with this layout. Completes
   * exceptionally unless all parts confirm that.
   */
  private CompletionStage<Long> fence(
      ReplicaLocationList layout, long fromBytes, boolean mayBeShared) {
    int objectBytes = layout.striping().objectSizeBytes();
    LayoutFence fence = new LayoutFence(layout.version() + 1, Math.ceilDiv(fromBytes, objectBytes));
    CompletionStage<Long> first = completedFuture(fence.fromObject());
    for (OsdId part : layout.osdsFrom(fence.fromObject())) {
      CompletionStage<Result<Long>> reply =
          file.peers()
              .askReplica(
                  part,
                  file.file(),
                  r -> new ReplicaCommand.Fence(fence, mayBeShared, r),
                  file.timeout());
      first = first.thenCombine(reply.thenApply(Result::orThrow), Math::max);
    }
    return first.thenApply(object -> Math.multiplyExact(object, objectBytes));
  }

  private CompletionStage<Result<ReplicaLocationList>> store(
      Request request, LayoutGrowthLimits limits, ReplicaLocationList after) {
    List<OsdId> haveEpoch = layoutOf(limits).osdsInUse();
    Attributes a = limits.file().attributes();
    return then(
        allOf(
            after.osdsInUse().stream()
                .filter(part -> a.truncateEpoch() > 0 && !haveEpoch.contains(part))
                .map(part -> tellEpoch(part, a.truncateEpoch(), after))
                .toList()),
        _ ->
            file.peers()
                .persist(new FileStateChange.Grown(after, a.truncateEpoch(), request.releases())));
  }

  /** Discards what a part has kept from earlier epochs, and nothing if it has this one. */
  private CompletionStage<Result<Done>> tellEpoch(OsdId part, int epoch, ReplicaLocationList in) {
    return file.peers()
        .<Result<Done>>askReplica(
            part,
            file.file(),
            r -> new ReplicaCommand.Truncate(epoch, 0, in.first(), r, 0, 0),
            PROBE_TIMEOUT)
        .handle(
            (reply, _) ->
                reply instanceof Result.Ok<Done>
                    ? reply
                    : Result.failed(
                        Errno.EAGAIN, "OSD " + part.store() + " cannot take a part of the file"));
  }
}
