package io.troupe.backup;

import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.DestinationFullException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A destination in memory, which can fail all changes from some point on, as a crash or a full disk
 * does.
 */
final class MemoryDestination implements Destination {
  final NavigableMap<String, byte[]> files = new ConcurrentSkipListMap<>();
  private final AtomicLong changesLeft = new AtomicLong(Long.MAX_VALUE);

  MemoryDestination copy() {
    MemoryDestination copy = new MemoryDestination();
    copy.files.putAll(files);
    return copy;
  }

  /**
   * Lets this many further files be created or deleted. Locks are exempt, because a dead process's
   * lock does not count.
   */
  void failAfter(long changes) {
    changesLeft.set(changes);
  }

  private void change(String name) {
    if (!name.startsWith("locks/") && changesLeft.getAndDecrement() <= 0) {
      throw new DestinationFullException(this, new IOException("injected"));
    }
  }

  long bytesIn(String folder) {
    return list(folder).stream().mapToLong(StoredFile::sizeBytes).sum();
  }

  String largestPack() {
    return list("packs").stream()
        .max(Comparator.comparingLong(StoredFile::sizeBytes))
        .orElseThrow()
        .name();
  }

  void flipBit(String name) {
    byte[] bytes = read(name).orElseThrow();
    bytes[bytes.length / 2] ^= 1;
    files.put(name, bytes);
  }

  @Override
  public boolean create(String name, byte[] content, int length) {
    change(name);
    return files.putIfAbsent(name, Arrays.copyOf(content, length)) == null;
  }

  @Override
  public void replace(String name, byte[] content) {
    change(name);
    files.put(name, content.clone());
  }

  @Override
  public Optional<byte[]> read(String name) {
    return Optional.ofNullable(files.get(name)).map(byte[]::clone);
  }

  @Override
  public Optional<byte[]> read(String name, long offset, int length) {
    return Optional.ofNullable(files.get(name))
        .map(
            bytes ->
                Arrays.copyOfRange(
                    bytes,
                    (int) Math.min(offset, bytes.length),
                    (int) Math.min(offset + length, bytes.length)));
  }

  @Override
  public List<StoredFile> list(String folder) {
    return files.subMap(folder + "/", folder + "0").entrySet().stream()
        .map(file -> new StoredFile(file.getKey(), file.getValue().length))
        .toList();
  }

  @Override
  public void delete(String name) {
    change(name);
    files.remove(name);
  }

  @Override
  public String toString() {
    return "DEST";
  }
}
