package io.troupe.gateway.nio;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.CompletionHandler;
import java.nio.channels.FileLock;
import java.nio.channels.NonReadableChannelException;
import java.nio.channels.NonWritableChannelException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the calls of a {@link TroupeFileChannel} on an executor. Invalid calls throw at once, and
 * I/O failures go to the handler or future.
 */
final class TroupeAsyncFileChannel extends AsynchronousFileChannel {
  private interface Operation<V> {
    V run() throws IOException;
  }

  /** Completes the future that is passed as the attachment. */
  private static final class ToFuture<V> implements CompletionHandler<V, CompletableFuture<V>> {
    @Override
    public void completed(V result, CompletableFuture<V> future) {
      if (!future.complete(result) && result instanceof FileLock unwanted) {
        try {
          unwanted.release();
        } catch (IOException e) {
          // The future was cancelled, so there is no caller to report to.
        }
      }
    }

    @Override
    public void failed(Throwable failure, CompletableFuture<V> future) {
      future.completeExceptionally(failure);
    }
  }

  /** A lock whose {@link FileLock#acquiredBy} is the asynchronous channel. */
  private static final class AsyncLock extends FileLock {
    private final FileLock held;

    AsyncLock(TroupeAsyncFileChannel owner, FileLock held) {
      super(owner, held.position(), held.size(), held.isShared());
      this.held = held;
    }

    @Override
    public boolean isValid() {
      return held.isValid();
    }

    @Override
    public void release() throws IOException {
      held.release();
    }
  }

  private final TroupeFileChannel channel;
  private final NioOpenMode mode;
  private final Executor executor;

  TroupeAsyncFileChannel(TroupeFileChannel channel, NioOpenMode mode, Executor executor) {
    this.channel = channel;
    this.mode = mode;
    this.executor = executor;
  }

  private <V, A> void submit(
      Operation<V> operation, A attachment, CompletionHandler<V, ? super A> handler) {
    Objects.requireNonNull(handler);
    boolean wasOpen = isOpen();
    executor.execute(
        () -> {
          V result;
          try {
            result = operation.run();
          } catch (ClosedChannelException e) {
            handler.failed(wasOpen ? new AsynchronousCloseException() : e, attachment);
            return;
          } catch (IOException | RuntimeException e) {
            handler.failed(e, attachment);
            return;
          }
          handler.completed(result, attachment);
        });
  }

  @Override
  public <A> void read(
      ByteBuffer buffer, long offset, A attachment, CompletionHandler<Integer, ? super A> handler) {
    TroupeFileChannel.requireNotNegative(offset);
    if (!mode.read()) {
      throw new NonReadableChannelException();
    }
    if (buffer.isReadOnly()) {
      throw new IllegalArgumentException("cannot read into a read-only buffer");
    }
    submit(() -> channel.read(buffer, offset), attachment, handler);
  }

  @Override
  public Future<Integer> read(ByteBuffer buffer, long offset) {
    CompletableFuture<Integer> future = new CompletableFuture<>();
    read(buffer, offset, future, new ToFuture<Integer>());
    return future;
  }

  @Override
  public <A> void write(
      ByteBuffer buffer, long offset, A attachment, CompletionHandler<Integer, ? super A> handler) {
    Objects.requireNonNull(buffer);
    TroupeFileChannel.requireNotNegative(offset);
    if (!mode.write()) {
      throw new NonWritableChannelException();
    }
    submit(() -> channel.write(buffer, offset), attachment, handler);
  }

  @Override
  public Future<Integer> write(ByteBuffer buffer, long offset) {
    CompletableFuture<Integer> future = new CompletableFuture<>();
    write(buffer, offset, future, new ToFuture<Integer>());
    return future;
  }

  @Override
  public <A> void lock(
      long offset,
      long size,
      boolean shared,
      A attachment,
      CompletionHandler<FileLock, ? super A> handler) {
    Objects.requireNonNull(handler);
    NioFileLockTable.ChannelLock reserved;
    try {
      reserved = channel.reserveLock(offset, size, shared);
    } catch (IOException e) {
      executor.execute(() -> handler.failed(e, attachment));
      return;
    }
    NioFileLockTable nioFileLockTable = channel.path().fileSystem().locks();
    Operation<FileLock> acquire = () -> new AsyncLock(this, nioFileLockTable.acquire(reserved));
    try {
      submit(acquire, attachment, handler);
    } catch (RejectedExecutionException e) {
      nioFileLockTable.remove(reserved);
      throw e;
    }
  }

  @Override
  public Future<FileLock> lock(long offset, long size, boolean shared) {
    CompletableFuture<FileLock> future = new CompletableFuture<>();
    lock(offset, size, shared, future, new ToFuture<FileLock>());
    return future;
  }

  @Override
  public @Nullable FileLock tryLock(long offset, long size, boolean shared) throws IOException {
    FileLock held = channel.tryLock(offset, size, shared);
    return held == null ? null : new AsyncLock(this, held);
  }

  @Override
  public long size() throws IOException {
    return channel.size();
  }

  @Override
  public AsynchronousFileChannel truncate(long size) throws IOException {
    channel.truncate(size);
    return this;
  }

  @Override
  public void force(boolean metadata) throws IOException {
    channel.force(metadata);
  }

  @Override
  public boolean isOpen() {
    return channel.isOpen();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
