package io.troupe.fuse.ops;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.libc.ErrnoBuffer;
import io.troupe.fuse.protocol.FuseReplyHeader;
import io.troupe.fuse.protocol.FuseRequestHeader;
import io.troupe.fuse.transport.FuseChannel;
import io.troupe.fuse.transport.FuseRequestHandler;
import io.troupe.fuse.transport.FuseRequestPool;
import io.troupe.fuse.transport.FuseRequestReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A fake kernel that sends requests through an in-memory channel and collects the replies. */
final class FakeFuseKernel implements AutoCloseable {
  /** A reply or notification. */
  record Reply(int error, long unique, MemorySegment body) {}

  private static final byte[] END = {};
  private static final int PID_AT = 32;

  private final BlockingQueue<byte[]> requests = new LinkedBlockingQueue<>();
  private final BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
  private final FuseRequestPool pool = new FuseRequestPool(4);
  private final Thread thread;
  private volatile int sendResult;
  private int pid;
  private long unique = 100;

  FakeFuseKernel(FuseRequestHandler handler) {
    thread =
        new CallerRunsThread(
            new FuseRequestReader(new QueueChannel(), pool, handler), "reader", true);
    thread.start();
  }

  /** Returns a channel for notifications, which arrive among the replies. */
  FuseChannel channel() {
    return new QueueChannel();
  }

  /** Sets the return value of later sends on the channel. */
  void setSendResult(int result) {
    sendResult = result;
  }

  /**
   * Sets the thread id of later requests. It is initially 0, as for a caller in another PID
   * namespace.
   */
  void setCallerThread(int thread) {
    pid = thread;
  }

  /** Sends a request and takes the reply. */
  Reply call(int opcode, long nodeId, Object... parts) {
    send(opcode, nodeId, parts);
    return reply();
  }

  void send(int opcode, long nodeId, Object... parts) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    ByteBuffer number = ByteBuffer.allocate(8).order(ByteOrder.nativeOrder());
    for (Object part : parts) {
      switch (part) {
        case Integer i -> body.write(number.clear().putInt(i).array(), 0, 4);
        case Long l -> body.write(number.clear().putLong(l).array(), 0, 8);
        case String s -> body.writeBytes((s + "\0").getBytes(StandardCharsets.UTF_8));
        case byte[] b -> body.writeBytes(b);
        default -> throw new IllegalArgumentException(part.toString());
      }
    }
    MemorySegment m = MemorySegment.ofArray(new byte[FuseRequestHeader.BYTES + body.size()]);
    FuseRequestHeader.write(m, 0, (int) m.byteSize(), opcode, unique++, nodeId, 1000, 2000);
    m.set(ValueLayout.JAVA_INT_UNALIGNED, PID_AT, pid);
    MemorySegment.copy(
        body.toByteArray(), 0, m, ValueLayout.JAVA_BYTE, FuseRequestHeader.BYTES, body.size());
    requests.add(m.toArray(ValueLayout.JAVA_BYTE));
  }

  Reply reply() {
    try {
      Reply r = replies.poll(10, TimeUnit.SECONDS);
      if (r == null) {
        throw new AssertionError("no reply within 10 s");
      }
      return r;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() {
    requests.add(END);
    try {
      thread.join(10_000);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    if (thread.isAlive()) {
      throw new AssertionError("the reader does not end");
    }
    pool.close();
  }

  private final class QueueChannel implements FuseChannel {
    @Override
    @SuppressWarnings("restricted")
    public int receive(long address, int capacity, ErrnoBuffer state) throws IOException {
      try {
        byte[] request = requests.take();
        if (request.length == 0) {
          return FuseChannel.END;
        }
        MemorySegment.copy(
            request,
            0,
            MemorySegment.ofAddress(address).reinterpret(capacity),
            ValueLayout.JAVA_BYTE,
            0,
            request.length);
        return request.length;
      } catch (InterruptedException e) {
        throw new IOException(e);
      }
    }

    @Override
    @SuppressWarnings("restricted")
    public int send(long address, int length, ErrnoBuffer state) {
      MemorySegment copy =
          MemorySegment.ofArray(
              MemorySegment.ofAddress(address).reinterpret(length).toArray(ValueLayout.JAVA_BYTE));
      replies.add(
          new Reply(
              FuseReplyHeader.error(copy, 0),
              FuseReplyHeader.unique(copy, 0),
              copy.asSlice(FuseReplyHeader.BYTES)));
      return sendResult;
    }

    @Override
    public void disconnect() {}

    @Override
    public void close() {}
  }
}
