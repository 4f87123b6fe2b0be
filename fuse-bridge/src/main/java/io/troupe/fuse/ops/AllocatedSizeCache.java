package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.gateway.fs.InodeFileSystem;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Caches the allocated size of large files, which only their OSDs know. For two seconds after a
 * query, a changed file gets an estimate: the cached value plus its growth. An estimate is never
 * zero, because GNU tar archives a file without blocks as one hole and does not read it.
 *
 * <p>The kernel may not cache attributes whose allocated size is unknown. After an OSD has timed
 * out, files count as fully allocated for some seconds. A slot collision costs one more query.
 */
final class AllocatedSizeCache {
  /** Smaller files count as fully allocated. */
  static final long MIN_QUERY_BYTES = 1 << 20;

  private static final int SLOTS = 1 << 12;

  private static final int ESTIMATE_MILLIS = 2_000;

  /** How long queries are suspended after an OSD has timed out. */
  static final int BACKOFF_MILLIS = 10_000;

  private record Entry(
      long inode,
      long sizeBytes,
      FileTime mtime,
      FileTime ctime,
      long allocatedBytes,
      long queriedMillis,
      boolean certain) {
    /** Compares the ctime too, because a writer can restore the mtime. */
    boolean isExactFor(Attributes a) {
      return certain
          && sizeBytes == a.sizeBytes()
          && mtime.equals(a.mtime())
          && ctime.equals(a.ctime());
    }
  }

  private final InodeFileSystem fs;
  private final InstantSource clock;
  private final AtomicReferenceArray<@Nullable Entry> slots = new AtomicReferenceArray<>(SLOTS);
  private volatile long backoffUntilMillis = Long.MIN_VALUE;

  AllocatedSizeCache(InodeFileSystem fs, InstantSource clock) {
    this.fs = fs;
    this.clock = clock;
  }

  private static int slot(long inode) {
    return (int) (CacheSlotHash.mix(inode) >>> 52);
  }

  /** Returns the allocated size, or empty if it must be queried. */
  OptionalLong cached(Attributes a) {
    if (!a.isRegular() || a.sizeBytes() < MIN_QUERY_BYTES) {
      return OptionalLong.of(a.sizeBytes());
    }
    Entry k = slots.getAcquire(slot(a.inode()));
    if (k != null && k.inode() == a.inode()) {
      long bytes = k.allocatedBytes() + Math.max(0, a.sizeBytes() - k.sizeBytes());
      if (k.isExactFor(a) || (bytes > 0 && clock.millis() - k.queriedMillis() < ESTIMATE_MILLIS)) {
        return OptionalLong.of(bytes);
      }
    }
    return clock.millis() < backoffUntilMillis
        ? OptionalLong.of(a.sizeBytes())
        : OptionalLong.empty();
  }

  /** Completes with its argument once the file's allocated size is cached. */
  CompletionStage<Result<Attributes>> load(Result<Attributes> found) {
    if (!(found instanceof Result.Ok<Attributes>(Attributes a)) || cached(a).isPresent()) {
      return CompletableFuture.completedFuture(found);
    }
    return fs.allocatedBytes(a)
        .thenApply(
            allocated -> {
              long now = clock.millis();
              if (allocated instanceof Result.Failed<Long> f && f.errno() == Errno.ETIMEDOUT) {
                backoffUntilMillis = now + BACKOFF_MILLIS;
              }
              boolean certain = allocated instanceof Result.Ok<Long>;
              long bytes = allocated instanceof Result.Ok<Long>(Long b) ? b : a.sizeBytes();
              slots.setRelease(
                  slot(a.inode()),
                  new Entry(a.inode(), a.sizeBytes(), a.mtime(), a.ctime(), bytes, now, certain));
              return found;
            });
  }
}
