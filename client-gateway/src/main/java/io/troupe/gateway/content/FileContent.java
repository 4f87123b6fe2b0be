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
  /** Of a volume without quotas. */
  public FileContent(Mrc mrc, StripedIo io, Retry retry, Clock clock, Rewrites rewrites) {
    this(mrc, io, retry, clock, rewrites, new Vouching(() -> false, mrc, retry.timer()));
  }

  /** Who reads what is there, or appends, goes on without an MRC then. */
  private static final Duration LOOK_WITHIN = Duration.ofSeconds(1);

  /** The MRC has just described it. */
  public void opened(OpenInode open) {
    open.lastLook().seen(now());
  }

  private long now() {
    return retry.timer().nanos();
  }

  /** Attributes of an open file tell how far it reaches, too, unless they may be old. */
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
   * How far a file reaches is known from a second ago at most then. Where no MRC answers, what is
   * there can be read all the same; that there is no more only an MRC can tell.
   *
   * @param offset that matters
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

  /** Where nobody tells how far the file reaches by now it goes on with what is known. */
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

  /** Less than is asked for only at the end of the file, as it was a second ago or later. */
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

  /** An OSD did not have all that this client has written. */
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

  /** Somebody has truncated the file: it may end before what was read, which is zeros then. */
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

  /** An OSD that has left the file to another one says so, or takes it for deleted later. */
  private static boolean mayHaveMoved(@Nullable Result<?> result) {
    return result instanceof Result.Failed<?> f
        && (f.errno() == Errno.EAGAIN || f.errno() == Errno.ESTALE);
  }

  /** Does it once more where the content has moved since this client heard of it. */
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
   * Writes all, or fails: then the size is what it was, and what reached any OSD all the same is
   * synced with the next flush. While the file is being truncated it waits and tries again.
   */
  public CompletionStage<Result<Integer>> write(OpenInode open, long offset, MemorySegment source) {
    Write write = new Write(open, new At(offset), source, retry.begin());
    rewrites.begin(open, write.length(), () -> attempt(write));
    return write.done();
  }

  /** How far a file reaches is known for certain then, if it may end before that. */
  CompletionStage<Result<Done>> lookBehind(OpenInode open, long end) {
    return end <= open.content().sizeBytes()
        ? CompletableFuture.completedFuture(Result.ok(Done.DONE))
        : learn(open, 0);
  }

  /**
   * Writes zeros that take no space, all at once; the file does not grow.
   *
   * @return the first failure in the order of the range; then some of it may be as it was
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
   * The file reaches at least so far then, as after a write there of nothing at all. No OSD takes
   * part, which would know of a truncate by somebody else: the MRC is asked.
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
   * The same behind the end of the file, one after the other of this client's.
   *
   * @return where it was written
   */
  public CompletionStage<Result<Long>> append(OpenInode open, MemorySegment source) {
    return append(open, source, Memo.NONE);
  }

  /** The same of a request that may come again: it gets the place that it had. */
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
    if (open.lastLook().isOld(now())) { // somebody may have written far behind
      var unused = lookSoon(open).thenRun(begin);
    } else {
      begin.run();
    }
    return write.done().thenApply(result -> result.map(written -> end.offset));
  }

  /** What is to be written, and who waits for it. */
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

  /** Where a write goes. */
  private sealed interface Place {
    /** Where the next attempt begins. */
    long offset(KnownContent.Target t);

    /** At least so far the file reaches when so many bytes are written there. */
    default long reach(long offset, int length) {
      return offset + length;
    }
  }

  /** Of zeros that are to be a hole, and make no file longer. */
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

  /** Where its caller wants it. */
  private record At(long offset) implements Place {
    @Override
    public long offset(KnownContent.Target t) {
      return offset;
    }
  }

  /** Behind the end of the file. For one attempt at a time. */
  private static final class Behind implements Place {
    private final KnownContent known;
    private volatile long offset;

    /** At least so far the file reaches; or, where it is kept, the place of this append. */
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
                  afterLearning(w); // the MRC may know of an end that is much further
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
      afterLearning(w); // Somebody has truncated the file, or its content has moved.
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

  /** Learns what the file's epoch is and writes again with that one, after a pause. */
  private void afterLearning(Write w) {
    OpenInode open = w.open();
    learn(open, Long.MAX_VALUE)
        .whenComplete(
            (learnt, failure) -> {
              w.tries().answered(); // however long disks took for it
              if (failure != null) {
                w.done().completeExceptionally(failure);
              } else if (learnt instanceof Result.Failed<Done> f) {
                w.done().complete(f.as());
              } else if (!w.tries().again(() -> attempt(w))) {
                w.done()
                    .complete(
                        Result.failed(
                            Errno.EIO,
                            "file " + open.file() + " was changed by others all the time"));
              }
            });
  }

  /**
   * Asks the MRC what is new of the file.
   *
   * @param end a cut that is pending has to be finished where it cuts before that
   */
  private CompletionStage<Result<Done>> learn(OpenInode open, long end) {
    return describe(open, end).thenApply(result -> result.map(d -> Done.DONE));
  }

  /**
   * Asks the MRC in the background, at most once a second. The answer tells whether the file has
   * moved, and whether other clients have it open.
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

  /** Disks are waited for as long as reads and writes wait for them. */
  private CompletionStage<Result<FileDescription>> finishCut(OpenInode open) {
    List<OsdId> osds = open.content().target().xlocs().first().osds();
    return mrc.ask(
        open.file(),
        FileCommand.FinishCut::new,
        () -> osds.stream().allMatch(io::isThere),
        retry.longest());
  }

  /** The MRC would refuse the size, and with it that of all other writes. */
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
