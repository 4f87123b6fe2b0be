package io.troupe.gateway.opens;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.FileDescription;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.succession.Memo;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files that this client has open, by handle and by inode, and those that it released before
 * all of them was flushed. The latter are kept for a while, to be flushed when it works again.
 * Thread-safe.
 */
public final class Handles {
  private static final Logger LOG = LoggerFactory.getLogger(Handles.class);

  /** As long as a node takes to start anew, with some reserve. */
  public static final Duration KEPT_UNFLUSHED = Duration.ofMinutes(5);

  /** More released files are not kept: about 1 KB each. */
  static final int MAX_UNFLUSHED = 10_000;

  private static final class Handle {
    final OpenInode file;

    /** How many losses of the file whoever has this knows of. */
    volatile int told;

    /** The same, once the reply has left this process. */
    volatile int delivered;

    Handle(OpenInode file) {
      this.file = file;
      this.told = file.lossesKnownAtOpen();
      this.delivered = told;
    }
  }

  private final BiFunction<FileId, FileDescription, OpenInode> opened;
  private final Map<Long, OpenInode> byInode = new ConcurrentHashMap<>();
  private final Map<Long, Handle> byHandle = new ConcurrentHashMap<>();
  private final AtomicLong nextHandle = new AtomicLong(1);
  private final AtomicInteger unflushed = new AtomicInteger();
  private final Departures departures = new Departures();

  /**
   * Makes one.
   *
   * @param opened begins to know a file
   */
  public Handles(BiFunction<FileId, FileDescription, OpenInode> opened) {
    this.opened = opened;
  }

  public @Nullable OpenInode ofHandle(long handle) {
    Handle known = byHandle.get(handle);
    return known == null ? null : known.file;
  }

  /**
   * What a flush comes to for whoever has that handle: that an OSD lost writes is told to each,
   * whosever flush has found out.
   *
   * @param last it is not told again
   * @param memo of the call; if the process dies before the reply, its successor reports the loss
   */
  public Result<Done> withLosses(long handle, Result<Done> flushed, boolean last, Memo memo) {
    Handle known = byHandle.get(handle);
    if (known == null) {
      return flushed;
    }
    int losses = known.file.losses();
    boolean untold = losses != known.told;
    if (last) {
      known.told = losses;
    }
    if (untold) {
      memo.afterwards(() -> lossesReported(known, losses, last));
    }
    return untold && flushed instanceof Result.Ok<Done>
        ? Result.failed(Errno.EIO, "an OSD has lost writes to file " + known.file.file())
        : flushed;
  }

  private void lossesReported(Handle handle, int losses, boolean last) {
    if (last) {
      handle.delivered = losses;
    }
    handle.file.lossesReported(
        losses,
        byHandle.values().stream()
            .noneMatch(h -> h.file.equals(handle.file) && h.delivered < losses));
  }

  public @Nullable OpenInode ofInode(long inode) {
    return byInode.get(inode);
  }

  /** What the MRC says of a file, as this client must see it. */
  public Attributes overlay(Attributes a) {
    OpenInode open = byInode.get(a.inode());
    return open == null ? a : open.content().overlay(a);
  }

  /**
   * Asks for something that contains attributes, and {@linkplain #overlay overlays} them. This
   * includes files that are closed while the answer, which may predate their last writes, is under
   * way.
   *
   * @param apply applies an overlay to all attributes in an answer
   */
  public <T> CompletionStage<Result<T>> overlaid(
      Supplier<CompletionStage<Result<T>>> ask, BiFunction<T, UnaryOperator<Attributes>, T> apply) {
    if (isEmpty()) {
      return ask.get().thenApply(r -> isEmpty() ? r : r.map(t -> apply.apply(t, this::overlay)));
    }
    long request = departures.begins();
    CompletionStage<Result<T>> answer;
    try {
      answer = ask.get();
    } catch (RuntimeException e) {
      departures.ends(request);
      throw e;
    }
    return answer
        .thenApply(r -> r.map(t -> apply.apply(t, a -> overlaySince(request, a))))
        .whenComplete((result, failure) -> departures.ends(request));
  }

  private Attributes overlaySince(long request, Attributes a) {
    OpenInode open = byInode.get(a.inode());
    return open != null
        ? open.content().overlay(a)
        : departures.overlaySince(request, a.inode()).map(overlay -> overlay.apply(a)).orElse(a);
  }

