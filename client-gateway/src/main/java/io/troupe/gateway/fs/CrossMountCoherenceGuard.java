package io.troupe.gateway.fs;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.opens.OpenFileTable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Keeps file data coherent between mounts. A reader first acquires a delegation on the file, and so
 * knows its size. A writer reports to the MRC before it returns, unless it is the sole writer. A
 * client without delegations does neither. Reads and writes also pass the {@link LostLockIoGuard}.
 */
record CrossMountCoherenceGuard(
    DelegationClient holder,
    OpenFileTable files,
    InodeAttributeOperations attributes,
    FileFlusher flusher,
    LostLockIoGuard fence) {
  /**
   * Runs a call that depends on the size or fills the page cache, after revalidating the
   * attributes.
   */
  <T> CompletionStage<Result<T>> afterRevalidation(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    OpenInode open = files.ofHandle(handle);
    if (open == null || !holder.areTaken()) {
      return fence.guardHandle(handle, call);
    }
    return attributes
        .get(open.file().inode())
        .thenCompose(
            seen ->
                seen instanceof Result.Failed<Attributes> f && f.errno() == Errno.EIO
                    ? CompletableFuture.completedFuture(f.as())
                    : fence.guardHandle(handle, call));
  }

  /**
   * Runs a write under a delegation, because the kernel caches the data and must learn of
   * overwrites.
   */
  <T> CompletionStage<Result<T>> coherentWrite(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    OpenInode open = files.ofHandle(handle);
    boolean isSoleWriter = open != null && holder.writesAlone(open.file().inode());
    return thenReportSize(
        handle, isSoleWriter ? fence.guardHandle(handle, call) : afterRevalidation(handle, call));
  }

  /**
   * Reports a data change to the MRC. The call succeeds even if the report fails; a close reports
   * that.
   */
  <T> CompletionStage<Result<T>> thenReportSize(long handle, CompletionStage<Result<T>> call) {
    OpenInode open = files.ofHandle(handle);
    if (open == null || !holder.areTaken()) {
      return call;
    }
    return call.thenCompose(
        done ->
            done instanceof Result.Failed<T> || holder.writesAlone(open.file().inode())
                ? CompletableFuture.completedFuture(done)
                : report(open, done));
  }

  /**
   * Fails the call if writes are lost meanwhile. A concurrent fsync may consume the error, so that
   * the fsync after this call would succeed.
   */
  private <T> CompletionStage<Result<T>> report(OpenInode open, Result<T> done) {
    int losses = open.losses();
    return flusher
        .flush(open, FlushDurabilityLevel.REPORT)
        .thenApply(
            reported ->
                open.losses() == losses ? done : OpenInode.lostWrites("file " + open.file()));
  }
}
