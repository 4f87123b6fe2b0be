package io.troupe.osd.store;

import io.troupe.actors.replica.ByteRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens segment files on demand, and closes idle ones by the clock algorithm. A file stays open
 * while a commit may still need its writes: only that handle knows what the other members must
 * sync, and is certain to report a failed write-out. Thread-safe.
 */
final class OpenSegmentCache {
  private static final Logger LOG = LoggerFactory.getLogger(OpenSegmentCache.class);

  private interface FileCall<T> {
    T apply(SegmentFileHandle file) throws IOException;
  }

  private interface FileAction {
    void apply(SegmentFileHandle file) throws IOException;
  }

  private final SegmentDisk disk;
  private final int capacity;
  private final IntSupplier firstUnsettled;
  private final Queue<CachedFile> open = new ConcurrentLinkedQueue<>();

  /**
   * Creates an empty cache.
   *
   * @param firstUnsettled the lowest segment that may have blocks which await their commit
   */
  OpenSegmentCache(SegmentDisk disk, int capacity, IntSupplier firstUnsettled) {
    this.disk = disk;
    this.capacity = capacity;
    this.firstUnsettled = firstUnsettled;
  }

  /** Returns a handle of an existing segment, without opening it. */
  SegmentFileHandle handleOf(int id) {
    return new CachedFile(id);
  }

  /** Takes over a file that is already open. */
  SegmentFileHandle adopt(int id, SegmentFileHandle file) {
    CachedFile cached = new CachedFile(id);
    cached.file = file;
    admit(cached);
    return cached;
  }

  private void admit(CachedFile opened) {
    int size = open.size();
    int below = size < capacity ? 0 : firstUnsettled.getAsInt();
    for (int tries = 2 * size; tries > 0 && size >= capacity; tries--) {
      CachedFile oldest = open.poll();
      if (oldest == null || (oldest.id < below && oldest.tryEvict())) {
        size--;
      } else {
        open.add(oldest);
      }
    }
    open.add(opened);
  }

  private final class CachedFile implements SegmentFileHandle {
    private final int id;

    /** Guards the other fields. Held while the file is opened, but not during its I/O. */
    private final ReentrantLock lock = new ReentrantLock();

    private @Nullable SegmentFileHandle file;
    private int users;
    private boolean wasUsed;
    private boolean isClosed;

    CachedFile(int id) {
      this.id = id;
    }

    private SegmentFileHandle acquire() throws IOException {
      lock.lock();
      try {
        SegmentFileHandle opened = file;
        if (opened == null) {
          if (isClosed) {
            throw new ClosedChannelException();
          }
          opened = disk.open(id);
          file = opened;
          admit(this);
        }
        users++;
        wasUsed = true;
        return opened;
      } finally {
        lock.unlock();
      }
    }

    private <T> T call(FileCall<T> call) throws IOException {
      SegmentFileHandle opened = acquire();
      try {
        return call.apply(opened);
      } finally {
        release();
      }
    }

    private void run(FileAction action) throws IOException {
      SegmentFileHandle opened = acquire();
      try {
        action.apply(opened);
      } finally {
        release();
      }
    }

    private void release() {
      lock.lock();
      try {
        users--;
      } finally {
        lock.unlock();
      }
    }

    boolean tryEvict() {
      if (!lock.tryLock()) {
        return false;
      }
      try {
        if (users > 0 || wasUsed) {
          wasUsed = false;
          return false;
        }
        SegmentFileHandle idle = file;
        file = null;
        if (idle != null) {
          idle.close();
        }
      } catch (IOException e) {
        LOG.warn(
            "objects={} segment={} event=not-closed cause=\"{}\"", disk.name(), id, e.getMessage());
      } finally {
        lock.unlock();
      }
      return true;
    }

    @Override
    public String name() {
      try {
        return call(SegmentFileHandle::name);
      } catch (IOException e) {
        return disk.name() + "/" + DirectorySegmentDisk.file(id);
      }
    }

    @Override
    public void write(long offset, ByteBuffer from) throws IOException {
      run(f -> f.write(offset, from));
    }

    @Override
    public void read(long offset, ByteBuffer into) throws IOException {
      run(f -> f.read(offset, into));
    }

    @Override
    public void readFromDisk(long offset, ByteBuffer into) throws IOException {
      run(f -> f.readFromDisk(offset, into));
    }

    @Override
    public boolean isKnownToHold(long offset, long length) {
      try {
        return call(f -> f.isKnownToHold(offset, length));
      } catch (IOException e) {
        return false;
      }
    }

    /**
     * If the file cannot be opened, the other replicas count as unreachable, and not as damaged.
     */
    @Override
    public List<RemoteReplica> copies() {
      try {
        return call(SegmentFileHandle::copies);
      } catch (IOException e) {
        RemoteReplica unreachable =
            (offset, into) -> {
              throw new ReplicaUnreachableException(false, e);
            };
        return disk.isReplicated() ? List.of(unreachable) : List.of();
      }
    }

    @Override
    public void repair(long offset, ByteBuffer good) throws IOException {
      run(f -> f.repair(offset, good));
    }

    @Override
    public void force() throws IOException {
      run(SegmentFileHandle::force);
    }

    @Override
    public void beginWriteOut(long offset, long length) {
      try {
        run(f -> f.beginWriteOut(offset, length));
      } catch (IOException e) {
        // Only a file without pending writes can be closed.
      }
    }

    @Override
    public void writeOutAndEvict(long offset, long length) {
      try {
        run(f -> f.writeOutAndEvict(offset, length));
      } catch (IOException e) {
        // Only a file without pending writes can be closed.
      }
    }

    @Override
    public void punch(long offset, long length) throws IOException {
      run(f -> f.punch(offset, length));
    }

    @Override
    public void punch(List<ByteRange> ranges) throws IOException {
      run(f -> f.punch(ranges));
    }

    @Override
    public long sizeBytes() throws IOException {
      return call(SegmentFileHandle::sizeBytes);
    }

    @Override
    public void close() throws IOException {
      lock.lock();
      try {
        isClosed = true;
        if (file != null) {
          open.remove(this);
          file.close();
        }
      } finally {
        lock.unlock();
      }
    }
  }
}
