package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Has File entities extend their layouts ahead of this client's writes. Confined to the gateway
 * actor.
 */
public final class LayoutGrowthClient {
  private static final long PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  /** A new span costs a few fsyncs, which a smaller file would not win back. */
  private static final long MIN_STRIPED_BYTES = 4 << 20;

  /** For this long after one file has saturated its replica set, the next files expect the same. */
  private static final long SATURATED_NANOS = Duration.ofSeconds(10).toNanos();

  /** The requests of one open file. */
  static final class State {
    private Optional<CompletionStage<Result<Done>>> inFlight = Optional.empty();

    /** The next span is requested when less than this is left. */
    private long leadBytes = Long.MAX_VALUE;

    private final SaturatedWriterDetector writer = new SaturatedWriterDetector();
    private boolean hasTriedStriping;

    /** No request that is merely a precaution is sent until then. */
    private OptionalLong pausedUntilNanos = OptionalLong.empty();
  }

  private final FileAllocationQueries space;
  private final Timer timer;
  private final Supplier<CompletionStage<Result<Long>>> volumeFreeBytes;
  private long saturatedUntilNanos;

  public LayoutGrowthClient(
      FileAllocationQueries space,
      Timer timer,
      Supplier<CompletionStage<Result<Long>>> volumeFreeBytes) {
    this.space = space;
    this.timer = timer;
    this.volumeFreeBytes = volumeFreeBytes;
    this.saturatedUntilNanos = timer.nanos();
  }

  public FileAllocationQueries space() {
    return space;
  }

  /**
   * Returns whether the layout covers a write. If the write extends the file, the next span is
   * requested in time, and at once if an OSD of the write is running out of space.
   */
  boolean admits(OpenInode open, long offset, long end) {
    FileWriteState file = open.content();
    ReplicaLocationList layout = file.target().xlocs();
    if (!space.isPlaced(open, end)) {
      return false;
    }
    State state = open.growth();

    if (!startsObject(open, end)
        || state.inFlight.isPresent()
        || (state.pausedUntilNanos.isPresent()
            && timer.nanos() - state.pausedUntilNanos.getAsLong() < 0)) {
      return true;
    }
    long placed = file.layout().writableBytes();
    if (meetsFillingOsd(file, offset, end)) {
      var unused = request(open, end, true);
    } else if (timer.nanos() - saturatedUntilNanos < 0
        && offset >= MIN_STRIPED_BYTES
        && mayStripeEarly(open)
        && space.fansOut(layout.osdOf(0))) {
      state.hasTriedStriping = true;
      var unused = request(open, placed, true);
    } else if (placed - end < Math.min(state.leadBytes, placed / 4)
        && placed < Attributes.MAX_SIZE_BYTES) {
      var unused = request(open, placed + 1, false);
    }
    // A reply that came at once has outdated the caller's layout.
    return space.isPlaced(open, end) && file.target().xlocs().version() == layout.version();
  }

  private static boolean mayStripeEarly(OpenInode open) {
    ReplicaLocationList layout = open.content().target().xlocs();
    return !open.growth().hasTriedStriping
        && layout.spans().isEmpty()
        && layout.osds().size() == 1
        && layout.osdOf(0).isSet();
  }

  /**
   * Runs a write. If a sequential writer keeps waiting for one replica set, {@link #admits} ends
   * the first span early, so that several masters share the sending of the copies.
   */
  public <T> CompletionStage<Result<T>> timed(
      OpenInode open, long bytes, Supplier<CompletionStage<Result<T>>> write) {
    if (!mayStripeEarly(open)) {
      return write.get();
    }
    long startNanos = timer.nanos();
    long sizeBefore = open.content().sizeBytes();
    return write
        .get()
        .whenComplete(
            (result, _) -> {
              if (result instanceof Result.Ok<T> && open.content().sizeBytes() > sizeBefore) {
                open.growth().writer.written(bytes, startNanos, timer.nanos());
                if (open.growth().writer.isSaturated()
                    && space.fansOut(open.content().target().xlocs().osdOf(0))) {
                  saturatedUntilNanos = timer.nanos() + SATURATED_NANOS;
                }
              }
            });
  }

