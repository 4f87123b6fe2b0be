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
final class SpaceTaken {
  /** Smaller files count as fully allocated. */
  static final long WORTH_KNOWING_BYTES = 1 << 20;

  private static final int SLOTS = 1 << 12;

  private static final int ENOUGH_MILLIS = 2_000;

  /** How long queries are suspended after an OSD has timed out. */
  static final int SILENCE_MILLIS = 10_000;

  private record Known(
      long inode,
      long sizeBytes,
      FileTime mtime,
      FileTime ctime,
      long allocatedBytes,
      long askedMillis,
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
  private final AtomicReferenceArray<@Nullable Known> slots = new AtomicReferenceArray<>(SLOTS);
  private volatile long silentUntilMillis = Long.MIN_VALUE;

  SpaceTaken(InodeFileSystem fs, InstantSource clock) {
    this.fs = fs;
    this.clock = clock;
  }

  private static int slot(long inode) {
    return (int) (Slots.mix(inode) >>> 52);
  }

  /** Returns the allocated size, or empty if it must be queried. */
  OptionalLong known(Attributes a) {
    if (!a.isRegular() || a.sizeBytes() < WORTH_KNOWING_BYTES) {
      return OptionalLong.of(a.sizeBytes());
    }
    Known k = slots.getAcquire(slot(a.inode()));
    if (k != null && k.inode() == a.inode()) {
      long bytes = k.allocatedBytes() + Math.max(0, a.sizeBytes() - k.sizeBytes());
      if (k.isExactFor(a) || (bytes > 0 && clock.millis() - k.askedMillis() < ENOUGH_MILLIS)) {
        return OptionalLong.of(bytes);
      }
    }
    return clock.millis() < silentUntilMillis
        ? OptionalLong.of(a.sizeBytes())
        : OptionalLong.empty();
  }

  /** Completes with its argument once the file's allocated size is cached. */
  CompletionStage<Result<Attributes>> learn(Result<Attributes> found) {
    if (!(found instanceof Result.Ok<Attributes>(Attributes a)) || known(a).isPresent()) {
      return CompletableFuture.completedFuture(found);
    }
    return fs.allocatedBytes(a)
        .thenApply(
            taken -> {
              long now = clock.millis();
              if (taken instanceof Result.Failed<Long> f && f.errno() == Errno.ETIMEDOUT) {
                silentUntilMillis = now + SILENCE_MILLIS;
              }
              boolean certain = taken instanceof Result.Ok<Long>;
              long bytes = taken instanceof Result.Ok<Long>(Long b) ? b : a.sizeBytes();
              slots.setRelease(
                  slot(a.inode()),
                  new Known(a.inode(), a.sizeBytes(), a.mtime(), a.ctime(), bytes, now, certain));
              return found;
            });
  }
}
