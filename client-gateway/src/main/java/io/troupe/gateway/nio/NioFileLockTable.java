package io.troupe.gateway.nio;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.LockOwner;
import io.troupe.gateway.fs.InodeFileSystem;
import java.io.IOException;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.FileLock;
import java.nio.channels.FileLockInterruptionException;
import java.nio.channels.OverlappingFileLockException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the byte-range locks of this process's channels. Mounts and other clients see the process
 * as a single lock owner.
 */
final class NioFileLockTable {
  /** The lock owner that represents this process in its client. */
  private static final LockOwner PROCESS = new LockOwner(0, 1, false);

  /**
   * Retry interval if the cluster grants all locks of a file to one client until that client closes
   * it.
   */
  private static final long RETRY_MILLIS = 250;

  /** A lock that a channel of this process holds or requests. */
  static final class ChannelLock extends FileLock {
    private final NioFileLockTable nioFileLockTable;
    private final TroupeFileChannel channel;
    private final long request;
    private final AtomicBoolean isReleased = new AtomicBoolean();

    /** Set by the thread that requests the lock, or by a close that comes first. */
    private final AtomicBoolean isClaimed = new AtomicBoolean();

    /** Until this is set, the requesting thread is responsible for releasing the lock. */
    private volatile boolean isAnswered;

    ChannelLock(
        NioFileLockTable nioFileLockTable,
        TroupeFileChannel channel,
        long request,
        long offset,
        long size,
        boolean shared) {
      super(channel, offset, size, shared);
      this.nioFileLockTable = nioFileLockTable;
      this.channel = channel;
      this.request = request;
    }

    /** The last byte. */
    long end() {
      long endExclusive = position() + size();
      return endExclusive < 0 ? Long.MAX_VALUE : endExclusive - 1;
    }

    io.troupe.actors.locks.Lock toClusterLock() {
      return new io.troupe.actors.locks.Lock(PROCESS, 0, !isShared(), position(), end(), 0);
    }

    @Override
    public boolean isValid() {
      return !isReleased.get() && channel.isOpen();
    }

    @Override
    public void release() throws IOException {
      channel.requireOpen();
      nioFileLockTable.release(this);
    }
  }

  private final InodeFileSystem fs;
  private final Map<Long, List<ChannelLock>> held = new HashMap<>();
  private final AtomicLong requests = new AtomicLong();

  NioFileLockTable(InodeFileSystem fs) {
    this.fs = fs;
  }

  /** Acquires a reserved lock, and blocks while another owner has a conflicting one. */
  FileLock acquire(ChannelLock lock) throws IOException {
    claim(lock);
    TroupeFileChannel channel = lock.channel;
    boolean locked = false;
    try {
      Result<Boolean> answer = requestLock(lock, true);
      while (answer instanceof Result.Failed<Boolean> f && f.errno() == Errno.ENOLCK) {
        pause();
        answer = requestLock(lock, true);
      }
      lock.isAnswered = true;
      requireOpen(channel, answer);
      NioErrorMapper.value(answer, channel.path());
      locked = true;
      return lock;
    } finally {
      if (!locked) {
        release(lock);
      }
    }
  }

  /** Returns null if another owner has a conflicting lock. */
  @Nullable FileLock tryLock(TroupeFileChannel channel, long offset, long size, boolean shared)
      throws IOException {
    ChannelLock lock = reserve(channel, offset, size, shared);
    claim(lock);
    boolean locked = false;
    try {
      Result<Boolean> answer = requestLock(lock, false);
      if (answer instanceof Result.Failed<Boolean> f
          && (f.errno() == Errno.EAGAIN || f.errno() == Errno.ENOLCK)) {
        return null;
      }
      lock.isAnswered = true;
      requireOpen(channel, answer);
      NioErrorMapper.value(answer, channel.path());
      locked = true;
      return lock;
    } finally {
      if (!locked) {
        release(lock);
      }
    }
  }

  private static void claim(ChannelLock lock) throws AsynchronousCloseException {
    if (lock.isClaimed.getAndSet(true)) {
      throw new AsynchronousCloseException();
    }
  }

  private Result<Boolean> requestLock(ChannelLock lock, boolean waits) throws IOException {
    CompletableFuture<Result<Boolean>> answer =
        fs.locks()
            .lock(lock.channel.inode(), lock.toClusterLock(), waits, lock.request)
            .toCompletableFuture();
    if (!lock.channel.isOpen()) { // a concurrent close may have missed this request
      fs.locks().giveUp(lock.request);
    }
    try {
      return answer.get();
    } catch (InterruptedException e) {
      fs.locks().giveUp(lock.request);
      Thread.currentThread().interrupt();
      throw new FileLockInterruptionException();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
  }

  private static void pause() throws IOException {
    try {
      Thread.sleep(RETRY_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FileLockInterruptionException();
    }
  }

  private static void requireOpen(TroupeFileChannel channel, Result<Boolean> answer)
      throws IOException {
    if (!channel.isOpen() || answer.equals(Result.failed(Errno.EINTR))) {
      throw new AsynchronousCloseException();
    }
  }

  /** Reserves a range within this process. The caller must acquire or remove the lock. */
  synchronized ChannelLock reserve(
      TroupeFileChannel channel, long offset, long size, boolean shared) {
    // size 0 means up to any end of the file
    long length = size == 0 ? Long.MAX_VALUE - offset : size;
    ChannelLock lock =
        new ChannelLock(this, channel, requests.incrementAndGet(), offset, length, shared);
    List<ChannelLock> others = held.computeIfAbsent(channel.inode(), inode -> new ArrayList<>());
    for (ChannelLock other : others) {
      if (other.overlaps(lock.position(), lock.size())) {
        throw new OverlappingFileLockException();
      }
    }
    others.add(lock);
    return lock;
  }

  /**
   * Unlocks at most once, because the range may have a new owner afterwards. It stays reserved
   * locally until the unlock completes.
   */
  private void release(ChannelLock lock) throws IOException {
    if (!lock.isReleased.compareAndSet(false, true)) {
      return;
    }
    try {
      lock.channel.path().fileSystem().awaitWrites(lock.channel.inode());
      NioErrorMapper.value(
          fs.locks().unlock(lock.channel.inode(), PROCESS, lock.position(), lock.end()),
          lock.channel.path());
    } finally {
      remove(lock);
    }
  }

  synchronized void remove(ChannelLock lock) {
    held.computeIfPresent(
        lock.channel.inode(),
        (inode, locks) -> {
          locks.remove(lock);
          return locks.isEmpty() ? null : locks;
        });
  }

  /** Releases the locks of a closing channel, and cancels its pending lock requests. */
  void releaseAll(TroupeFileChannel channel) throws IOException {
    List<ChannelLock> all;
    synchronized (this) {
      all =
          held.getOrDefault(channel.inode(), List.of()).stream()
              .filter(l -> l.channel == channel)
              .toList();
    }
    for (ChannelLock lock : all) {
      if (!lock.isClaimed.getAndSet(true)) {
        remove(lock); // its task is still queued, and may never run
      } else if (lock.isAnswered) {
        release(lock);
      } else {
        fs.locks().giveUp(lock.request);
      }
    }
  }
}