  public static <T> Result<T> none(long handle) {
    return Result.failed(Errno.EBADF, "no open file has handle " + handle);
  }

  public Collection<OpenInode> all() {
    return byInode.values();
  }

  public Set<Long> handles() {
    return byHandle.keySet();
  }

  public boolean isEmpty() {
    return byInode.isEmpty();
  }

  /** Before the MRC is asked for what {@link #add} takes; {@link #openingEnds} follows. */
  long openingBegins() {
    return departures.begins();
  }

  void openingEnds(long opening) {
    departures.ends(opening);
  }

  /**
   * One more handle.
   *
   * @param d asked for since the opening began
   * @return empty where others have closed the file since: what is known of it may be older than
   *     what they wrote
   */
  OptionalLong add(FileId file, FileDescription d, long opening) {
    OpenInode open =
        byInode.compute(
            file.inode(),
            (i, known) -> {
              if (known == null && departures.isLeftSince(opening, i)) {
                return null;
              }
              OpenInode o = known == null ? opened.apply(file, d) : known;
              if (o.releasedAt().isPresent()) {
                unflushed.decrementAndGet();
              }
              o.handleAdded();
              o.content().described(d);
              return o;
            });
    if (open == null) {
      return OptionalLong.empty();
    }
    long handle = nextHandle.getAndIncrement();
    byHandle.put(handle, new Handle(open));
    return OptionalLong.of(handle);
  }

  /** Numbers up to that one are left to {@link #renumber}. */
  public void beginBehind(long handle) {
    nextHandle.accumulateAndGet(handle + 1, Math::max);
  }

  /** A handle gets the number that it had in another process; returns its file. */
  public OpenInode renumber(long handle, long before) {
    Handle known = Objects.requireNonNull(byHandle.remove(handle));
    known.told = 0; // the handle is older than any loss that this process has found
    known.delivered = 0;
    byHandle.put(before, known);
    return known.file;
  }

  /** The file of a handle that is no more; {@link #released} follows. */
  @Nullable OpenInode remove(long handle) {
    Handle gone = byHandle.remove(handle);
    return gone == null ? null : gone.file;
  }

  /** A handle is gone, after a flush that came to this. */
  void released(OpenInode open, Result<?> flushed, Instant now) {
    byInode.computeIfPresent(
        open.file().inode(),
        (i, o) -> {
          o.handleGone(now);
          if (o.releasedAt().isPresent()) {
            unflushed.incrementAndGet();
          }
          return keep(o, flushed, now);
        });
  }

  /** A file without handles was flushed in the background, with this outcome. */
  public void flushed(OpenInode open, Result<?> flushed, Instant now) {
    byInode.computeIfPresent(open.file().inode(), (i, o) -> keep(o, flushed, now));
  }

  private @Nullable OpenInode keep(OpenInode o, Result<?> flushed, Instant now) {
    // The journal bounds the number of files with buffered writes, and their sender the time.
    if (o.releasedAt().isEmpty() || o.content().hasBufferedWrites()) {
      return o;
    }
    boolean clean = o.isClean();
    boolean deleted =
        flushed instanceof Result.Failed<?> f
            && (f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE);
    boolean late = now.isAfter(o.releasedAt().get().plus(KEPT_UNFLUSHED));
    if (!clean && !deleted && !late && unflushed.get() <= MAX_UNFLUSHED) {
      return o;
    }
    if (!clean && !deleted) {
      givenUp(o, flushed instanceof Result.Failed<?> f ? f.detail() : "");
      o.abandonUnflushed();
    }
    unflushed.decrementAndGet();
    departures.left(o.file().inode(), o.content()::overlay);
    o.forget();
    return null;
  }

  private static void givenUp(OpenInode o, String why) {
    LOG.warn(
        "file={} size={} event=unflushed-writes-given-up {}",
        o.file(),
        o.content().sizeBytes(),
        why);
  }

  /** Says which released files are lost with this client. */
  public void giveUp() {
    for (OpenInode o : byInode.values()) {
      if (o.releasedAt().isPresent() && !o.isClean()) {
        givenUp(o, "the client is closed");
      }
    }
  }
}
