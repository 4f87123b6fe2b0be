package io.troupe.gateway.opens;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.delegation.DelegationClient;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A file that was opened at the MRC before a program asked for it. Only the gateway actor changes
 * it. Its fields are volatile because FUSE threads call {@link #content}.
 */
final class SpeculativeOpen {
  final long inode;

  /** The files that were opened by the same request, including this one. */
  final SpeculativeOpenBatch group;

  /** The MRC's answer; empty if it has not counted the open. */
  final CompletableFuture<Result<Optional<AttributesAndLayout>>> counted =
      new CompletableFuture<>();

  private volatile @Nullable CompletableFuture<Optional<MemorySegment>> fetch;
  private volatile boolean isRetired;

  SpeculativeOpen(long inode, SpeculativeOpenBatch group) {
    this.inode = inode;
    this.group = group;
  }

  /** Empty until the MRC has counted the open. */
  Optional<AttributesAndLayout> description() {
    return counted.isDone() && counted.join() instanceof Result.Ok<Optional<AttributesAndLayout>> ok
        ? ok.orThrow()
        : Optional.empty();
  }

  /**
   * The description with the attributes that the client holds now, if the file has not changed
   * since it was described. Every write by another client recalls those attributes, and every
   * reported write changes the times.
   */
  Optional<AttributesAndLayout> current(DelegationClient holder) {
    return description()
        .flatMap(
            d ->
                holder
                    .attributes(inode)
                    .filter(now -> isSameVersion(now, d.attributes()))
                    .map(
                        now ->
                            new AttributesAndLayout(now, d.xlocs(), d.pendingCut())
                                .withGaplessBytes(d.gaplessBytes())));
  }

  static boolean isSameVersion(Attributes a, Attributes b) {
    return a.truncateEpoch() == b.truncateEpoch()
        && a.sizeBytes() == b.sizeBytes()
        && a.mtime().equals(b.mtime())
        && a.ctime().equals(b.ctime());
  }

  /** Returns the future to complete with the content, unless it is not to be fetched (again). */
  Optional<CompletableFuture<Optional<MemorySegment>>> beginFetch() {
    if (isRetired || fetch != null) {
      return Optional.empty();
    }
    fetch = new CompletableFuture<>();
    return Optional.of(fetch);
  }

  /** Empty if no fetch has begun; the future's value is empty if the fetch has failed. */
  Optional<CompletableFuture<Optional<MemorySegment>>> content() {
    return isRetired ? Optional.empty() : Optional.ofNullable(fetch);
  }

  /** Releases the reads that still wait for the fetch. */
  void abandonFetch() {
    if (fetch != null) {
      fetch.complete(Optional.empty());
    }
  }

  /** Frees the prefetched data. A fetch in flight is retained, since reads may wait for it. */
  void retire() {
    isRetired = true;
    if (fetch != null && fetch.isDone()) {
      fetch = null;
    }
  }
}
