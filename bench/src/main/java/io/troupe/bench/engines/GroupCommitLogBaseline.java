package io.troupe.bench.engines;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The baseline for appends: a log in a zero-filled file, with group commit. A writer that finds no
 * leader writes for the whole group, and then makes the first new waiter the leader. There are no
 * checksums and no index.
 */
final class GroupCommitLogBaseline implements BenchKeyValueStore {
  private static final int FILE_BYTES = 512 << 20;

  /** Larger chunks create large folios, in which a small write takes 4 µs instead of 1. */
  private static final int FILL_BYTES = 64 << 10;

  private static final int GROUP_BYTES = 4 << 20;

  /** Writers whose records go out together. */
  private static final class CommitGroup {
    final ByteBuffer bytes = ByteBuffer.allocateDirect(GROUP_BYTES);
    final List<Waiter> waiters = new ArrayList<>();
  }

  private static final class Waiter {
    final Thread thread = Thread.currentThread();
    volatile boolean leads;
    volatile boolean done;
  }

  private final FileChannel file;
  private final boolean sync;
  private final ReentrantLock lock = new ReentrantLock();
  private CommitGroup collecting = new CommitGroup();
  private CommitGroup spare = new CommitGroup();
  private boolean writing;
  private long end;

  private GroupCommitLogBaseline(FileChannel file, boolean sync) {
    this.file = file;
    this.sync = sync;
  }

  static BenchKeyValueStore open(EngineBenchConfig setup) throws IOException {
    FileChannel file = FileChannel.open(setup.directory().resolve("log"), CREATE_NEW, READ, WRITE);
    ByteBuffer zeros = ByteBuffer.allocateDirect(FILL_BYTES);
    for (long at = 0; at < FILE_BYTES; at += FILL_BYTES) {
      write(file, zeros.clear(), at);
    }
    file.force(true);
    return new GroupCommitLogBaseline(file, setup.sync());
  }

  private static void write(FileChannel file, ByteBuffer bytes, long at) throws IOException {
    for (long to = at; bytes.hasRemaining(); ) {
      to += file.write(bytes, to);
    }
  }

  @Override
  public void write(BenchWriteBatch batch) throws IOException {
    Waiter me = new Waiter();
    lock.lock();
    try {
      for (BenchWriteBatch.Operation o : batch.operations()) {
        append(o);
      }
      collecting.waiters.add(me);
      if (!writing) {
        writing = true;
        me.leads = true;
      }
    } finally {
      lock.unlock();
    }
    while (!me.done && !me.leads) {
      LockSupport.park(this);
    }
    if (!me.done) {
      lead();
    }
  }

  private void append(BenchWriteBatch.Operation o) {
    byte[] value = o.value();
    if (value == null) {
      throw new IllegalArgumentException("the append-only log baseline does not support deletes");
    }
    collecting.bytes.putInt(o.key().length).putInt(value.length).put(o.key()).put(value);
  }

  private void lead() throws IOException {
    CommitGroup group = take();
    group.bytes.flip();
    int bytes = group.bytes.remaining();
    write(file, group.bytes, end);
    if (sync) {
      file.force(false);
    }
    end += bytes;
    group.bytes.clear();
    for (Waiter w : group.waiters) {
      w.done = true;
      LockSupport.unpark(w.thread);
    }
    group.waiters.clear();
    passLeadership(group);
  }

  private CommitGroup take() {
    lock.lock();
    try {
      CommitGroup group = collecting;
      collecting = spare;
      return group;
    } finally {
      lock.unlock();
    }
  }

  private void passLeadership(CommitGroup empty) {
    lock.lock();
    try {
      spare = empty;
      if (collecting.waiters.isEmpty()) {
        writing = false;
      } else {
        Waiter next = collecting.waiters.getFirst();
        next.leads = true;
        LockSupport.unpark(next.thread);
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    throw new UnsupportedOperationException(
        "the append-only log baseline does not support point reads");
  }

  /** Visits all records in write order, ignoring the range. */
  @Override
  public void scan(byte[] from, byte[] to, Visitor visitor) throws IOException {
    ByteBuffer bytes = file.map(FileChannel.MapMode.READ_ONLY, 0, end);
    while (bytes.hasRemaining()) {
      byte[] key = new byte[bytes.getInt()];
      byte[] value = new byte[bytes.getInt()];
      bytes.get(key).get(value);
      visitor.accept(key, value);
    }
  }

  @Override
  public void awaitIdle() {}

  @Override
  public void close() throws IOException {
    file.close();
  }
}
