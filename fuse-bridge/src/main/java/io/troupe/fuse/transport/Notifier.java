package io.troupe.fuse.transport;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.fuse.libc.CallState;
import io.troupe.fuse.libc.Pages;
import io.troupe.fuse.protocol.InvalEntryOut;
import io.troupe.fuse.protocol.InvalInodeOut;
import io.troupe.fuse.protocol.ReplyHeader;
import io.troupe.fuse.protocol.Roots;
import io.troupe.fuse.protocol.StoreOut;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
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
public final class Notifier {
  /** Each can wait for a request in flight; further notifications take turns. */
  private static final int THREADS = 128;

  /** FUSE_NOTIFY_RESEND */
  private static final int RESEND = 7;

  private final ThreadPoolExecutor inTurn =
      pool(1, new LinkedBlockingQueue<>(), (task, pool) -> {});
  private final ThreadPoolExecutor atOnce =
      pool(THREADS, new SynchronousQueue<>(), (task, pool) -> inTurn.execute(task));

  /** Held for reading while the channel is used. */
  private final StampedLock use = new StampedLock();

  private volatile Optional<Channel> channel = Optional.empty();

  private volatile Roots roots = Roots.ONE;
  private volatile long root = FileId.ROOT_INODE;

  private static ThreadPoolExecutor pool(
      int most, BlockingQueue<Runnable> queue, RejectedExecutionHandler full) {
    return new ThreadPoolExecutor(
        0,
        most,
        10,
        TimeUnit.SECONDS,
        queue,
        Thread.ofPlatform().daemon().name("fuse-notify").factory(),
        full);
  }

  /** Sets the root inode numbering. Must be called before the first notification. */
  public void number(Roots as) {
    roots = as;
  }

  /** Sets the directory that is the mount's root. Must be called before the first notification. */
  public void rootIs(long inode) {
    root = inode;
  }

  private long nodeOf(long inode) {
    return roots.nodeOf(inode == root ? FileId.ROOT_INODE : inode);
  }

  public Roots roots() {
    return roots;
  }

  /**
   * Starts sending. Notifications before this call or after {@link #end} are unnecessary and
   * ignored.
   */
  public void begin(Channel to) {
    channel = Optional.of(to);
  }

  /**
   * Invalidates an inode's attributes and ACLs, without blocking.
   *
   * @return false if the kernel does not have the inode, or not yet
   */
  public boolean attributes(long inode) {
    return send(
            InvalInodeOut.CODE,
            InvalInodeOut.BYTES,
            (m, at) -> InvalInodeOut.writeAttributesOnly(m, at, nodeOf(inode)))
        == 0;
  }

  /**
   * Invalidates a name.
   *
   * @param flags see {@link InvalEntryOut}
   * @return whether the kernel has found the name
   */
  public CompletableFuture<Boolean> name(long directory, Name name, int flags) {
    return CompletableFuture.supplyAsync(
        () ->
            send(
                    InvalEntryOut.CODE,
                    InvalEntryOut.bytes(name),
                    (m, at) -> InvalEntryOut.write(m, at, nodeOf(directory), name, flags))
                == 0,
        atOnce);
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
            int headers = ReplyHeader.BYTES + StoreOut.BYTES;
            MemorySegment m = Pages.mapBeforeGuard(headers, arena);
            ReplyHeader.write(m, 0, headers + 1, StoreOut.CODE, 0);
            StoreOut.writeHeader(m, ReplyHeader.BYTES, inode, size - 1, 1);
            int unused = transmit(m, headers + 1, arena);
          }
        },
        atOnce);
  }

  /**
   * Invalidates the attributes and all pages from an offset on.
   *
   * @param from evaluated just before the notification
   */
  CompletableFuture<Void> pages(long inode, LongSupplier from) {
    return CompletableFuture.runAsync(
        () -> {
          int unused =
              send(
                  InvalInodeOut.CODE,
                  InvalInodeOut.BYTES,
                  (m, at) -> InvalInodeOut.write(m, at, inode, from.getAsLong()));
        },
        atOnce);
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
      int bytes = ReplyHeader.BYTES + bodyBytes;
      MemorySegment m = arena.allocate(bytes, Long.BYTES);
      ReplyHeader.write(m, 0, bytes, code, 0);
      body.accept(m, ReplyHeader.BYTES);
      return transmit(m, bytes, arena);
    }
  }

  private int transmit(MemorySegment m, int bytes, Arena arena) {
    long stamp = use.tryReadLock();
    if (stamp == 0) {
      return 0;
    }
    try {
      CallState state = CallState.in(arena.allocate(CallState.BYTES, Long.BYTES));
      return channel.map(c -> c.send(m.address(), bytes, state)).orElse(0);
    } finally {
      use.unlockRead(stamp);
    }
  }

  /**
   * Stops sending. Returns whether all threads have stopped using the channel within the timeout.
   */
  public boolean end(Duration limit) throws InterruptedException {
    channel = Optional.empty();
    return use.tryWriteLock(limit.toNanos(), TimeUnit.NANOSECONDS) != 0;
  }
}
