package io.troupe.gateway.content;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.ObjectRange;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.succession.Memo;
import java.lang.foreign.MemorySegment;
import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads and writes open files. */
public record FileContent(
    Mrc mrc, StripedIo io, Retry retry, Clock clock, Rewrites rewrites, Vouching vouching) {
  /** Creates an instance for a volume without quotas. */
  public FileContent(Mrc mrc, StripedIo io, Retry retry, Clock clock, Rewrites rewrites) {
    this(mrc, io, retry, clock, rewrites, new Vouching(() -> false, mrc, retry.timer()));
  }

  /** After this time, an append or a read of existing data proceeds without the MRC's reply. */
  private static final Duration LOOK_WITHIN = Duration.ofSeconds(1);

  /** Records that the MRC has just described the file. */
  public void opened(OpenInode open) {
    open.lastLook().seen(now());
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
                open.lastLook().seen(asked);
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
  public CompletionStage<Result<Done>> look(OpenInode open, long offset) {
    if (!open.lastLook().isOld(now())) {
      return CompletableFuture.completedFuture(Result.ok(Done.DONE));
    }
    return offset < open.content().sizeBytes() || mrc.isRelaxed()
        ? lookSoon(open)
        : lookNow(open).answer();
  }

  private LastLook.Question lookNow(OpenInode open) {
    return open.lastLook().ask(now(), () -> learn(open, 0));
  }

  /** Refreshes the size, and continues with the known size if the MRC does not reply in time. */
  private CompletionStage<Result<Done>> lookSoon(OpenInode open) {
    LastLook.Question question = lookNow(open);
    CompletableFuture<Result<Done>> over = new CompletableFuture<>();
    Runnable goOn = () -> over.complete(Result.ok(Done.DONE));
    var unused = question.answer().whenComplete((learnt, failure) -> goOn.run());
    long left = question.askedNanos() + LOOK_WITHIN.toNanos() - now();
    if (left <= 0) {
      goOn.run();
    } else if (!over.isDone()) {
      retry.timer().after(Duration.ofNanos(left), goOn);
    }
    return over;
  }

  /** Reads from the file. The read is short only at end-of-file, as of at most a second ago. */
  public CompletionStage<Result<Integer>> read(
      OpenInode open, long offset, MemorySegment destination) {
    if (open.content().sizeBytes() - offset >= destination.byteSize()) {
      return readKnown(open, offset, destination);
    }
    return look(open, offset)
        .thenCompose(
            looked ->
                looked instanceof Result.Failed<Done> f
                    ? CompletableFuture.completedFuture(f.as())
                    : readKnown(open, offset, destination));
  }

  private CompletionStage<Result<Integer>> readKnown(
      OpenInode open, long offset, MemorySegment destination) {
    KnownContent known = open.content();
    long left = known.sizeBytes() - offset;
    if (left <= 0 || destination.byteSize() == 0) {
      return CompletableFuture.completedFuture(Result.ok(0));
    }
    MemorySegment wanted =
        left < destination.byteSize() ? destination.asSlice(0, left) : destination;
    long end = offset + wanted.byteSize();
    if (end > known.certainBytes()) {
      return afterLearning(open, end, () -> readKnown(open, offset, destination));
    }
    KnownContent.Target t = known.target();
    Rewrites.Reads answers = rewrites.reads(open);
    return io.transfer(
            ObjectRequest.Kind.READ, open.file(), t.xlocs(), t.epoch(), offset, wanted, answers)
        .thenCompose(
            result ->
                answers.truncateEpoch() > known.truncateEpoch()
                    ? readCut(open, offset, destination, answers.truncateEpoch(), result)
                    : mayHaveMoved(result)
                        ? orElsewhere(open, t, result, () -> readKnown(open, offset, destination))
                        : answers.isWhole()
                            ? CompletableFuture.completedFuture(result)
                            : readAgain(open, offset, destination, answers, result));
  }

  /** Handles a read from an OSD that lacked some of this client's writes. */
  private CompletionStage<Result<Integer>> readAgain(
      OpenInode open,
      long offset,
      MemorySegment destination,
      Rewrites.Reads answers,
      Result<Integer> before) {
    return answers
        .makeUp()
        .thenCompose(
            again ->
                again instanceof Result.Ok<Boolean>(Boolean isNewer)
                    ? isNewer
                        ? readKnown(open, offset, destination)
                        : CompletableFuture.completedFuture(before)
                    : CompletableFuture.completedFuture(again.map(no -> 0)));
  }

  /** Handles a read that revealed a truncate: zeros that were read may lie beyond the new end. */
  private CompletionStage<Result<Integer>> readCut(
      OpenInode open, long offset, MemorySegment destination, int epoch, Result<Integer> before) {
    return afterLearning(
        open,
        offset + destination.byteSize(),
        () ->
            epoch <= open.content().truncateEpoch()
                ? readKnown(open, offset, destination)
                // An MRC that has lost its disk knows less than the OSDs.
                : CompletableFuture.completedFuture(before));
  }

  private CompletionStage<Result<Integer>> afterLearning(
      OpenInode open, long end, Supplier<CompletionStage<Result<Integer>>> read) {
    return learn(open, end)
        .thenCompose(
            learnt ->
                learnt instanceof Result.Failed<Done> f
                    ? CompletableFuture.completedFuture(f.as())
                    : read.get());
  }

  /**
   * An OSD from which the file was migrated replies EAGAIN, and later treats the file as deleted.
   */
  private static boolean mayHaveMoved(@Nullable Result<?> result) {
    return result instanceof Result.Failed<?> f
        && (f.errno() == Errno.EAGAIN || f.errno() == Errno.ESTALE);
  }

  /** Retries the operation if the file was migrated since this client fetched its location. */
  private CompletionStage<Result<Integer>> orElsewhere(
      OpenInode open,
      KnownContent.Target asked,
      Result<Integer> failure,
      Supplier<CompletionStage<Result<Integer>>> again) {
    return learn(open, 0)
        .thenCompose(
            learnt ->
                open.content().target().xlocs().version() > asked.xlocs().version()
                    ? again.get()
                    : CompletableFuture.completedFuture(failure));
  }

  /**
   * Writes all bytes or fails. After a failure the size is unchanged, and the next flush syncs any
   * parts that reached an OSD. Waits and retries while the file is being truncated.
   */
  public CompletionStage<Result<Integer>> write(OpenInode open, long offset, MemorySegment source) {
    Write write = new Write(open, new At(offset), source, retry.begin());
    rewrites.begin(open, write.length(), () -> attempt(write));
    return write.done();
  }

  /** Fetches the current size from the MRC if the known size is less than {@code end}. */
  CompletionStage<Result<Done>> lookBehind(OpenInode open, long end) {
    return end <= open.content().sizeBytes()
        ? CompletableFuture.completedFuture(Result.ok(Done.DONE))
        : learn(open, 0);
  }

  /**
   * Punches a hole, sending all parts in parallel. The file does not grow.
   *
   * @return the first failure in offset order, after which parts of the range may be unchanged
   */
  CompletionStage<Result<Done>> punch(OpenInode open, long offset, long end) {
    CompletionStage<Result<Done>> all = CompletableFuture.completedFuture(Result.ok(Done.DONE));
    for (long at = offset; at < end; ) {
      long next = Math.min(end, (at / Zeros.MOST_BYTES + 1) * Zeros.MOST_BYTES);
      Write write = new Write(open, new Within(at), Zeros.of(next - at), retry.begin());
      rewrites.begin(open, 0, () -> attempt(write));
      all =
          all.thenCombine(
              write.done(),
              (before, one) ->
                  before instanceof Result.Ok<Done> ? one.map(n -> Done.DONE) : before);
      at = next;
    }
    return all;
  }

  /**
   * Extends the file to at least that size, like an empty write at that offset. Asks the MRC first,
   * because no OSD is involved that could reveal another client's truncate.
   */
  public CompletionStage<Result<Done>> reach(OpenInode open, long endOffset) {
    return learn(open, 0)
        .thenCompose(
            learnt ->
                learnt instanceof Result.Failed<Done> || endOffset <= open.content().sizeBytes()
                    ? CompletableFuture.completedFuture(learnt)
                    : write(open, endOffset, MemorySegment.NULL)
                        .thenApply(r -> r.map(none -> Done.DONE)));
  }

  /**
   * Appends to the file. This client's appends run one at a time.
   *
   * @return the offset of the written data
   */
  public CompletionStage<Result<Long>> append(OpenInode open, MemorySegment source) {
    return append(open, source, Memo.NONE);
  }

  /** Appends for a request that may be resent. A resent request gets its original offset. */
  public CompletionStage<Result<Long>> append(OpenInode open, MemorySegment source, Memo memo) {
    return open.appender().inTurn(() -> appendNow(open, source, memo));
  }

  private CompletionStage<Result<Long>> appendNow(OpenInode open, MemorySegment source, Memo memo) {
    Behind end = new Behind(open.content(), memo);
    memo.before()
        .ifPresent(
            note -> {
              open.appender().goOnAs(note.a(), (int) note.b());
              end.end = note.c();
              end.epoch = (int) note.d();
              end.isKept = true;
            });
    Write write = new Write(open, end, source, retry.begin());
    Runnable begin = () -> rewrites.begin(open, write.length(), () -> attempt(write));
    if (open.lastLook().isOld(now())) { // another client may have written far beyond the known end
      var unused = lookSoon(open).thenRun(begin);
    } else {
      begin.run();
    }
    return write.done().thenApply(result -> result.map(written -> end.offset));
  }

  /** A write in progress, and the future of its caller. */
  private record Write(
      OpenInode open,
      Place place,
      MemorySegment source,
      Retry.Tries tries,
      CompletableFuture<Result<Integer>> done) {
    Write(OpenInode open, Place place, MemorySegment source, Retry.Tries tries) {
      this(open, place, source, tries, new CompletableFuture<>());
    }

    int length() {
      return (int) source.byteSize();
    }
  }

  /** Determines the offset of a write. */
  private sealed interface Place {
    /** Returns the offset for the next attempt. */
    long offset(KnownContent.Target t);

    /** Returns the minimum file size after the write. */
    default long reach(long offset, int length) {
      return offset + length;
    }
  }

  /** The position of a punched hole, which never extends the file. */
  private record Within(long offset) implements Place {
    @Override
    public long offset(KnownContent.Target t) {
      return offset;
    }

    @Override
    public long reach(long from, int length) {
      return 0;
    }
  }

  /** An offset that the caller chose. */
  private record At(long offset) implements Place {
    @Override
    public long offset(KnownContent.Target t) {
      return offset;
    }
  }

  /** The end of the file. Used by one attempt at a time. */
  private static final class Behind implements Place {
    private final KnownContent known;
    private volatile long offset;

    /**
     * A lower bound of the file size or, if {@link #isKept}, the offset reserved for this append.
     */
    private volatile long end;

    private volatile boolean isKept;

    private volatile int epoch = -1;

    private final Memo memo;

    Behind(KnownContent known, Memo memo) {
      this.memo = memo;
      this.known = known;
    }

    @Override
    public long offset(KnownContent.Target t) {
      if (t.epoch() != epoch) {
        epoch = t.epoch();
        end = 0;
        isKept = false;
      }
      offset = isKept ? end : Math.max(end, known.sizeBytes());
      return offset;
    }
  }

  private void attempt(Write w) {
    OpenInode open = w.open();
    KnownContent.Target t = open.content().target();
    if (!t.ready()) {
      afterLearning(w);
      return;
    }
    long offset = w.place().offset(t);
    if (offset > Attributes.MAX_SIZE_BYTES - w.length()) {
      w.done().complete(behindTheLongest(open));
      return;
    }
    long end = w.place().reach(offset, w.length());
    if (!vouching.admits(open, t.epoch(), end)) {
      withVoucher(w, t.epoch(), end);
      return;
    }
    Collection<OsdId> osds =
        w.length() == 0 ? List.of() : osdsOf(t.xlocs().first(), offset, w.length());
    if (!open.content().writeBegins(osds, end)) {
      afterLearning(w);
      return;
    }
    if (w.place() instanceof Behind b) {
      append(w, b, t, offset);
      return;
    }
    StripedIo.Parts parts = rewrites.writes(open);
    if (w.length() == 0) {
      ended(w, t, offset, parts, Result.ok(0), null);
      return;
    }
    ObjectRequest.Kind kind =
        w.place() instanceof Within ? ObjectRequest.Kind.PUNCH : ObjectRequest.Kind.WRITE;
    io.transfer(kind, open.file(), t.xlocs(), t.epoch(), offset, w.source(), parts)
        .whenComplete((result, failure) -> ended(w, t, offset, parts, result, failure));
  }

  private void withVoucher(Write w, int epoch, long end) {
    var unused =
        vouching
            .extend(w.open(), epoch, end)
            .thenAccept(
                given -> {
                  if (given instanceof Result.Failed<Done> f) {
                    w.done().complete(f.as());
                  } else if (w.open().voucher().isForOther(epoch)) {
                    afterLearning(w);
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

  private void append(Write w, Behind place, KnownContent.Target t, long offset) {
    OpenInode open = w.open();
    StripedIo.Parts parts = rewrites.writes(open);
    place.memo.note(
        new Memo.Note(open.appender().writer(), open.appender().number(), offset, t.epoch()));
    io.append(
            open.file(),
            t.xlocs(),
            t.epoch(),
            offset,
            w.source(),
            open.appender().writer(),
            open.appender().number(),
            parts)
        .whenComplete(
            (result, failure) -> {
              if (result instanceof Result.Ok<Long>(Long end) && end != offset) {
                writeEnds(open, t, offset, parts, false);
                place.end = end;
                int objectSize = t.xlocs().first().striping().objectSizeBytes();
                place.isKept = end / objectSize == offset / objectSize;
                if (place.isKept) {
                  attempt(w);
                } else {
                  open.appender().renumber();
                  afterLearning(w); // the MRC may know a much larger size
                }
              } else {
                Result<Integer> written = result == null ? null : result.map(end -> w.length());
                ended(w, t, offset, parts, written, failure);
              }
            });
  }

  private void ended(
      Write w,
      KnownContent.Target t,
      long offset,
      StripedIo.Parts parts,
      @Nullable Result<Integer> result,
      @Nullable Throwable failure) {
    OpenInode open = w.open();
    boolean isThere =
        writeEnds(
            open,
            t,
            w.place().reach(offset, w.length()),
            parts,
            result instanceof Result.Ok<Integer>);
    if (result == null) {
      w.done().completeExceptionally(failure);
    } else if (result instanceof Result.Failed<Integer> f && f.errno() == Errno.EAGAIN) {
      afterLearning(w); // The file was truncated or migrated.
    } else if (mayHaveMoved(result)) {
      var unused =
          orElsewhere(
                  open,
                  t,
                  result,
                  () -> {
                    attempt(w);
                    return w.done();
                  })
              .exceptionally(e -> result)
              .thenAccept(w.done()::complete);
    } else if (result instanceof Result.Ok<Integer> && !isThere) {
      w.done()
          .complete(
              Result.failed(Errno.EIO, "an OSD lost a part of the write to file " + open.file()));
    } else {
      w.done().complete(result);
    }
  }

  private boolean writeEnds(
      OpenInode open, KnownContent.Target t, long end, StripedIo.Parts parts, boolean succeeded) {
    FileTime now = FileTime.of(clock.instant());
    boolean isThere = open.content().writeEnds(t, end, succeeded, now);
    if (!succeeded || !isThere) {
      open.content().kept().failed(parts);
    }
    return isThere;
  }

  /** Fetches the file's current truncate epoch, and retries the write with it after a pause. */
  private void afterLearning(Write w) {
    OpenInode open = w.open();
    learn(open, Long.MAX_VALUE)
        .whenComplete(
            (learnt, failure) -> {
              w.tries().answered(); // time spent waiting for disks does not count
              if (failure != null) {
                w.done().completeExceptionally(failure);
              } else if (learnt instanceof Result.Failed<Done> f) {
                w.done().complete(f.as());
              } else if (!w.tries().again(() -> attempt(w))) {
                w.done()
                    .complete(
                        Result.failed(
                            Errno.EIO,
                            "file " + open.file() + " kept being truncated or migrated"));
              }
            });
  }

  /**
   * Fetches the file's current state from the MRC.
   *
   * @param end a pending truncate to a size below this offset is completed first
   */
  private CompletionStage<Result<Done>> learn(OpenInode open, long end) {
    return describe(open, end).thenApply(result -> result.map(d -> Done.DONE));
  }

  /**
   * Fetches the file's description in the background, at most once a second. The reply shows
   * whether the file was migrated, and whether other clients have it open.
   */
  void refresh(OpenInode open) {
    if (open.lastRefresh().isDue(now())) {
      var unused = learn(open, 0);
    }
  }

  /** Like {@link #learn}, and returns the answer. */
  CompletionStage<Result<FileDescription>> describe(OpenInode open, long end) {
    long inode = open.file().inode();
    long asked = now();
    CompletionStage<Result<FileDescription>> s =
        mrc.about(inode).ask(open.file().partition(), r -> new VolumeCommand.Describe(inode, r));
    return s.thenCompose(
            result ->
                result instanceof Result.Ok<FileDescription>(FileDescription d)
                        && d.pendingCut().filter(cut -> cut.sizeBytes() < end).isPresent()
                    ? finishCut(open)
                    : CompletableFuture.completedFuture(result))
        .thenApply(
            result ->
                result.map(
                    d -> {
                      open.content().described(d);
                      open.lastLook().seen(asked);
                      return d;
                    }));
  }

  /** Completes a pending truncate, with the same disk timeout as reads and writes. */
  private CompletionStage<Result<FileDescription>> finishCut(OpenInode open) {
    List<OsdId> osds = open.content().target().xlocs().first().osds();
    return mrc.ask(
        open.file(),
        FileCommand.FinishCut::new,
        () -> osds.stream().allMatch(io::isThere),
        retry.longest());
  }

  /** Returns EFBIG. The MRC would refuse the size report, which covers all other writes too. */
  private static <T> Result<T> behindTheLongest(OpenInode open) {
    return Result.failed(
        Errno.EFBIG,
        "file " + open.file() + " can have " + Attributes.MAX_SIZE_BYTES + " bytes at most");
  }

  private static Collection<OsdId> osdsOf(ReplicaLocation replica, long offset, int length) {
    if (replica.osds().size() == 1) {
      return replica.osds();
    }
    Set<OsdId> osds = new HashSet<>();
    for (ObjectRange r : ObjectRange.of(replica.striping(), offset, length)) {
      osds.add(replica.osdOf(r.object()));
    }
    return osds;
  }
}
