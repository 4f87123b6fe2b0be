package io.troupe.backup;

import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.DestinationFullException;
import io.troupe.backup.destination.UnreadableFileException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Gives a destination in memory the faults of a disk: a capacity, and bad sectors. */
final class FaultyDestination implements Destination {
  /** The offset of an unreadable byte, by file. */
  final Map<String, Integer> badSectors = new ConcurrentHashMap<>();

  /** Bad sectors become readable after this many failed reads. */
  final AtomicLong failedReadsLeft = new AtomicLong(Long.MAX_VALUE);

  private final MemoryDestination disk;
  private long capacityBytes = Long.MAX_VALUE;

  FaultyDestination(MemoryDestination disk) {
    this.disk = disk;
  }

  synchronized void leaveFree(long bytes) {
    capacityBytes = usedBytes() + bytes;
  }

  private long usedBytes() {
    return disk.files.values().stream().mapToLong(content -> content.length).sum();
  }

  @Override
  public synchronized boolean create(String name, byte[] content, int length) {
    if (usedBytes() + length > capacityBytes) {
      throw new DestinationFullException(this, new IOException("No space left on device"));
    }
    return disk.create(name, content, length);
  }

  @Override
  public void replace(String name, byte[] content) {
    disk.replace(name, content);
  }

  @Override
  public Optional<byte[]> read(String name) {
    return read(name, 0, Integer.MAX_VALUE);
  }

  @Override
  public Optional<byte[]> read(String name, long offset, int length) {
    int bad = badSectors.getOrDefault(name, -1);
    if (bad >= offset && bad < offset + length && failedReadsLeft.getAndDecrement() > 0) {
      throw new UnreadableFileException("cannot read " + name, new IOException("bad sector"));
    }
    return disk.read(name, offset, length);
  }

  @Override
  public List<StoredFile> list(String folder) {
    return disk.list(folder);
  }

  @Override
  public void delete(String name) {
    disk.delete(name);
  }

  @Override
  public String toString() {
    return disk.toString();
  }
}
