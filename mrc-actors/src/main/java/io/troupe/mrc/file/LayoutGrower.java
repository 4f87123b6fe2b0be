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
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.LayoutGrowthLimits;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.placement.SpanPlanner;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The steps that extend a file's layout. The Volume names the limits; the stores report their free
 * space, because a fast writer outruns the cluster view; the {@link SpanPlanner} plans; new parts
 * learn the truncate epoch; and the File persists the layout if the limits still hold.
 */
record LayoutGrower(TruncateCoordinator file, Stores stores) {
  /** A slower store gets no part of the span. */
  private static final Duration PROBE_TIMEOUT = Duration.ofMillis(1_500);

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
    Request request = new Request(c.writtenBytes(), c.wantedBytes(), c.releasedBy(), redundancy);
    return growIf(request, limits -> layoutOf(limits).version() == c.layoutVersion());
  }

  /**
   * Places the range that a truncate is about to add. After a failure, the last span gets it all.
   */
  CompletionStage<?> beforeTruncate(FileCommand.Truncate c, FileState state) {
    long placed =
        state
            .layout()
            .map(ReplicaLocationList::placedBytes)
            .orElse(ReplicaLocationList.FIRST_SPAN_BYTES);
    long written = Math.max(0, c.writtenBytes());
    return !c.knowsSpans()
            || c.sizeBytes() <= Math.max(placed, written)
            || c.sizeBytes() > Attributes.MAX_SIZE_BYTES
        ? done()
        : growIf(
            new Request(written, c.sizeBytes(), Optional.empty(), state.migration()),
            limits -> limits.maySpread() && limits.fixedBytes() < c.sizeBytes());
  }

  private record Request(
      long writtenBytes,
      long wantedBytes,
      Optional<ActorRef<SessionEvent>> releasedBy,
      OptionalInt redundancy) {}

  private static ReplicaLocationList layoutOf(LayoutGrowthLimits limits) {
    return limits.file().xlocs().orElseThrow();
  }

  private CompletionStage<Result<ReplicaLocationList>> growIf(
      Request request, Predicate<LayoutGrowthLimits> isNeeded) {
    return then(
        file.<LayoutGrowthLimits>askVolume(
            r -> new VolumeCommand.GetGrowthLimits(file.file().inode(), request.releasedBy(), r)),
        limits ->
            !isNeeded.test(limits)
                ? ok(layoutOf(limits))
                // A part that lags behind would accept writes to a range that moves elsewhere.
                : then(
                    file.finishIfPending(Result.ok(limits.file())),
                    _ -> probe(request, limits).thenCompose(s -> extend(request, limits, s))));
  }

  private CompletionStage<List<SpanPlanner.Store>> probe(
      Request request, LayoutGrowthLimits limits) {
    CompletionStage<Stream<SpanPlanner.Store>> all = completedFuture(Stream.empty());
    if (limits.maySpread()) {
      ReplicaLocationList layout = layoutOf(limits);
      int others = 0;
      for (SpanPlanner.Store store : stores.list(layout, request.redundancy())) {
        if (layout.usesStore(store.id()) || others++ < 4 * SpanPlanner.WIDTH) {
          all = all.thenCombine(probe(store), Stream::concat);
        }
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
                    ? Stream.of(new SpanPlanner.Store(s.id(), s.disks(), free, s.weight()))
                    : Stream.empty());
  }

  private CompletionStage<Result<ReplicaLocationList>> extend(
      Request request, LayoutGrowthLimits limits, List<SpanPlanner.Store> probed) {
    ReplicaLocationList before = layoutOf(limits);
    Attributes a = limits.file().attributes();
    long written = Math.max(request.writtenBytes(), a.sizeBytes());
    long fixed = Math.max(written, limits.fixedBytes());
    // A refused release needs only a new version, which ends its client's doubt.
    ReplicaLocationList after =
        request.wantedBytes() <= before.placedBytes() && fixed >= before.placedBytes()
            ? ReplicaLocationList.ofSpans(
                before.version() + 1, before.striping(), before.osds(), before.allSpans())
            : new SpanPlanner(before, probed).plan(written, fixed, request.wantedBytes());
    return then(
        allOf(
            after.osds().stream()
                .filter(part -> a.truncateEpoch() > 0 && !before.has(part))
                .map(part -> tellEpoch(part, a.truncateEpoch(), after))
                .toList()),
        _ ->
            file.peers()
                .persist(
                    new FileStateChange.Grown(after, a.truncateEpoch(), request.releasedBy())));
  }

  /** Discards nothing if the part exists after all, because it then has this epoch. */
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