  /**
   * Whether an object that a write starts is on an OSD without room for its share of the layout.
   */
  private boolean meetsFillingOsd(FileWriteState file, long offset, long end) {
    ReplicaLocationList layout = file.target().xlocs();
    StripingPolicy striping = layout.striping();
    long first =
        Math.max(
            striping.objectOf(offset),
            Math.ceilDiv(file.writtenBytes(), striping.objectSizeBytes()));
    for (long object = first; object <= striping.objectOf(end - 1); object++) {
      OsdId osd = layout.osdOf(object);
      // The view may lack this file's latest writes, so its size is the margin.
      if (!space.hasFreeSpace(osd, 2 * end)
          && !space.hasFreeSpace(osd, layout.bytesOn(osd, offset, file.layout().writableBytes()))) {
        return true;
      }
    }
    return false;
  }

  /** Whether a write reaches an object beyond the end of a file whose layout may change. */
  boolean startsObject(OpenInode open, long end) {
    ReplicaLocationList layout = open.content().target().xlocs();
    long written = open.content().writtenBytes();
    return (written >= layout.permanentBytes() || !layout.spans().isEmpty())
        && layout.striping().objectOf(end - 1) > layout.striping().objectOf(written - 1)
        && space.layoutsGrow();
  }

  /** Completes once this client may write up to the offset. */
  CompletionStage<Result<Done>> extend(OpenInode open, long end) {
    return space.isPlaced(open, end)
        ? done()
        : then(
            open.growth().inFlight.orElseGet(() -> request(open, end, false)),
            _ -> extend(open, end));
  }

  /**
   * Makes writes ask the File for a newer layout if one has met a fence. Fetching the layout is not
   * enough, because the File may have failed before it stored the version that the fence demands.
   */
  static void writeRefused(OpenInode open, int layoutVersion, Result.Failed<?> failure) {
    if (LayoutFence.isRejection(failure)) {
      open.content().layout().fenced(layoutVersion, 0);
    }
  }

  /** For fallocate: ENOSPC unless the range fits on the file's OSDs, or on those it can get. */
  public CompletionStage<Result<Done>> requireSpace(OpenInode open, long offset, long end) {
    long bytes = end - Math.max(offset, open.content().sizeBytes());
    if (space.hasFreeSpace(open, bytes)) {
      return done();
    }
    CompletionStage<Result<Done>> full =
        failed(Errno.ENOSPC, "the OSDs of file " + open.file() + " have too little free space");
    return end <= open.content().target().xlocs().permanentBytes() || !space.layoutsGrow()
        ? full
        : then(
            volumeFreeBytes.get(),
            free ->
                free < bytes
                    ? full
                    : then(
                        leaveFullOsd(open, end),
                        _ -> space.hasFreeSpace(open, bytes) ? done() : full));
  }

  /** Asks to end the layout after the last written object, and to continue on other OSDs. */
  CompletionStage<Result<Done>> leaveFullOsd(OpenInode open, long end) {
    return open.growth()
        .inFlight
        .map(other -> other.thenCompose(_ -> leaveFullOsd(open, end)))
        .orElseGet(() -> request(open, end, true));
  }

  private CompletionStage<Result<Done>> request(OpenInode open, long wanted, boolean releases) {
    FileWriteState file = open.content();
    State state = open.growth();
    int version = file.target().xlocs().version();
    long written = file.writtenBytes();
    if (releases) {
      file.layout().fenced(version, written);
    }
    long placed = Math.max(written, file.layout().writableBytes());
    CompletableFuture<Result<Done>> ended = new CompletableFuture<>();
    state.inFlight = Optional.of(ended);
    FileFlusher.<ReplicaLocationList>call(
        () ->
            space
                .mrc()
                .ask(open.file(), r -> new FileCommand.Grow(version, written, wanted, releases, r)),
        reply -> {
          Result<Done> result = reply.map(_ -> Done.DONE);
          if (reply instanceof Result.Ok<ReplicaLocationList>(ReplicaLocationList layout)) {
            file.applyLayout(layout);
            state.leadBytes = (layout.placedBytes() - placed) / 2;
            if (layout.version() <= version) {
              result =
                  Result.failed(
                      Errno.EIO,
                      "a metadata rollback lost the layout of file " + open.file() + "; reopen it");
            }
          }
          if (releases || result instanceof Result.Failed<Done>) {
            state.pausedUntilNanos = OptionalLong.of(timer.nanos() + PAUSE_NANOS);
          }

          state.inFlight = Optional.empty();
          ended.complete(result);
        });
    return ended;
  }
}
