package io.troupe.transport;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;

/**
 * The file on which a client's poller sleeps, so that OSDs in other processes can wake it. Its
 * directory is named like a driver's, so the same cleanup removes it after the process is killed.
 */
final class ClientWakeupFile implements AutoCloseable {
  private final Path directory;
  private final FileChannel lock;

  private ClientWakeupFile(Path directory, FileChannel lock) {
    this.directory = directory;
    this.lock = lock;
  }

  /** Switches the poller to a file-based signal; empty if that is not possible. */
  static Optional<ClientWakeupFile> of(PollerIdleStrategy poller, Path base) {
    if (!Futex.isAvailable()) {
      return Optional.empty();
    }
    Path directory = MediaDriverDirectories.uniquePath(base);
    try {
      Files.createDirectory(directory);
      ClientWakeupFile created =
          new ClientWakeupFile(directory, MediaDriverDirectories.lock(directory));
      poller.useSignal(WakeupSignal.FutexSignal.create(created.file()));
      return Optional.of(created);
    } catch (IOException | UncheckedIOException e) {
      IoUtil.delete(directory.toFile(), true);
      return Optional.empty();
    }
  }

  Path file() {
    return directory.resolve("wake");
  }

  @Override
  public void close() {
    IoUtil.delete(directory.toFile(), true);
    CloseHelper.quietClose(lock);
  }
}
