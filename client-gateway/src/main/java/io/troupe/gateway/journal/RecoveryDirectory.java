package io.troupe.gateway.journal;

import com.sun.security.auth.module.UnixSystem;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, locks, finds and adopts one kind of the local files in which mounts keep unflushed
 * changes. A process locks its files, so a file without a lock is a dead mount's. Other users may
 * write to the directory, so only the current user's files are opened.
 *
 * @param <F> an open file; closing its channel closes it
 * @param prefix of the files' names, which end with a {@link ProcessFileTag} and a {@link
 *     HolderFileTag}
 * @param kind names such a file in log events
 * @param contents describes what such a file holds, for the log
 * @param isInitialized tests a file's size; the creator of a shorter file may be about to lock it
 */
public record RecoveryDirectory<F>(
    Path directory,
    String prefix,
    String kind,
    String contents,
    LongPredicate isInitialized,
    Opener<F> opener,
    Function<F, FileChannel> channel) {
  private static final Logger LOG = LoggerFactory.getLogger(RecoveryDirectory.class);

  /** Opens an existing file for reading and writing. */
  public interface Opener<F> {
    F open(Path path) throws IOException;
  }

  /** Writes or reads the format of a file that this process has acquired. */
  public interface Loader<F, T> {
    T load(Path path, F file) throws IOException;
  }

  /** Creates and locks a holder's file, and deletes it again if the lock or the loader fails. */
  public <T> T create(String name, long holder, Loader<F, T> loader) throws IOException {
    Path path = directory.resolve(prefix + name + ProcessFileTag.OWN + HolderFileTag.of(holder));
    Files.createDirectories(directory);
    Files.createFile(
        path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    F file = opener.open(path);
    try {
      var unused = channel.apply(file).lock();
      return loader.load(path, file);
    } catch (IOException e) {
      Files.deleteIfExists(path);
      channel.apply(file).close();
      throw e;
    }
  }

  /**
   * Locks and loads the files of dead mounts, and closes those that the loader declines.
   *
   * @param deadHolder a mount that is known to be dead, though its process may still hold locks
   */
  public <T> List<T> adopt(OptionalLong deadHolder, Loader<F, Optional<T>> loader) {
    List<T> found = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, prefix + "*")) {
      all.forEach(path -> tryAdopt(path, deadHolder, loader).ifPresent(found::add));
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException | DirectoryIteratorException e) {
      LOG.warn(
          "directory={} event={}s-not-read cause=\"{}\" effect=\"{} of earlier mounts may not be replayed\"",
          directory,
          kind,
          e.toString(),
          contents);
    }
    return found;
  }

  private <T> Optional<T> tryAdopt(
      Path path, OptionalLong deadHolder, Loader<F, Optional<T>> loader) {
    String name = String.valueOf(path.getFileName());
    // A dead process may have a thread left, and with it its locks. Concurrent replays are safe.
    boolean isDead = deadHolder.isPresent() && HolderFileTag.matches(name, deadHolder.getAsLong());
    try {
      if (name.contains(ProcessFileTag.OWN)
          || !isOwnedByCurrentUser(path)
          || !isInitialized.test(Files.size(path))) {
        return Optional.empty();
      }
      F file = opener.open(path);
      Optional<T> adopted = Optional.empty();
      try {
        if (channel.apply(file).tryLock() != null || isDead) {
          adopted = loader.load(path, file);
        }
        return adopted;
      } finally {
        if (adopted.isEmpty()) {
          channel.apply(file).close();
        }
      }
    } catch (NoSuchFileException | OverlappingFileLockException e) {
      return Optional.empty(); // another mount is recovering it
    } catch (IOException e) {
      LOG.warn(
          "file={} event={}-not-read cause=\"{}\" effect=\"the {} in this file are not replayed\"",
          path,
          kind,
          e.toString(),
          contents);
      return Optional.empty();
    }
  }

  private static boolean isOwnedByCurrentUser(Path path) throws IOException {
    return Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
        && Files.getAttribute(path, "unix:uid", LinkOption.NOFOLLOW_LINKS)
            .equals((int) new UnixSystem().getUid());
  }
}
