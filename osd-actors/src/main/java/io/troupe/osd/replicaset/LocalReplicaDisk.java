package io.troupe.osd.replicaset;

import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.osd.replicaset.ReplicaDiskHealthMonitor.Operation;
import io.troupe.osd.store.SegmentDisk;
import io.troupe.osd.store.SegmentFileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntConsumer;

/**
 * This node's segments of one set, whether it is master or follower. All access passes through
 * here, so it knows which blocks have become durable in this process, and how the disk is doing.
 * Thread-safe.
 */
public final class LocalReplicaDisk implements SegmentDisk {
  /** About 1.5 MiB. A forgotten range only has to be verified by reading it. */
  private static final int MAX_RANGES = 16_384;

  private static final String PROBE_NOTE = "probe";

  private interface DiskCall<T> {
    T run() throws IOException;
  }

  private interface DiskAction {
    void run() throws IOException;
  }

  private final SegmentDisk disk;
  private final ReplicaDiskHealthMonitor health = new ReplicaDiskHealthMonitor();
  private final AtomicLong incarnation;

  /** Guards changes of the directory, and is held while they wait for the disk. */
  private final Object directory = new Object();

  private final Object watermarkLock = new Object();
  private final ReentrantLock probing = new ReentrantLock();
  private final AtomicBoolean hasReadError = new AtomicBoolean();
  private final Set<Runnable> retirementListeners = ConcurrentHashMap.newKeySet();
  private volatile boolean isRetired;
  private volatile IntConsumer writeListener = segment -> {};

  /** Guarded by this. It is replaced when the directory is, so that old files no longer count. */
  private LongRangeSet durable = new LongRangeSet();

  /**
   * Wraps the set's directory.
   *
   * @param incarnation differs from those of all earlier processes
   */
  public LocalReplicaDisk(SegmentDisk disk, long incarnation) {
    this.disk = disk;
    this.incarnation = new AtomicLong(incarnation);
  }

  /** Changes whenever unsynced writes may have been lost. */
  public long incarnation() {
    return incarnation.get();
  }

  ReplicaDiskHealthMonitor health() {
    return health;
  }

  /**
   * The listener receives the segment after each write, even a failed one, on the writer's thread.
   */
  void setWriteListener(IntConsumer listener) {
    writeListener = listener;
  }

  /** Serializes changes of the watermark. */
  Object watermarkLock() {
    return watermarkLock;
  }

  /** Whether all of a range was written and then synced. */
  synchronized boolean isDurable(long from, long below) {
    return durable.covers(from, below);
  }

  synchronized void forgetBelow(long location) {
    durable.remove(0, location);
  }

  /** The directory was emptied or replaced under this process. */
  synchronized void forgetAll() {
    durable = new LongRangeSet();
    incarnation.incrementAndGet();
  }

