package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.both;
import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.FirstUnwrittenByte;
import io.troupe.gateway.io.ObjectRange;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.lang.foreign.MemorySegment;
import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and writes open files. */
public record OpenFileIo(
    MetadataRpcClient mrc,
    StripedIo io,
    RetryExecutor retry,
    Clock clock,
    UncommittedWriteReplayer writeReplayer,
    QuotaVoucherClient quotaVoucherClient,
    ReplayGracePeriod replayGrace,
    PendingTruncateCheck truncateCheck,
    LayoutGrowthClient growth) {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFileIo.class);

  /** After this time, an append or a read of existing data proceeds without the MRC's reply. */
  private static final Duration SIZE_REFRESH_TIMEOUT = Duration.ofSeconds(1);

  /** Records that the MRC has just described the file. */
  public void opened(OpenInode open) {
    open.sizeRefresh().markRefreshed(now());
    open.osdTruncateCheck().markRefreshed(now());
  }

  private long now() {
    return retry.timer().nanos();
  }

  /**
   * Fetches the attributes of an open file. This counts as a size check, unless they may be stale.
   */
  public CompletionStage<Result<Attributes>> attributes(
      OpenInode open, Supplier<CompletionStage<Result<Attributes>>> ask) {
    long asked = now();
    return ask.get()
        .thenApply(
            result -> {
              if (result instanceof Result.Ok<Attributes> && !mrc.isRelaxed()) {
                open.sizeRefresh().markRefreshed(asked);
              }
              return result;
            });
  }

  /**
   * Ensures that the known file size is at most a second old. If no MRC replies, existing data can
   * still be read, but only an MRC can confirm end-of-file.
   *
   * @param offset the offset that the caller is about to access
   */
  public CompletionStage<Result<Done>> revalidateSize(OpenInode open, long offset) {
    if (!open.sizeRefresh().isStale(now())) {
      return done();
    }
    return offset < open.content().sizeBytes() || mrc.isRelaxed()
        ? refreshSizeBestEffort(open)
        : startSizeRefresh(open).reply();
  }

  private MetadataRefreshThrottle.Request startSizeRefresh(OpenInode open) {
    return open.sizeRefresh().refresh(now(), () -> refreshFromMrc(open, 0));
  }

  /** Refreshes the size, and continues with the known size if the MRC does not reply in time. */
  private CompletionStage<Result<Done>> refreshSizeBestEffort(OpenInode open) {
    return refreshSizeBriefly(open).handle((reply, failure) -> Result.ok(Done.DONE));
  }

  /** Refreshes the size. Returns EAGAIN if the MRC does not reply in time. */
  private CompletionStage<Result<Done>> refreshSizeBriefly(OpenInode open) {
    MetadataRefreshThrottle.Request request = startSizeRefresh(open);
    CompletableFuture<Result<Done>> done = request.reply().copy();
    Runnable resume = () -> done.complete(Result.failed(Errno.EAGAIN));
    // The MRC may first have to recall the file from its writer.
    Duration timeout = mrc.longestDistance().extend(SIZE_REFRESH_TIMEOUT, 2);
    long remaining = request.askedNanos() + timeout.toNanos() - now();
    if (remaining <= 0) {
      resume.run();
    } else if (!done.isDone()) {
      retry.timer().after(Duration.ofNanos(remaining), resume);
    }
    return done;
  }

  /** Reads from the file. The read is short only at end-of-file, as of at most a second ago. */
  public CompletionStage<Result<Integer>> read(
      OpenInode open, long offset, MemorySegment destination) {
    if (open.content().sizeBytes() - offset >= destination.byteSize()) {
      return readWithinKnownSize(open, offset, destination);
    }
    return then(
        revalidateSize(open, offset), refreshed -> readWithinKnownSize(open, offset, destination));
  }

  private CompletionStage<Result<Integer>> readWithinKnownSize(
      OpenInode open, long offset, MemorySegment destination) {
    FileWriteState writeState = open.content();
    long remaining = writeState.sizeBytes() - offset;
    if (remaining <= 0 || destination.byteSize() == 0) {
      return ok(0);
    }
    MemorySegment wanted =
        remaining < destination.byteSize() ? destination.asSlice(0, remaining) : destination;
    long end = offset + wanted.byteSize();
    if (end > writeState.readLimitBytes()) {
      return then(
          refreshFromMrc(open, end), done -> readWithinKnownSize(open, offset, destination));
    }
    if (!growth.space().isLocated(open, end)) {
      return growth.space().withLayout(open, () -> readWithinKnownSize(open, offset, destination));
    }
    FileWriteState.Target t = writeState.target();
    // The length is that of this epoch, even if the client learns of a truncate during the read.
    int epochOfSize = writeState.truncateEpoch();
    UncommittedWriteReplayer.ReadObserver replies = writeReplayer.readObserver(open);
    var read =
        io.transfer(
            ObjectRequest.Kind.READ, open.file(), t.xlocs(), t.epoch(), offset, wanted, replies);
    return read.thenCompose(
        result -> {
          if (replies.truncateEpoch() > epochOfSize) {
            return readAfterTruncate(open, offset, destination, replies.truncateEpoch(), result);
          }
          if (mayHaveMigrated(result)) {
            return retryIfMigrated(
                open, t, result, () -> readWithinKnownSize(open, offset, destination));
          }
          return replies.isCurrent()
              ? unlessLost(open, offset, destination, replies.unwritten(), t, result)
              : readAfterReplay(open, offset, destination, replies, t, result);
        });
  }

  /** Returns the result of a read, unless some of its zeros stand for data that was written. */
  private CompletionStage<Result<Integer>> unlessLost(
      OpenInode open,
      long offset,
      MemorySegment destination,
      FirstUnwrittenByte unwritten,
      FileWriteState.Target asked,
      Result<Integer> result) {
    if (!(result instanceof Result.Ok<Integer>) || !open.content().mayBeLost(unwritten.offset())) {
      return CompletableFuture.completedFuture(result);
    }
    return then(
        wasWritten(open, unwritten.offset()),
        isLost -> {
          if (open.content().target().epoch() != asked.epoch()) {
            return readWithinKnownSize(open, offset, destination);
          }
          if (!isLost) {
            return CompletableFuture.completedFuture(result);
          }
          Optional<CompletionStage<Result<Integer>>> repeated =
              replayGrace.retry(() -> readWithinKnownSize(open, offset, destination));
          if (repeated.isPresent()) {
            return repeated.get();
          }
          LOG.warn("file={} offset={} event=written-data-missing", open.file(), unwritten.offset());
          return CompletableFuture.completedFuture(unwritten.asLoss(open.file()));
        });
  }

  /** Tells whether a byte that its OSD lacks was written, and is therefore no hole. */
  public CompletionStage<Result<Boolean>> wasWritten(OpenInode open, long offset) {
    return open.content().mayBeLost(offset)
        ? map(describe(open, 0), d -> offset < d.gaplessBytes())
        : ok(false);
  }

  /** Handles a read from an OSD that lacked some of this client's writes. */
  private CompletionStage<Result<Integer>> readAfterReplay(
      OpenInode open,
      long offset,
      MemorySegment destination,
      UncommittedWriteReplayer.ReadObserver replies,
      FileWriteState.Target asked,
      Result<Integer> before) {
    return then(
        replies.replayMissing(),
        isNewer ->
            isNewer
                ? readWithinKnownSize(open, offset, destination)
                : unlessLost(open, offset, destination, replies.unwritten(), asked, before));
  }

  /** Handles a read that revealed a truncate: zeros that were read may lie beyond the new end. */
  private CompletionStage<Result<Integer>> readAfterTruncate(
      OpenInode open, long offset, MemorySegment destination, int epoch, Result<Integer> before) {
    return then(
        refreshFromMrc(open, offset + destination.byteSize()),
        done ->
            epoch <= open.content().truncateEpoch()
                ? readWithinKnownSize(open, offset, destination)
                // An MRC that has lost its disk knows less than the OSDs.
                : CompletableFuture.completedFuture(before));
  }

  /**
   * An OSD from which the file was migrated replies EAGAIN, and later treats the file as deleted.
   */
  private static boolean mayHaveMigrated(@Nullable Result<?> result) {
    return result instanceof Result.Failed<?> f
        && (f.errno() == Errno.EAGAIN || f.errno() == Errno.ESTALE);
  }

  /** Retries the operation if the file was migrated since this client fetched its location. */
  private CompletionStage<Result<Integer>> retryIfMigrated(
      OpenInode open,
      FileWriteState.Target asked,
      Result<Integer> failure,
      Supplier<CompletionStage<Result<Integer>>> retryAction) {
    return refreshFromMrc(open, 0)
        .thenCompose(
            refreshed ->
                open.content().target().xlocs().version() > asked.xlocs().version()
                    ? retryAction.get()
                    : CompletableFuture.completedFuture(failure));
  }

  /**
   * Writes all bytes or fails. After a failure the size is unchanged, and the next flush syncs any
   * parts that reached an OSD. Waits and retries while the file is being truncated.
   */
  public CompletionStage<Result<Integer>> write(OpenInode open, long offset, MemorySegment source) {
    return write(open, new FixedPosition(offset), source);
  }

  /** Succeeds without writing if a truncate has ended the epoch. */
  CompletionStage<Result<Integer>> writeUnlessTruncated(
      OpenInode open, long offset, int truncateEpoch, MemorySegment source) {
    return write(open, new PositionInEpoch(offset, truncateEpoch), source);
  }

  private CompletionStage<Result<Integer>> write(
      OpenInode open, WritePosition position, MemorySegment source) {
    Write write = new Write(open, position, source, retry.begin());
    writeReplayer.admitWrite(open, write.length(), () -> begin(write));
    return write.done();
  }

  /** Fetches the current size from the MRC if the known size is less than {@code end}. */
  CompletionStage<Result<Done>> refreshSizeIfShorter(OpenInode open, long end) {
    return end <= open.content().sizeBytes() ? done() : refreshFromMrc(open, 0);
  }

  /**
   * Punches a hole, sending all parts in parallel. The file does not grow.
   *
   * @return the first failure in offset order, after which parts of the range may be unchanged
   */
  CompletionStage<Result<Done>> punch(OpenInode open, long offset, long end) {
    return offset < end && mustAnnounceHoles(open) && open.content().reportableBytes() > 0
        ? then(announceHoles(open), announced -> punchParts(open, offset, end))
        : punchParts(open, offset, end);
  }

  private boolean mustAnnounceHoles(OpenInode open) {
    return mrc.recordsGaplessBytes()
        && !open.content().hasAnnouncedHoles(open.content().target().epoch());
  }

  /**
   * Has the MRC store durably that the file has holes, or readers would take them for lost data.
   */
  private CompletionStage<Result<Done>> announceHoles(OpenInode open) {
    FileWriteState state = open.content();
    int epoch = state.target().epoch();
    // Once the size is above 0, only a client that has found no hole makes the file gapless again.
    long sizeBytes = state.reportableBytes();
    FileTime mtime = state.written().mtime();
    long inode = open.file().inode();
    CompletionStage<Result<Attributes>> stored =
        mrc.once(
            open.file().partition(),
            r ->
                new VolumeCommand.Durable(
                    new VolumeCommand.ReportSize(
                        inode, epoch, sizeBytes, mtime, false, r, false, Optional.empty())));
    return map(
        stored,
        attributes -> {
          state.holesAnnounced(epoch);
          return Done.DONE;
        });
  }

  private CompletionStage<Result<Done>> punchParts(OpenInode open, long offset, long end) {
    CompletionStage<Result<Done>> all = done();
    for (long at = offset; at < end; ) {
      long next = Math.min(end, (at / ZeroBuffer.MAX_BYTES + 1) * ZeroBuffer.MAX_BYTES);
      Write write = new Write(open, new HolePosition(at), ZeroBuffer.of(next - at), retry.begin());
      writeReplayer.admitWrite(open, 0, () -> begin(write));
      all = both(all, map(write.done(), written -> Done.DONE));
      at = next;
    }
    return all;
  }

  /**
   * Extends the file to at least that size, like an empty write at that offset. Asks the MRC first,
   * because no OSD is involved that could reveal another client's truncate.
   */
  public CompletionStage<Result<Done>> extendTo(OpenInode open, long endOffset) {
    return then(
        refreshFromMrc(open, 0),
        refreshed ->
            endOffset <= open.content().sizeBytes()
                ? done()
                : map(write(open, endOffset, MemorySegment.NULL), none -> Done.DONE));
  }

  /**
   * Appends at the offset that an OSD chooses; see {@link FileAppender}.
   *
   * @return the offset of the written data; a resent request gets its original offset
   */
  CompletionStage<Result<Long>> append(
      OpenInode open,
      MemorySegment source,
      IdempotencyRecord memo,
      Optional<IdempotencyRecord.Note> earlierAttempt) {
    AppendPosition end = new AppendPosition(open.content(), memo);
    earlierAttempt.ifPresent(
        note -> {
          open.appender().resumeAs(note.a(), (int) note.b());
          end.end = note.c();
          end.epoch = (int) note.d();
          end.isReserved = true;
        });
    Write write = new Write(open, end, source, retry.begin());
    Runnable begin = () -> writeReplayer.admitWrite(open, write.length(), () -> begin(write));
    if (open.sizeRefresh()
        .isStale(now())) { // another client may have written far beyond the known end
      var unused = refreshSizeBestEffort(open).thenRun(begin);
    } else {
      begin.run();
    }
    return map(write.done(), written -> end.offset);
  }

  /** A write in progress, and the future of its caller. */
  private record Write(
      OpenInode open,
      WritePosition position,
      MemorySegment source,
      RetryExecutor.Tries tries,
      CompletableFuture<Result<Integer>> done) {
    Write(OpenInode open, WritePosition position, MemorySegment source, RetryExecutor.Tries tries) {
      this(open, position, source, tries, new CompletableFuture<>());
    }

    int length() {
      return (int) source.byteSize();
    }
  }

  /** Determines the offset of a write. */
  private sealed interface WritePosition {
    /** Returns the offset for the next attempt. */
    long offset(FileWriteState.Target t);

    /** Returns the minimum file size after the write. */
    default long minFileSize(long offset, int length) {
      return offset + length;
    }
  }

  /** The position of a punched hole, which never extends the file. */
  private record HolePosition(long offset) implements WritePosition {
    @Override
    public long offset(FileWriteState.Target t) {
      return offset;
    }

    @Override
    public long minFileSize(long from, int length) {
      return 0;
    }
  }

  /** An offset that the caller chose. */
  private record FixedPosition(long offset) implements WritePosition {
    @Override
    public long offset(FileWriteState.Target t) {
      return offset;
    }
  }

  /** An offset that a truncate makes obsolete. */
  private record PositionInEpoch(long offset, int epoch) implements WritePosition {
    @Override
    public long offset(FileWriteState.Target t) {
      return offset;
    }
  }

  /** The end of the file. Used by one attempt at a time. */
  private static final class AppendPosition implements WritePosition {
    private final FileWriteState writeState;
    private long offset;

    /**
     * A lower bound of the file size or, if {@link #isReserved}, the offset reserved for this
     * append.
     */
    private long end;

    private boolean isReserved;

    private int epoch = -1;

    private final IdempotencyRecord memo;

    AppendPosition(FileWriteState writeState, IdempotencyRecord memo) {
      this.memo = memo;
      this.writeState = writeState;
    }

    @Override
    public long offset(FileWriteState.Target t) {
      if (t.epoch() != epoch) {
        epoch = t.epoch();
        end = 0;
        isReserved = false;
      }
      offset = isReserved ? end : Math.max(end, writeState.sizeBytes());
      return offset;
    }
  }

  /** Starts a write once the client knows of any truncate that failed before it. */
  private void begin(Write w) {
    OpenInode open = w.open();
    if (truncateCheck.isDue(open)) {
      attemptAfter(truncateCheck.run(open, () -> refreshSizeBriefly(open)), w);
    } else {
      attempt(w);
    }
  }

  private void attemptAfter(CompletionStage<Result<Done>> prerequisite, Write w) {
    var unused =
        prerequisite
            .thenAccept(
                result -> {
                  if (result instanceof Result.Failed<Done> f) {
                    w.done().complete(f.as());
                  } else {
                    attempt(w);
                  }
                })
            .exceptionally(
                e -> {
                  w.done().completeExceptionally(e);
                  return null;
                });
  }

  private void attempt(Write w) {
    OpenInode open = w.open();
    FileWriteState.Target t = open.content().target();
    if (!t.ready()) {
      refreshAndRetry(w);
      return;
    }
    if (w.position() instanceof PositionInEpoch p && p.epoch() != t.epoch()) {
      w.done().complete(Result.ok(w.length()));
      return;
    }
    long offset = w.position().offset(t);
    if (offset > Attributes.MAX_SIZE_BYTES - w.length()) {
      w.done().complete(fileTooLarge(open));
      return;
    }
    if (w.position() instanceof HolePosition && mustAnnounceHoles(open)) {
      if (open.content().reportableBytes() == 0) {
        // A truncate has left nothing to punch, and the MRC cannot mark an empty file as sparse.
        w.done().complete(Result.ok(w.length()));
        return;
      }
      attemptAfter(announceHoles(open), w);
      return;
    }
    long end = w.position().minFileSize(offset, w.length());
    if (!quotaVoucherClient.admits(open, t.epoch(), end)) {
      withVoucher(w, t.epoch(), end);
      return;
    }
    if (!growth.admits(open, offset, offset + w.length())) {
      attemptAfter(growth.extend(open, offset + w.length()), w);
      return;
    }
    Collection<OsdId> osds = w.length() == 0 ? List.of() : osdsOf(t.xlocs(), offset, w.length());
    if (!open.content().beginWrite(osds, end)) {
      refreshAndRetry(w);
      return;
    }
    if (w.position() instanceof AppendPosition b) {
      append(w, b, t, offset);
      return;
    }
    StripedIo.PartObserver partObserver = writeReplayer.writeObserver(open);
    if (w.length() == 0) {
      onAttemptDone(w, t, offset, partObserver, Result.ok(0), null);
      return;
    }
    ObjectRequest.Kind kind =
        w.position() instanceof HolePosition ? ObjectRequest.Kind.PUNCH : ObjectRequest.Kind.WRITE;
    io.transfer(kind, open.file(), t.xlocs(), t.epoch(), offset, w.source(), partObserver)
        .whenComplete(
            (result, failure) -> onAttemptDone(w, t, offset, partObserver, result, failure));
  }

  private void withVoucher(Write w, int epoch, long end) {
    var unused =
        quotaVoucherClient
            .extend(w.open(), epoch, end)
            .thenAccept(
                voucherResult -> {
                  if (voucherResult instanceof Result.Failed<Done> f) {
                    w.done().complete(f.as());
                  } else if (w.open().voucher().isForOtherEpoch(epoch)) {
                    refreshAndRetry(w);
                  } else {
                    attempt(w);
                  }
                })
            .exceptionally(
                e -> {
                  w.done().completeExceptionally(e);
                  return null;
                });
  }

  private void append(Write w, AppendPosition position, FileWriteState.Target t, long offset) {
    OpenInode open = w.open();
    StripedIo.PartObserver partObserver = writeReplayer.writeObserver(open);
    position.memo.note(
        new IdempotencyRecord.Note(
            open.appender().writer(), open.appender().number(), offset, t.epoch()));
    io.append(
            open.file(),
            t.xlocs(),
            t.epoch(),
            offset,
            w.source(),
            open.appender().writer(),
            open.appender().number(),
            partObserver)
        .whenComplete(
            (result, failure) -> {
              if (result instanceof Result.Ok<Long>(Long end) && end != offset) {
                endWrite(open, t, offset, partObserver, false);
                position.end = end;
                int objectSize = t.xlocs().first().striping().objectSizeBytes();
                position.isReserved = end / objectSize == offset / objectSize;
                if (position.isReserved) {
                  attempt(w);
                } else {
                  open.appender().renumber();
                  refreshAndRetry(w); // the MRC may know a much larger size
                }
              } else {
                Result<Integer> written = result == null ? null : result.map(end -> w.length());
                onAttemptDone(w, t, offset, partObserver, written, failure);
              }
            });
  }

  private void onAttemptDone(
      Write w,
      FileWriteState.Target t,
      long offset,
      StripedIo.PartObserver partObserver,
      @Nullable Result<Integer> result,
      @Nullable Throwable failure) {
    OpenInode open = w.open();
    if (result instanceof Result.Ok<Integer> && !(w.position() instanceof HolePosition)) {
      open.content().filled(t.epoch(), offset, offset + w.length());
    }
    boolean isIntact =
        endWrite(
            open,
            t,
            w.position().minFileSize(offset, w.length()),
            partObserver,
            result instanceof Result.Ok<Integer>);
    if (result == null) {
      w.done().completeExceptionally(failure);
    } else if (result instanceof Result.Failed<Integer> f && f.errno() == Errno.EAGAIN) {
      LayoutGrowthClient.writeRefused(open, t.xlocs().version(), f);
      refreshAndRetry(w); // The file was truncated, migrated or fenced.
    } else if (result instanceof Result.Failed<Integer> f
        && f.errno() == Errno.ENOSPC
        && growth.startsObject(open, offset + w.length())) {
      retryOnOtherOsds(w, t, offset, f);
    } else if (mayHaveMigrated(result)) {
      var unused =
          retryIfMigrated(
                  open,
                  t,
                  result,
                  () -> {
                    attempt(w);
                    return w.done();
                  })
              .exceptionally(e -> result)
              .thenAccept(w.done()::complete);
    } else if (result instanceof Result.Ok<Integer> && !isIntact) {
      w.done()
          .complete(
              Result.failed(Errno.EIO, "an OSD lost a part of the write to file " + open.file()));
    } else {
      w.done().complete(result);
    }
  }

  /** Repeats a write that has found an OSD full, if the layout has left that OSD. */
  private void retryOnOtherOsds(
      Write w, FileWriteState.Target t, long offset, Result.Failed<Integer> full) {
    Collection<OsdId> tried = osdsOf(t.xlocs(), offset, w.length());
    var unused =
        growth
            .leaveFullOsd(w.open(), offset + w.length())
            .thenRun(
                () -> {
                  if (osdsOf(w.open().content().target().xlocs(), offset, w.length())
                          .containsAll(tried)
                      || !w.tries().again(() -> attempt(w))) {
                    w.done().complete(full);
                  }
                });
  }

  private boolean endWrite(
      OpenInode open,
      FileWriteState.Target t,
      long end,
      StripedIo.PartObserver partObserver,
      boolean succeeded) {
    FileTime now = FileTime.of(clock.instant());
    boolean isIntact = open.content().endWrite(t, end, succeeded, now);
    if (!succeeded || !isIntact) {
      open.content().uncommitted().failed(partObserver);
    }
    return isIntact;
  }

  /** Fetches the file's current truncate epoch, and retries the write with it after a pause. */
  private void refreshAndRetry(Write w) {
    OpenInode open = w.open();
    refreshFromMrc(open, Long.MAX_VALUE)
        .whenComplete(
            (refreshed, failure) -> {
              w.tries().answered(); // time spent waiting for disks does not count
              if (failure != null) {
                w.done().completeExceptionally(failure);
              } else if (refreshed instanceof Result.Failed<Done> f) {
                w.done().complete(f.as());
              } else if (!w.tries().again(() -> attempt(w))) {
                w.done()
                    .complete(
                        Result.failed(
                            Errno.EIO,
                            "file "
                                + open.file()
                                + " kept being truncated or migrated during the I/O; try again"));
              }
            });
  }

  /**
   * Fetches the file's current state from the MRC.
   *
   * @param end a pending truncate to a size below this offset is completed first
   */
  private CompletionStage<Result<Done>> refreshFromMrc(OpenInode open, long end) {
    return map(describe(open, end), d -> Done.DONE);
  }

  /**
   * Fetches the file's description in the background, at most once a second. The reply shows
   * whether the file was migrated, and whether other clients have it open.
   */
  void refreshInBackground(OpenInode open) {
    if (open.backgroundRefresh().isDue(now())) {
      var unused = refreshFromMrc(open, 0);
    }
  }

  /** Like {@link #refreshFromMrc}, and returns the answer. */
  CompletionStage<Result<AttributesAndLayout>> describe(OpenInode open, long end) {
    long inode = open.file().inode();
    long asked = now();
    CompletionStage<Result<AttributesAndLayout>> s =
        mrc.about(inode).ask(open.file().partition(), r -> new VolumeCommand.Describe(inode, r));
    var current =
        then(
            s,
            d ->
                d.pendingCut().filter(truncation -> truncation.sizeBytes() < end).isPresent()
                    ? finishTruncate(open)
                    : ok(d));
    return map(
        current,
        d -> {
          open.content().applyDescription(d);
          open.sizeRefresh().markRefreshed(asked);
          return d;
        });
  }

  /** Completes a pending truncate, with the same disk timeout as reads and writes. */
  private CompletionStage<Result<AttributesAndLayout>> finishTruncate(OpenInode open) {
    List<OsdId> osds = open.content().target().xlocs().osdsInUse();
    return mrc.ask(
        open.file(),
        FileCommand.FinishCut::new,
        () -> osds.stream().allMatch(io::isAlive),
        retry.longest());
  }

  /** Returns EFBIG. The MRC would refuse the size report, which covers all other writes too. */
  private static <T> Result<T> fileTooLarge(OpenInode open) {
    return Result.failed(
        Errno.EFBIG,
        "file " + open.file() + " can have " + Attributes.MAX_SIZE_BYTES + " bytes at most");
  }

  private static Collection<OsdId> osdsOf(ReplicaLocationList layout, long offset, int length) {
    if (layout.osds().size() == 1) {
      return layout.osds();
    }
    Set<OsdId> osds = new HashSet<>();
    for (ObjectRange r : ObjectRange.of(layout.striping(), offset, length)) {
      osds.add(layout.osdOf(r.object()));
    }
    return osds;
  }
}
