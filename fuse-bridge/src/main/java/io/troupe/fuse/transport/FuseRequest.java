package io.troupe.fuse.transport;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.libc.ErrnoBuffer;
import io.troupe.fuse.libc.MmapAllocator;
import io.troupe.fuse.protocol.FuseCacheStoreNotification;
import io.troupe.fuse.protocol.FuseInvalidateInodeNotification;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.FuseReplyHeader;
import io.troupe.fuse.protocol.FuseRequestHeader;
import io.troupe.fuse.protocol.FuseWriteRequest;
import io.troupe.fuse.protocol.RootInodeMapping;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A reusable FUSE request, with its buffer and reply channel.
 *
 * <pre>
 *   0                4016                4080           4096
 *   | errno of calls | request header    …            | payload of WRITE, 1 MiB |
 *                                        | reply header | body of the reply       |
 * </pre>
 *
 * The payloads of a WRITE request and a READ reply are page-aligned, so that the kernel moves whole
 * pages. The reply overlaps the request, so an operation must decode its arguments before it writes
 * or exposes the reply body. (A WRITE is answered only after its payload has been stored.)
 *
 * <p>Ownership: the reader fills the buffer and calls the handler. If the handler replies
 * synchronously, the reader reuses the buffer. If it calls {@link #replyWhenDone}, the thread that
 * completes the stage replies, and whichever of the two finishes last recycles the buffer. Only the
 * stages allocate.
 */
public final class FuseRequest {
  /** The largest payload of a READ or WRITE. */
  public static final int MAX_PAYLOAD_BYTES = 1 << 20;

  /** The offset of the reply body. */
  public static final int REPLY_BODY = MmapAllocator.PAGE_BYTES;

  static final int MEMORY_BYTES = MmapAllocator.PAGE_BYTES + MAX_PAYLOAD_BYTES;

  private static final int START = REPLY_BODY - FuseRequestHeader.BYTES - FuseWriteRequest.BYTES;
  private static final int REPLY = REPLY_BODY - FuseReplyHeader.BYTES;

  /** The request header and {@code fuse_write_in}. */
  private static final int WRITE_HEADERS_BYTES = FuseRequestHeader.BYTES + 40;

  /** Includes the header. Large enough to write most small files in one request. */
  private static final int MAX_INLINE_WRITE_BYTES = 128 << 10;

  private static final int ENOENT = 2;
  private static final int ENODEV = 19;
  private static final int ENOTCONN = 107;

  private static final int WITH_READER = 0;
  private static final int READER_LEFT = 1;
  private static final int ANSWERED = 2;

  private static final Logger LOG = LoggerFactory.getLogger(FuseRequest.class);

  private final FuseRequestPool pool;
  private final MemorySegment memory;
  private final ErrnoBuffer state;
  private final AtomicInteger phase = new AtomicInteger(WITH_READER);

  private @Nullable FuseChannel channel;
  private int length;
  private int opcode;
  private long receivedNanos;
  private long unique;
  private long nodeId;
  private long root = FileId.ROOT_INODE;
  private IntConsumer staleListener = thread -> {};
  private Runnable whenReplied = FuseRequest::nothing;
  private boolean replied;
  private boolean handedOver;
  private boolean isResident;

  FuseRequest(FuseRequestPool pool, MemorySegment memory) {
    this.pool = pool;
    this.memory = memory;
    this.state = ErrnoBuffer.in(memory);
  }

  // ---- the request

  public int opcode() {
    return opcode;
  }

  public long nodeId() {
    return inodeOf(nodeId);
  }

  /** Translates a kernel node id to an inode number. */
  public long inodeOf(long node) {
    long inode = RootInodeMapping.inodeOf(node);
    return inode == FileId.ROOT_INODE ? root : inode;
  }

  /** Sets the directory that is the mount's root. */
  public void setRootInode(long inode) {
    root = inode;
  }

  /** See {@link RootInodeMapping}. */
  public boolean targetsFirstRoot() {
    return nodeId == FileId.ROOT_INODE;
  }

  /** Returns the request id, which stays the same if the kernel resends the request. */
  public long id() {
    return unique & Long.MAX_VALUE;
  }

  /** Whether another process has read it before. */
  public boolean isResent() {
    return unique < 0;
  }

  public int uid() {
    return FuseRequestHeader.uid(memory, START);
  }

  public int gid() {
    return FuseRequestHeader.gid(memory, START);
  }

  /** Returns the caller's thread id, or 0 if it is outside this process's PID namespace. */
  public int pid() {
    return FuseRequestHeader.pid(memory, START);
  }

  /** Returns the buffer to which {@link #body()} and {@link #REPLY_BODY} refer. */
  public MemorySegment memory() {
    return memory;
  }

  /** Returns the offset of the request body. */
  public long body() {
    return START + FuseRequestHeader.BYTES;
  }

  /** Returns the offset just past the request's last byte. */
  public long end() {
    return (long) START + length;
  }

  // ---- the reply

  /**
   * Sends a success reply with that many bytes at {@link #REPLY_BODY}.
   *
   * @return false if the request has been aborted, so that the kernel will not use a handle in the
   *     reply
   */
  public boolean reply(int bodyBytes) {
    return transmit(0, bodyBytes);
  }

  /** Sets the listener that gets the caller's thread id before an ESTALE reply. */
  public void onStale(IntConsumer listener) {
    staleListener = listener;
  }

  /** Adds an action that runs once, after the reply has been sent to the kernel. */
  public void onReplied(Runnable action) {
    Runnable earlier = whenReplied;
    whenReplied =
        () -> {
          earlier.run();
          action.run();
        };
  }

  /** Sends an empty success reply. */
  public void replyDone() {
    transmit(0, 0);
  }

  /**
   * Sends an error. The kernel treats ENOENT as final, so it is sent only for missing names. A
   * missing inode gives ESTALE: its name was replaced or removed after the lookup, and the kernel
   * resolves the path again.
   */
  public void fail(Errno errno) {
    boolean stale = errno == Errno.ENOENT && !FuseOpcode.needsExistingEntry(opcode);
    Errno reported = stale ? Errno.ESTALE : errno;
    if (reported == Errno.ESTALE) {
      staleListener.accept(pid());
    }
    transmit(-reported.code(), 0);
  }

  /**
   * Invalidates an inode's attributes before the reply. Only for inodes that this request pins,
   * because the kernel would block on one that it is evicting.
   */
  public void invalidateAttributes(long inode) {
    FuseInvalidateInodeNotification.writeAttributesOnly(memory, REPLY_BODY, inode);
    boolean unused =
        sendNotification(
            FuseInvalidateInodeNotification.CODE, FuseInvalidateInodeNotification.BYTES);
  }

  /**
   * Puts the content of a small file into the page cache, before the reply is written. The kernel
   * locks each page, so no READ or WRITE of the file may be in progress.
   *
   * @return whether the kernel has taken all of it
   */
  public boolean storePages(long inode, MemorySegment content) {
    FuseCacheStoreNotification.write(memory, REPLY_BODY, inode, content);
    return sendNotification(
        FuseCacheStoreNotification.CODE,
        FuseCacheStoreNotification.BYTES + (int) content.byteSize());
  }

  private boolean sendNotification(int code, int bodyBytes) {
    FuseChannel c = channel;
    int bytes = FuseReplyHeader.BYTES + bodyBytes;
    FuseReplyHeader.write(memory, REPLY, bytes, code, 0);
    return c != null && c.send(memory.address() + REPLY, bytes, state) == 0;
  }

  /** Returns a handle for replying after the buffer has been reused. */
  public DeferredFuseReply deferReply() {
    return new DeferredFuseReply(
        Objects.requireNonNull(channel, "cannot reply: this buffer holds no FUSE request"), unique);
  }

  /** Finishes a request that needs no reply, or whose reply is sent separately. */
  public void noReply() {
    replied = true;
    whenReplied.run();
  }

  private static void nothing() {}

  /**
   * Replies when the stage completes, with its value or its error. The handler must not use the
   * request afterwards.
   */
  public <T> void replyWhenDone(
      CompletionStage<Result<T>> stage, FuseReplySender<? super T> sender) {
    // Avoids allocating a dependent stage if the result is already available.
    if (stage instanceof CompletableFuture<Result<T>> future
        && future.isDone()
        && !future.isCompletedExceptionally()) {
      finish(future.resultNow(), sender);
      return;
    }
    CompletionStage<Result<T>> unused =
        stage.whenComplete(
            (result, failure) -> {
              try {
                if (failure != null) {
                  failWithException(failure);
                } else {
                  finish(result, sender);
                }
              } finally {
                if (phase.getAndSet(ANSWERED) == READER_LEFT) {
                  pool.release(this);
                }
              }
            });
    handedOver = true;
  }

  private <T> void finish(Result<T> result, FuseReplySender<? super T> sender) {
    try {
      switch (result) {
        case Result.Ok<T>(T value) -> sender.send(this, value);
        case Result.Failed<T>(Errno errno, String detail) -> {
          if (LOG.isDebugEnabled()) {
            LOG.debug("opcode={} inode={} errno={} detail={}", opcode, nodeId, errno, detail);
          }
          fail(errno);
        }
      }
    } catch (Throwable t) {
      failWithException(t);
    }
  }

  /** Replies with the errno of an {@link FsException}. Other exceptions are logged and give EIO. */
  private void failWithException(Throwable t) {
    Throwable cause = t instanceof CompletionException && t.getCause() != null ? t.getCause() : t;
    if (cause instanceof FsException e && !replied) {
      fail(e.errno());
      return;
    }
    // No stack trace, because the failure may affect every request of a busy mount.
    LOG.error("FUSE request failed: opcode={} inode={} cause={}", opcode, nodeId, cause.toString());
    LOG.debug("FUSE request failed", cause);
    if (!replied) {
      fail(Errno.EIO);
    }
  }

  private boolean transmit(int error, int bodyBytes) {
    if (replied) {
      throw new IllegalStateException("the FUSE request has already been answered");
    }
    replied = true;
    FuseChannel c = channel;
    if (c == null) {
      throw new IllegalStateException("cannot reply: this buffer holds no FUSE request");
    }
    int bytes = FuseReplyHeader.BYTES + bodyBytes;
    FuseReplyHeader.write(memory, REPLY, bytes, error, unique);
    int r = c.send(memory.address() + REPLY, bytes, state);
    if (r < 0 && r != -ENOENT && r != -ENODEV && r != -ENOTCONN) {
      LOG.error(
          "the kernel rejected a FUSE reply: opcode={} inode={} bytes={} errno={}",
          opcode,
          nodeId,
          bytes,
          -r);
    }
    whenReplied.run();
    pool.slowRequests().replied(opcode, nodeId(), -error, receivedNanos);
    long dataBytes =
        opcode == FuseOpcode.WRITE && error == 0 ? length - WRITE_HEADERS_BYTES : bodyBytes;
    pool.activity().add(opcode, pid(), nodeId, dataBytes, receivedNanos, pool.slowRequests().now());
    return r == 0;
  }

  /** Returns the recent requests of the mount that has received this one. */
  public MountActivity.Report mountActivity() {
    return pool.activity().report(pool.slowRequests().now());
  }

  // ---- the pool's side

  /** Whether it arrived at or before that time, and still waits for the file system. */
  boolean isPendingSince(long nanos) {
    return phase.get() == READER_LEFT && receivedNanos - nanos <= 0;
  }

  /** Returns the pages to the kernel until the next use. */
  void releaseMemory() {
    MmapAllocator.discard(memory);
    isResident = false;
  }

  // ---- the reader's side

  /** Waits for a request; false at the end of the channel. */
  boolean receive(FuseChannel from) throws IOException {
    channel = from;
    phase.setRelease(WITH_READER);
    if (!isResident) {
      // A reader that is being killed can still dequeue a request, but cannot take a page fault.
      // The kernel would fail that request with EIO, instead of keeping it for the next process.
      memory.fill((byte) 0);
      isResident = true;
    }
    int n = from.receive(memory.address() + START, MEMORY_BYTES - START, state);
    if (n == FuseChannel.END) {
      return false;
    }
    if (n < FuseRequestHeader.BYTES || FuseRequestHeader.length(memory, START) != n) {
      throw new IOException(
          "the kernel sent a request of " + n + " bytes whose header has a different length");
    }
    receivedNanos = pool.slowRequests().now();
    length = n;
    opcode = FuseRequestHeader.opcode(memory, START);
    unique = FuseRequestHeader.unique(memory, START);
    nodeId = FuseRequestHeader.nodeId(memory, START);
    whenReplied = FuseRequest::nothing;
    replied = false;
    handedOver = false;
    return true;
  }

  /**
   * Whether follow-up tasks run inline on the reader thread. For a close that syncs OSDs, this
   * saves a third of the CPU time of an untar, but it makes fsync a tenth slower. A large write
   * would occupy the reader for longer than it takes to wake another thread.
   */
  private boolean runsInline() {
    return switch (opcode) {
      case FuseOpcode.FSYNC -> false;
      case FuseOpcode.WRITE -> length <= MAX_INLINE_WRITE_BYTES;
      default -> true;
    };
  }

  /** Runs the handler. Returns whether the reader may reuse the buffer for its next request. */
  boolean serve(FuseRequestHandler handler) {
    try {
      if (runsInline() && Thread.currentThread() instanceof CallerRunsThread thread) {
        thread.runInline(() -> handler.handle(this));
      } else {
        handler.handle(this);
      }
    } catch (Throwable t) {
      if (handedOver) {
        LOG.error("the FUSE handler failed after handing off its request", t);
      } else {
        failWithException(t);
      }
    }
    if (handedOver) {
      return phase.getAndSet(READER_LEFT) == ANSWERED;
    }
    if (!replied) {
      failWithException(new IllegalStateException("the FUSE handler did not reply"));
    }
    return true;
  }
}
