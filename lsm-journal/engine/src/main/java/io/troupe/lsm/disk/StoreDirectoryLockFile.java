package io.troupe.lsm.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Locks a directory with a POSIX lock on a file in it. The kernel drops the lock when the process
 * exits, but also when it closes any other descriptor of that file. A process-wide set of locked
 * directories therefore prevents the file from being opened twice.
 */
final class StoreDirectoryLockFile implements Closeable {

  static final String FILE = "LOCK";

  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private final Path directory;
  private final FileChannel channel;

  private StoreDirectoryLockFile(Path directory, FileChannel channel) {
    this.directory = directory;
    this.channel = channel;
  }

  /**
   * Locks a directory.
   *
   * @param shared true for a read-only shared lock, which requires an existing lock file
   */
  static StoreDirectoryLockFile acquire(Path path, boolean shared) throws IOException {
    Path directory = path.toRealPath();
    if (!HELD.add(directory)) {
      throw new IOException(directory + " is open already in this process");
    }
    boolean done = false;
    try {
      Path file = directory.resolve(FILE);
      FileChannel channel =
          shared
              ? FileChannel.open(file, StandardOpenOption.READ)
              : FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      try {
        FileLock lock = channel.tryLock(0, Long.MAX_VALUE, shared);
        if (lock == null) {
          throw new IOException(directory + " is open in another process");
        }
        done = true;
        return new StoreDirectoryLockFile(directory, channel);
      } finally {
        if (!done) {
          channel.close();
        }
      }
    } finally {
      if (!done) {
        HELD.remove(directory);
      }
    }
  }

  /** Whether there is anything to lock: a directory that was never opened has no lock file. */
  static boolean hasLockFile(Path directory) {
    return Files.exists(directory.resolve(FILE));
  }

  @Override
  public void close() throws IOException {
    try {
      channel.close();
    } finally {
      HELD.remove(directory);
    }
  }
}
