package io.troupe.bench.scale;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** A disk without a page cache, whose reads each take a fixed time and do not delay each other. */
record SlowReadDisk(Disk disk, Duration delay) implements Disk {
  @Override
  public DiskFile open(String name) throws IOException {
    return new SlowFile(disk.open(name), delay);
  }

  @Override
  public DiskFile create(String name) throws IOException {
    return disk.create(name);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    disk.rename(from, to);
  }

  @Override
  public void delete(String name) throws IOException {
    disk.delete(name);
  }

  @Override
  public List<String> list() throws IOException {
    return disk.list();
  }

  @Override
  public void sync() throws IOException {
    disk.sync();
  }

  @Override
  public long freeBytes() throws IOException {
    return disk.freeBytes();
  }

  @Override
  public long totalBytes() throws IOException {
    return disk.totalBytes();
  }

  @Override
  public boolean link(String name, Disk target) throws IOException {
    return disk.link(name, target);
  }

  @Override
  public Closeable lock() throws IOException {
    return disk.lock();
  }

  private record SlowFile(DiskFile file, Duration delay) implements DiskFile {
    @Override
    public int read(long offset, ByteBuffer target) throws IOException {
      long end = System.nanoTime() + delay.toNanos();
      while (end - System.nanoTime() > 0) {
        LockSupport.parkNanos(end - System.nanoTime());
      }
      return file.read(offset, target);
    }

    @Override
    public void write(long offset, ByteBuffer source) throws IOException {
      file.write(offset, source);
    }

    @Override
    public void force() throws IOException {
      file.force();
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public void truncate(long size) throws IOException {
      file.truncate(size);
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
