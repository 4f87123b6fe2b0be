package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.session.SessionLeaseRenewer;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps programs from using a file under a lock that may belong to another client by now. Without a
 * lease, calls on a locked file wait for a renewal. After a revocation they fail with EIO until the
 * handles that had the locks are closed. That applies to all handles of the file, because they
 * share the kernel's pages and the write buffer. Confined to the gateway actor.
 */
final class LostLockIoGuard {
  private static final Logger LOG = LoggerFactory.getLogger(LostLockIoGuard.class);

  private final VolumeId volume;
  private final SessionLeaseRenewer leases;
  private final MetadataRpcClient mrc;
  private final OpenFileTable files;
  private final LongPredicate isLocked;

  /** By inode, the handles whose locks were revoked. */
  private final Map<Long, List<Long>> lost = new HashMap<>();

  LostLockIoGuard(
      VolumeId volume,
      SessionLeaseRenewer leases,
      MetadataRpcClient mrc,
      OpenFileTable files,
      LongPredicate isLocked) {
    this.volume = volume;
    this.leases = leases;
    this.mrc = mrc;
    this.files = files;
    this.isLocked = isLocked;
  }

  void onLocksLost(long inode, List<Lock> locks) {
    LOG.error(
        "volume={} inode={} event=locks-lost effect=\"the file gives EIO until the programs that had locks close it\"",
        volume,
        inode);
    List<Long> owners =
        locks.stream().map(Lock::handle).distinct().filter(h -> isOpen(h, inode)).toList();
    // The locks of a Java channel name no handle.
    lost.put(
        inode,
        owners.isEmpty()
            ? files.handles().stream().filter(h -> isOpen(h, inode)).toList()
            : owners);
  }

  private boolean isOpen(long handle, long inode) {
    if (leases.isResuming()) {
      return true; // or about to be reopened
    }
    OpenInode open = files.ofHandle(handle);
    return open != null && open.file().inode() == inode;
  }

  boolean isLost(long inode) {
    return !lost.isEmpty() && isAnyOpen(inode, lost.getOrDefault(inode, List.of()));
  }

  private boolean isAnyOpen(long inode, List<Long> handles) {
    return handles.stream().anyMatch(h -> isOpen(h, inode));
  }

  void forgetClosed() {
    lost.entrySet().removeIf(e -> !isAnyOpen(e.getKey(), e.getValue()));
  }

  void discardWritesIfLost(long inode) {
    OpenInode open = files.ofInode(inode);
    if (open != null && lost.containsKey(inode)) {
      open.discardBufferedWrites(failure(inode));
    }
  }

  private static <T> Result.Failed<T> failure(long inode) {
    return new Result.Failed<>(
        Errno.EIO,
        "the locks on inode "
            + inode
            + " were revoked while this client was unreachable; close the file and open it again");
  }

  /** Whether the file of a handle has locks, or has lost them. */
  boolean applies(long handle) {
    OpenInode open = files.ofHandle(handle);
    return open != null && (isLocked.test(open.file().inode()) || isLost(open.file().inode()));
  }

  /** Runs a call on the data of an open file, unless its locks are lost. */
  <T> CompletionStage<Result<T>> guardHandle(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    OpenInode open = files.ofHandle(handle);
    return open == null ? call.get() : guardInode(open.file().inode(), call);
  }

  <T> CompletionStage<Result<T>> guardInode(long inode, Supplier<CompletionStage<Result<T>>> call) {
    return isLocked.test(inode) ? withLease(inode, call) : unlessLost(inode, call);
  }

  /** Runs a call under a valid lease, even if the file has no locks yet. */
  <T> CompletionStage<Result<T>> withLease(long inode, Supplier<CompletionStage<Result<T>>> call) {
    return leases.remainingNanos(inode) > 0
        ? unlessLost(inode, call)
        : then(awaitLease(inode), done -> unlessLost(inode, call));
  }

  private <T> CompletionStage<Result<T>> unlessLost(
      long inode, Supplier<CompletionStage<Result<T>>> call) {
    if (!isLost(inode)) {
      return call.get();
    }
    OpenInode open = files.ofInode(inode);
    if (open != null) {
      var unused = open.withUnreportedLoss(failure(inode)); // reported here, not to a later open
    }
    return CompletableFuture.completedFuture(failure(inode));
  }

  /** Completes when it is known whether the locks of the file are lost; EIO after the timeout. */
  CompletionStage<Result<Done>> awaitLease(long inode) {
    return mrc.whileUnanswered(
        () ->
            leases.remainingNanos(inode) > 0
                ? done()
                : then(
                    leases.renew(PartitionId.ofInode(volume, inode)),
                    renewed ->
                        leases.remainingNanos(inode) > 0
                            ? done()
                            : failed(
                                Errno.EAGAIN,
                                "the lease on this client's file locks expired before its renewal arrived")));
  }

  /**
   * Wraps the OSD transport, so that no OSD begins a change of a locked file after the lease
   * expires, and no later read succeeds.
   */
  ObjectIo wrap(ObjectIo below, LongSupplier nanos) {
    return new ObjectIo() {
      @Override
      public CompletionStage<Result<ObjectIoResult>> transfer(
          OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
        if (request
            instanceof ObjectRequest.Replay) { // the OSD never applies a replay over later writes
          return below.transfer(osd, request, memory, timeout);
        }
        long inode = request.file().inode();
        // A request may take twice its timeout. A loss is recorded before the lease is renewed.
        long limit = isLocked.test(inode) ? leases.remainingNanos(inode) / 2 : Long.MAX_VALUE;
        if (isLost(inode)) {
          return CompletableFuture.completedFuture(failure(inode));
        }
        if (limit <= 0) {
          return failed(Errno.EBUSY, "no MRC has confirmed the locks on inode " + inode);
        }
        Duration limited = limit < timeout.toNanos() ? Duration.ofNanos(limit) : timeout;
        return limit < Long.MAX_VALUE && request.kind() == ObjectRequest.Kind.READ
            ? readWithin(2 * limit, nanos, () -> below.transfer(osd, request, memory, limited))
            : below.transfer(osd, request, memory, limited);
      }

      @Override
      public boolean isAlive(OsdId osd) {
        return below.isAlive(osd);
      }
    };
  }

  /**
   * Has a read retried if it outlasts the lease. A slow stream extends its timeout, so it may have
   * seen the writes of the lock's next owner.
   */
  static <T> CompletionStage<Result<T>> readWithin(
      long leaseNanos, LongSupplier nanos, Supplier<CompletionStage<Result<T>>> read) {
    long start = nanos.getAsLong();
    return then(
        read.get(),
        value ->
            nanos.getAsLong() - start > leaseNanos
                ? failed(Errno.EBUSY, "a read took longer than the lease on its file's locks")
                : CompletableFuture.completedFuture(Result.ok(value)));
  }
}
