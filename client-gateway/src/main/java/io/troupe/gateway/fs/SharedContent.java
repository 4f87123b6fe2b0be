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
 * What calls with the content of a file have to do so that all mounts agree: who reads holds the
 * file, and so knows how far it reaches; who writes tells the MRC before it returns, unless it
 * writes alone. Without delegations they do neither. Reads and writes also pass the {@link
 * LockFence}.
 */
record SharedContent(
    Holder holder, Handles files, AttributeCalls attributes, Flush flush, LockFence fence) {
  /** For what depends on the size, or fills the kernel's pages. */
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

  /** The kernel keeps what it writes: this client has to hear of who writes over it at once. */
  <T> CompletionStage<Result<T>> writing(long handle, Supplier<CompletionStage<Result<T>>> call) {
    OpenInode open = files.ofHandle(handle);
    boolean isAlone = open != null && holder.writesAlone(open.file().inode());
    return telling(handle, isAlone ? fence.ofHandle(handle, call) : looking(handle, call));
  }

  /**
   * For what changes content. That is done though the MRC does not hear of it: a close tells so.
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
