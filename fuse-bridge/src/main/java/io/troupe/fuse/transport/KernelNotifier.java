package io.troupe.fuse.transport;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.libc.ErrnoBuffer;
import io.troupe.fuse.libc.MmapAllocator;
import io.troupe.fuse.protocol.FuseCacheStoreNotification;
import io.troupe.fuse.protocol.FuseInvalidateEntryNotification;
import io.troupe.fuse.protocol.FuseInvalidateInodeNotification;
import io.troupe.fuse.protocol.FuseReplyHeader;
import io.troupe.fuse.protocol.RootInodeMapping;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.StampedLock;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;

/**
 * Sends unsolicited FUSE notifications. Invalidating a name or page blocks while a pending request
 * holds its lock, so those notifications use separate threads. Thread-safe.
 */
public final class KernelNotifier {
  /** Each can wait for a request in flight; further notifications take turns. */
  private static final int MAX_THREADS = 128;

  /** Each holds the buffer of a WRITE, and may wait for a READ that needs another. */
  private static final int MAX_EVICTIONS = 2;

  /** FUSE_NOTIFY_RESEND */
  private static final int RESEND = 7;

  private final ThreadPoolExecutor overflowExecutor =
      pool(1, new LinkedBlockingQueue<>(), (task, pool) -> {});
  private final ThreadPoolExecutor parallelExecutor =
      pool(MAX_THREADS, new SynchronousQueue<>(), (task, pool) -> overflowExecutor.execute(task));
  private final ThreadPoolExecutor evictionExecutor =
      pool(MAX_EVICTIONS, new SynchronousQueue<>(), new ThreadPoolExecutor.AbortPolicy());

  /** Held for reading while the channel is used. */
  private final StampedLock channelLock = new StampedLock();

  private volatile Optional<FuseChannel> channel = Optional.empty();

  private volatile RootInodeMapping rootInodeMapping = RootInodeMapping.ONE;
  private volatile long root = FileId.ROOT_INODE;

  private static ThreadPoolExecutor pool(
      int maxThreads, BlockingQueue<Runnable> queue, RejectedExecutionHandler full) {
    return new ThreadPoolExecutor(
        0,
        maxThreads,
        10,
        TimeUnit.SECONDS,
        queue,
        Thread.ofPlatform().daemon().name("fuse-notify").factory(),
        full);
  }

  /** Sets the root inode numbering. Must be called before the first notification. */
  public void setRoots(RootInodeMapping mapping) {
    rootInodeMapping = mapping;
  }

  /** Sets the directory that is the mount's root. Must be called before the first notification. */
  public void setRootInode(long inode) {
    root = inode;
  }

  private long nodeOf(long inode) {
    return rootInodeMapping.nodeOf(inode == root ? FileId.ROOT_INODE : inode);
  }

  public RootInodeMapping roots() {
    return rootInodeMapping;
  }

  /**
   * Starts sending. Notifications before this call or after {@link #stop} are unnecessary and
   * ignored.
   */
  public void start(FuseChannel to) {
    channel = Optional.of(to);
  }

  /**
   * Invalidates an inode's attributes and ACLs, without blocking.
   *
   * @return false if the kernel does not have the inode, or not yet
   */
  public boolean invalidateAttributes(long inode) {
    return send(
            FuseInvalidateInodeNotification.CODE,
            FuseInvalidateInodeNotification.BYTES,
            (m, at) -> FuseInvalidateInodeNotification.writeAttributesOnly(m, at, nodeOf(inode)))
        == 0;
  }

  /**
   * Invalidates a name.
   *
   * @param flags see {@link FuseInvalidateEntryNotification}
   * @return whether the kernel has found the name
   */
  public CompletableFuture<Boolean> invalidateEntry(long directory, Name name, int flags) {
    return CompletableFuture.supplyAsync(
        () ->
            send(
                    FuseInvalidateEntryNotification.CODE,
                    FuseInvalidateEntryNotification.bytes(name),
                    (m, at) ->
                        FuseInvalidateEntryNotification.write(
                            m, at, nodeOf(directory), name, flags))
                == 0,
        parallelExecutor);
  }

