package io.troupe.gateway.opens;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This client's open files, by handle and by inode. A released file stays until its writes are on
 * stable storage, or it is deleted. Only the gateway actor changes the table. The maps are
 * concurrent because FUSE threads find a file's published state through {@link #ofHandle} and
 * {@link #ofInode}.
 */
public final class OpenFileTable {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFileTable.class);

  /** With this many released files, which take about 1 KB each, closes wait for the disks. */
  private static final int MAX_UNFLUSHED = 10_000;

  private static final class Handle {
    final OpenInode file;

    /** The number of the file's losses that have been reported through this handle. */
    int reportedLosses;

    /** Like {@link #reportedLosses}, but updated only once the reply has left this process. */
    int deliveredLosses;

    Handle(OpenInode file) {
      this.file = file;
      this.reportedLosses = file.lossesKnownAtOpen();
      this.deliveredLosses = reportedLosses;
    }
  }

  private final BiFunction<FileId, AttributesAndLayout, OpenInode> inodeFactory;
  private final GatewayMailbox mailbox;
  private final Map<Long, OpenInode> byInode = new ConcurrentHashMap<>();
  private final Map<Long, Handle> byHandle = new ConcurrentHashMap<>();
  private long nextHandle = 1;
  private int unflushed;

  /** The released files whose copies of writes no sync is about to free. */
  private final Set<OpenInode> awaitingSync = new LinkedHashSet<>();

  private final RecentlyClosedFiles recentlyClosedFiles = new RecentlyClosedFiles();

  /**
   * Creates an empty table.
   *
   * @param inodeFactory creates the state of a file at its first open
   */
  public OpenFileTable(
      BiFunction<FileId, AttributesAndLayout, OpenInode> inodeFactory, GatewayMailbox mailbox) {
    this.mailbox = mailbox;
    this.inodeFactory = inodeFactory;
  }

  public @Nullable OpenInode ofHandle(long handle) {
    Handle handleState = byHandle.get(handle);
    return handleState == null ? null : handleState.file;
  }

  /**
   * Adds unreported losses to the result of a flush. Every handle gets the error, whichever flush
   * detected the loss.
   *
   * @param clearsError whether this call clears the error for the handle
   * @param idempotency the call's record; if the process dies before the reply, its successor
   *     reports the loss
   */
  public Result<Done> withLosses(
      long handle, Result<Done> flushed, boolean clearsError, IdempotencyRecord idempotency) {
    Handle handleState = byHandle.get(handle);
    if (handleState == null) {
      return flushed;
    }
    int losses = handleState.file.losses();
    boolean isUnreported = losses != handleState.reportedLosses;
    if (clearsError) {
      handleState.reportedLosses = losses;
    }
    if (isUnreported) {
      idempotency.afterwards(
          () -> mailbox.run(() -> lossesReported(handleState, losses, clearsError)));
    }
    return isUnreported && flushed instanceof Result.Ok<Done>
        ? OpenInode.lostWrites("file " + handleState.file.file())
        : flushed;
  }

  private void lossesReported(Handle handle, int losses, boolean clearsError) {
    if (clearsError) {
      handle.deliveredLosses = Math.max(handle.deliveredLosses, losses);
    }
    handle.file.lossesReported(
        losses,
        byHandle.values().stream()
            .noneMatch(h -> h.file.equals(handle.file) && h.deliveredLosses < losses));
  }

  public @Nullable OpenInode ofInode(long inode) {
    return byInode.get(inode);
  }

  /** Whether the file has a handle. */
  public boolean isOpen(long inode) {
    OpenInode open = byInode.get(inode);
    return open != null && open.releasedAt().isEmpty();
  }

  /** Whether closes have to wait for stable storage, so that no more released files accumulate. */
  public boolean isFull() {
    return unflushed >= MAX_UNFLUSHED;
  }

  /** Returns, once, the released files whose sync would free copies of writes. */
  public List<OpenInode> takeAwaitingSync() {
    List<OpenInode> files = List.copyOf(awaitingSync);
    awaitingSync.clear();
    return files;
  }

  /** Overlays the MRC's attributes with this client's unreported writes. */
  public Attributes overlay(Attributes a) {
    OpenInode open = byInode.get(a.inode());
    return open == null ? a : open.content().overlay(a);
  }

  /**
   * Sends a request and {@linkplain #overlay overlays} the attributes in its reply. This includes
   * files that are closed while the request is in flight, because the reply may predate their last
   * writes.
   *
   * @param apply applies an overlay to all attributes in a reply
   */
  public <T> CompletionStage<Result<T>> overlaid(
      Supplier<CompletionStage<Result<T>>> ask, BiFunction<T, UnaryOperator<Attributes>, T> apply) {
    if (isEmpty()) {
      return ask.get().thenApply(r -> isEmpty() ? r : r.map(t -> apply.apply(t, this::overlay)));
    }
    long request = recentlyClosedFiles.beginRequest();
    CompletionStage<Result<T>> answer;
    try {
      answer = ask.get();
    } catch (RuntimeException e) {
      recentlyClosedFiles.endRequest(request);
      throw e;
    }
    return answer
        .thenApply(r -> r.map(t -> apply.apply(t, a -> overlaySince(request, a))))
        .whenComplete((result, failure) -> recentlyClosedFiles.endRequest(request));
  }

  private Attributes overlaySince(long request, Attributes a) {
    OpenInode open = byInode.get(a.inode());
    return open != null
        ? open.content().overlay(a)
        : recentlyClosedFiles
            .overlaySince(request, a.inode())
            .map(overlay -> overlay.apply(a))
            .orElse(a);
  }

  public static <T> Result<T> badHandle(long handle) {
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

  /**
   * Must be called before the description for {@link #add} is requested; {@link #endOpen} follows.
   */
  long beginOpen() {
    return recentlyClosedFiles.beginRequest();
  }

  void endOpen(long opening) {
    recentlyClosedFiles.endRequest(opening);
  }

  /**
   * Adds a handle.
   *
   * @param d a description requested after {@link #beginOpen}
   * @return empty if this client has closed the file since, so that the description may predate its
   *     writes
   */
  OptionalLong add(FileId file, AttributesAndLayout d, long opening) {
    OpenInode open =
        byInode.compute(
            file.inode(),
            (i, current) -> {
              if (current == null && recentlyClosedFiles.wasClosedSince(opening, i)) {
                return null;
              }
              OpenInode o = current == null ? inodeFactory.apply(file, d) : current;
              o.content().applyDescription(d);
              return o;
            });
    return open == null ? OptionalLong.empty() : OptionalLong.of(addHandle(open));
  }

  /** Adds a handle to a file of this table. */
  long addHandle(OpenInode open) {
    if (open.releasedAt().isPresent()) {
      unflushed--;
    }
    open.handleAdded();
    long handle = nextHandle++;
    byHandle.put(handle, new Handle(open));
    return handle;
  }

  /** Reserves the handle numbers up to that one for {@link #renumber}. */
  public void reserveHandlesUpTo(long handle) {
    nextHandle = Math.max(nextHandle, handle + 1);
  }

  /** Gives a handle the number that it had in the previous process, and returns its file. */
  public OpenInode renumber(long handle, long before) {
    Handle handleState = Objects.requireNonNull(byHandle.remove(handle));
    handleState.reportedLosses = 0; // the handle is older than any loss that this process has found
    handleState.deliveredLosses = 0;
    byHandle.put(before, handleState);
    return handleState.file;
  }

  /** Removes a handle and returns its file; {@link #released} follows. */
  @Nullable OpenInode remove(long handle) {
    Handle gone = byHandle.remove(handle);
    return gone == null ? null : gone.file;
  }

  /** Completes the release of a handle, given the result of its flush. */
  void released(OpenInode open, Result<?> flushed, Instant now) {
    byInode.computeIfPresent(
        open.file().inode(),
        (i, o) -> {
          o.handleRemoved(now);
          if (o.releasedAt().isPresent()) {
            unflushed++;
          }
          // The program has got the error, and the client has nothing that it could send again.
          boolean abandons =
              unflushed > MAX_UNFLUSHED
                  && flushed instanceof Result.Failed<?>
                  && !o.hasPendingSyncs()
                  && !o.hasUncommittedWrites();
          return retainOrDispose(o, flushed, abandons);
        });
  }

  /** A file without handles was flushed in the background, with this outcome. */
  public void flushed(OpenInode open, Result<?> flushed) {
    byInode.computeIfPresent(
        open.file().inode(), (i, o) -> o.equals(open) ? retainOrDispose(o, flushed, false) : o);
  }

  private @Nullable OpenInode retainOrDispose(OpenInode o, Result<?> flushed, boolean abandons) {
    // The journal bounds the number of files with buffered writes.
    if (o.releasedAt().isEmpty() || o.content().hasBufferedWrites()) {
      return o;
    }
    if (!o.isStable() && !o.isDeleted() && !FileFlusher.meansDeleted(flushed)) {
      if (!abandons) {
        if (o.hasUncommittedWrites() && flushed instanceof Result.Ok<?>) {
          awaitingSync.add(o);
        }
        return o;
      }
      logAbandoned(o, flushed instanceof Result.Failed<?> f ? f.detail() : "");
      o.abandonUnflushed();
    }
    unflushed--;
    awaitingSync.remove(o);
    recentlyClosedFiles.recordClose(o.file().inode(), o.content()::overlay);
    o.dispose();
    return null;
  }

  private static void logAbandoned(OpenInode o, String reason) {
    LOG.warn(
        "file={} size={} event=unflushed-writes-given-up {}",
        o.file(),
        o.content().sizeBytes(),
        reason);
  }

  /** Logs the released files that are still unflushed when the client closes. */
  public void logUnflushed() {
    for (OpenInode o : byInode.values()) {
      if (o.releasedAt().isPresent() && !o.isClean()) {
        logAbandoned(o, "the client is closed");
      }
    }
  }
}