  /**
   * Distinguishes a bad sector from an outage of the whole disk, by a synced write. An idle disk
   * shows no other error, and peers would declare lost every block that they cannot read from it.
   *
   * @throws IOException until the disk works again
   */
  void probeAfterReadError() throws IOException {
    try {
      if (!probing.tryLock(1, TimeUnit.SECONDS)) {
        throw new IOException(name() + " does not respond");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for " + name(), e);
    }
    try {
      if (hasReadError.getAndSet(false)) {
        writeNote(PROBE_NOTE, new byte[1]);
      }
    } catch (NoSpaceException e) {
      // A full disk still works.
    } catch (IOException e) {
      hasReadError.set(true);
      throw e;
    } finally {
      probing.unlock();
    }
  }

  /** Ends all changes of the directory: a late watermark would vouch for deleted segments. */
  void retire() {
    synchronized (directory) {
      isRetired = true;
    }
    retirementListeners.forEach(Runnable::run);
  }

  /**
   * The listener must have its files closed, because an open file keeps its space when it is
   * deleted.
   */
  void addRetirementListener(Runnable listener) {
    retirementListeners.add(listener);
    if (isRetired) {
      listener.run();
    }
  }

  void removeRetirementListener(Runnable listener) {
    retirementListeners.remove(listener);
  }

  boolean isRetired() {
    return isRetired;
  }

  private <T> T change(DiskCall<T> call) throws IOException {
    synchronized (directory) {
      if (isRetired) {
        throw new IOException("this node has left the replica set stored in " + name());
      }
      health.begins(Operation.SYNC);
      try {
        return call.run();
      } catch (IOException e) {
        throw recordFailure(e);
      } finally {
        health.ends(Operation.SYNC);
      }
    }
  }

  private void alter(DiskAction action) throws IOException {
    var unused =
        change(
            () -> {
              action.run();
              return true;
            });
  }

  private IOException recordFailure(IOException e) {
    if (!(e instanceof NoSpaceException || e instanceof ClosedChannelException)) {
      health.failed(e);
    }
    return e;
  }

  @Override
  public boolean isReplicated() {
    return true;
  }

  @Override
  public SegmentFileHandle open(int id) throws IOException {
    if (isRetired) { // the directory may belong to a later membership
      throw new IOException("this node has left the replica set stored in " + name());
    }
    return tracked(id, disk.open(id));
  }

  @Override
  public SegmentFileHandle create(int id) throws IOException {
    return tracked(id, change(() -> disk.create(id)));
  }

  @Override
  public SegmentFileHandle openOrCreate(int id) throws IOException {
    return tracked(id, change(() -> disk.openOrCreate(id)));
  }

  @Override
  public void delete(int id) throws IOException {
    alter(() -> disk.delete(id));
  }

  @Override
  public void writeNote(String note, byte[] bytes) throws IOException {
    alter(() -> disk.writeNote(note, bytes));
  }

  @Override
  public void removeNote(String note) throws IOException {
    alter(() -> disk.removeNote(note));
  }

  @Override
  public Optional<byte[]> readNote(String note) throws IOException {
    return disk.readNote(note);
  }

  @Override
  public String name() {
    return disk.name();
  }

  @Override
  public List<Integer> list() throws IOException {
    return disk.list();
  }

  @Override
  public boolean has(int id) throws IOException {
    return disk.has(id);
  }

  @Override
  public long freeBytes() throws IOException {
    return disk.freeBytes();
  }

  @Override
  public long totalBytes() throws IOException {
    return disk.totalBytes();
  }

  private synchronized SegmentFileHandle tracked(int id, SegmentFileHandle file) {
    return new TrackedFile(id, file, durable);
  }

  /** Vouches for its own writes, unless any sync has failed between them and their sync. */
  private final class TrackedFile implements SegmentFileHandle {
    private final int id;
    private final SegmentFileHandle file;
    private final LongRangeSet synced;
    private LongRangeSet unsynced = new LongRangeSet();

    /** The incarnation in which the unsynced ranges were written. */
    private long writtenIn;

    TrackedFile(int id, SegmentFileHandle file, LongRangeSet synced) {
      this.id = id;
      this.file = file;
      this.synced = synced;
    }

    private void watched(Operation operation, DiskAction action) throws IOException {
      health.begins(operation);
      try {
        action.run();
      } catch (IOException e) {
        if (operation != Operation.READ) {
          throw recordFailure(e);
        }
        hasReadError.set(true); // a bad sector is repaired, and is no fault of the disk
        throw e;
      } finally {
        health.ends(operation);
      }
    }

    @Override
    public void write(long offset, ByteBuffer from) throws IOException {
      store(offset, from.remaining(), () -> file.write(offset, from));
    }

    @Override
    public void writeThrough(long offset, ByteBuffer from) throws IOException {
      store(offset, from.remaining(), () -> file.writeThrough(offset, from));
    }

    private void store(long offset, int bytes, DiskAction write) throws IOException {
      long before = incarnation();
      try {
        watched(Operation.WRITE, write);
      } finally {
        writeListener.accept(id);
      }
      synchronized (this) {
        if (before != writtenIn) {
          unsynced = new LongRangeSet();
          writtenIn = before;
        }
        unsynced.add(
            ReplicatedSegmentFile.location(id, offset),
            ReplicatedSegmentFile.location(id, offset + bytes));
        unsynced.limit(MAX_RANGES);
      }
    }

    private synchronized LongRangeSet takeUnsynced() {
      LongRangeSet taken = writtenIn == incarnation() ? unsynced : new LongRangeSet();
      unsynced = new LongRangeSet();
      return taken;
    }

    @Override
    public void force() throws IOException {
      long before = incarnation();
      LongRangeSet taken = takeUnsynced();
      try {
        watched(Operation.SYNC, file::force);
      } catch (IOException e) {
        incarnation.incrementAndGet();

        throw e;
      }
      if (!taken.isEmpty() && before == incarnation()) {
        health.stored();
        synchronized (LocalReplicaDisk.this) {
          synced.addAll(taken);
          synced.limit(MAX_RANGES);
        }
      }
    }

    @Override
    public void read(long offset, ByteBuffer into) throws IOException {
      watched(Operation.READ, () -> file.read(offset, into));
    }

    @Override
    public void readFromDisk(long offset, ByteBuffer into) throws IOException {
      watched(Operation.READ, () -> file.readFromDisk(offset, into));
    }

    @Override
    public String name() {
      return file.name();
    }

    @Override
    public void beginWriteOut(long offset, long length) {
      file.beginWriteOut(offset, length);
    }

    @Override
    public void writeOutAndEvict(long offset, long length) {
      file.writeOutAndEvict(offset, length);
    }

    @Override
    public void punch(long offset, long length) throws IOException {
      file.punch(offset, length);
    }

    @Override
    public long sizeBytes() throws IOException {
      return file.sizeBytes();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