  /**
   * Raises the kernel's size of a file, and leaves its pages as they are.
   *
   * <p>Only FUSE_NOTIFY_STORE sets the size unconditionally, and only if it has data. Real data
   * could overwrite a concurrent write in the page cache. So the one byte of this store lies in
   * inaccessible memory: {@code fuse_notify_store} sets the size, and then fails with EFAULT.
   *
   * @param sizeBytes evaluated just before the notification; 0 cancels it
   */
  public CompletableFuture<Void> raiseSize(long inode, LongSupplier sizeBytes) {
    return CompletableFuture.runAsync(
        () -> {
          long size = sizeBytes.getAsLong();
          if (size == 0) {
            return;
          }
          try (Arena arena = Arena.ofConfined()) {
            int headers = FuseReplyHeader.BYTES + FuseCacheStoreNotification.BYTES;
            MemorySegment m = MmapAllocator.mapBeforeGuard(headers, arena);
            FuseReplyHeader.write(m, 0, headers + 1, FuseCacheStoreNotification.CODE, 0);
            FuseCacheStoreNotification.writeHeader(m, FuseReplyHeader.BYTES, inode, size - 1, 1);
            int unused = transmit(m, headers + 1, arena);
          }
        },
        parallelExecutor);
  }

  /**
   * Invalidates the attributes and all pages from an offset on.
   *
   * @param from evaluated just before the notification
   */
  CompletableFuture<Void> invalidatePages(long inode, LongSupplier from) {
    return CompletableFuture.runAsync(
        () -> sendPageInvalidation(inode, from.getAsLong(), 0), parallelExecutor);
  }

  /**
   * Invalidates the attributes and the pages of a range, or does nothing if no thread is free. A
   * WRITE waits for this, so it must not queue behind a notification that waits for that WRITE.
   */
  CompletableFuture<Void> tryInvalidateRange(long inode, long offset, long length) {
    try {
      return CompletableFuture.runAsync(
          () -> sendPageInvalidation(inode, offset, length), evictionExecutor);
    } catch (RejectedExecutionException | OutOfMemoryError noThread) {
      return CompletableFuture.completedFuture(null);
    }
  }

  private void sendPageInvalidation(long inode, long offset, long length) {
    int unused =
        send(
            FuseInvalidateInodeNotification.CODE,
            FuseInvalidateInodeNotification.BYTES,
            (m, at) -> FuseInvalidateInodeNotification.write(m, at, inode, offset, length));
  }

  /**
   * Asks the kernel to resend all requests that were read but not answered. Returns false if it
   * cannot.
   */
  public boolean resend() {
    return send(RESEND, 0, (m, at) -> {}) == 0;
  }

  private int send(int code, int bodyBytes, ObjLongConsumer<MemorySegment> body) {
    try (Arena arena = Arena.ofConfined()) {
      int bytes = FuseReplyHeader.BYTES + bodyBytes;
      MemorySegment m = arena.allocate(bytes, Long.BYTES);
      FuseReplyHeader.write(m, 0, bytes, code, 0);
      body.accept(m, FuseReplyHeader.BYTES);
      return transmit(m, bytes, arena);
    }
  }

  private int transmit(MemorySegment m, int bytes, Arena arena) {
    long stamp = channelLock.tryReadLock();
    if (stamp == 0) {
      return 0;
    }
    try {
      ErrnoBuffer state = ErrnoBuffer.in(arena.allocate(ErrnoBuffer.BYTES, Long.BYTES));
      return channel.map(c -> c.send(m.address(), bytes, state)).orElse(0);
    } finally {
      channelLock.unlockRead(stamp);
    }
  }

  /**
   * Stops sending. Returns whether all threads have stopped using the channel within the timeout.
   */
  public boolean stop(Duration limit) throws InterruptedException {
    channel = Optional.empty();
    return channelLock.tryWriteLock(limit.toNanos(), TimeUnit.NANOSECONDS) != 0;
  }
}
