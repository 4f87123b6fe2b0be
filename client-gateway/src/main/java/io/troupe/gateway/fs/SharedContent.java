package io.troupe.gateway.fs;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.content.Flush;
import io.troupe.gateway.content.Flushing;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.delegation.Holder;
import io.troupe.gateway.opens.Handles;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Keeps file data coherent between mounts. A reader first acquires a delegation on the file, and so
 * knows its size. A writer reports to the MRC before it returns, unless it is the sole writer. A
 * client without delegations does neither. Reads and writes also pass the {@link LockFence}.
 */
record SharedContent(
    Holder holder, Handles files, AttributeCalls attributes, Flush flush, LockFence fence) {
  /**
   * Runs a call that depends on the size or fills the page cache, after revalidating the
   * attributes.
   */
  <T> CompletionStage<Result<T>> looking(long handle, Supplier<CompletionStage<Result<T>>> call) {
    OpenInode open = files.ofHandle(handle);
    if (open == null || !holder.areTaken()) {
      return fence.ofHandle(handle, call);
    }
    return attributes
        .get(open.file().inode())
        .thenCompose(
            seen ->
                seen instanceof Result.Failed<Attributes> f && f.errno() == Errno.EIO
                    ? CompletableFuture.completedFuture(f.as())
                    : fence.ofHandle(handle, call));
  }

  /**
   * Runs a write under a delegation, because the kernel caches the data and must learn of
   * overwrites.
   */
  <T> CompletionStage<Result<T>> writing(long handle, Supplier<CompletionStage<Result<T>>> call) {
    OpenInode open = files.ofHandle(handle);
    boolean isAlone = open != null && holder.writesAlone(open.file().inode());
    return telling(handle, isAlone ? fence.ofHandle(handle, call) : looking(handle, call));
  }

  /**
   * Reports a data change to the MRC. The call succeeds even if the report fails; a close reports
   * that.
   */
  <T> CompletionStage<Result<T>> telling(long handle, CompletionStage<Result<T>> call) {
    OpenInode open = files.ofHandle(handle);
    if (open == null || !holder.areTaken()) {
      return call;
    }
    return call.thenCompose(
        done ->
            done instanceof Result.Failed<T> || holder.writesAlone(open.file().inode())
                ? CompletableFuture.completedFuture(done)
                : flush.of(open, Flushing.REPORT).thenApply(told -> done));
  }
}
