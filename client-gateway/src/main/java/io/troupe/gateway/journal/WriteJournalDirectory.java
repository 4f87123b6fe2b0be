package io.troupe.gateway.journal;

import com.sun.security.auth.module.UnixSystem;
import io.troupe.actors.id.VolumeId;
import java.io.IOException;
import java.io.RandomAccessFile;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A local directory with one journal file for each mount, locked by the mount's process. Other
 * users may share the directory, so only files of this user are opened.
 *
 * @param reservedBytes a journal stops growing when its file system has only this much left
 */
public record WriteJournalDirectory(Path directory, VolumeId volume, long reservedBytes)
    implements JournalStore {
  private static final Logger LOG = LoggerFactory.getLogger(WriteJournalDirectory.class);

  private static final String PREFIX = "troupe-writes-";

  /**
   * Both ends of an object stream. Aeron's term buffers are sparse files in the same directory, and
   * a store into one raises SIGBUS once the file system is full.
   */
  private static final long RESERVED_BYTES = 192L << 20;

  public WriteJournalDirectory(Path directory, VolumeId volume) {
    this(directory, volume, RESERVED_BYTES);
  }

  @Override
  public Optional<JournalFile> create(long holder) {
    Path path = directory.resolve(PREFIX + volume + ProcessFileTag.OWN + HolderFileTag.of(holder));
    try {
      Files.createDirectories(directory);
      Files.createFile(
          path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
      try {
        var unused = file.getChannel().lock();
        return Optional.of(MappedJournalFile.create(path, file, reservedBytes));
      } catch (IOException e) {
        file.close();
        Files.deleteIfExists(path);
        throw e;
      }
    } catch (IOException e) {
      LOG.warn(
          "file={} event=no-write-journal cause=\"{}\" effect=\"each write waits for its OSDs\"",
          path,
          e.toString());
      return Optional.empty();
    }
  }

  @Override
  public List<JournalFile> abandoned(OptionalLong deadHolder) {
    List<JournalFile> found = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, PREFIX + "*")) {
      for (Path path : all) {
        boolean isOfThisVolume = String.valueOf(path.getFileName()).startsWith(PREFIX + volume);
        Optional<MappedJournalFile> file = openIfAbandoned(path, deadHolder);
        if (isOfThisVolume) {
          file.ifPresent(found::add);
        } else { // deletes it if it is empty: its volume may never be mounted here again
          file.ifPresent(other -> WriteJournal.recover(other).journal().close());
        }
      }
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException | DirectoryIteratorException e) {
      LOG.warn(
          "directory={} event=journals-not-read cause=\"{}\" effect=\"buffered writes of earlier mounts may not be replayed\"",
          directory,
          e.toString());
    }
    return found;
  }

  private static Optional<MappedJournalFile> openIfAbandoned(Path path, OptionalLong deadHolder) {
    String name = String.valueOf(path.getFileName());
    // A dead process may have a thread left, and with it its locks.
    boolean isDead = deadHolder.isPresent() && HolderFileTag.matches(name, deadHolder.getAsLong());
    try {
      // The owner of a shorter file may be about to lock it.
      if (name.contains(ProcessFileTag.OWN)
          || !isOwnedByCurrentUser(path)
          || Files.size(path) < MappedJournalFile.HEADER_BYTES) {
        return Optional.empty();
      }
      RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
      Optional<MappedJournalFile> opened = Optional.empty();
      try {
        if (file.getChannel().tryLock() != null || isDead) {
          opened = MappedJournalFile.open(path, file);
        }
        return opened;
      } finally {
        if (opened.isEmpty()) {
          file.close();
        }
      }
    } catch (NoSuchFileException | OverlappingFileLockException e) {
      return Optional.empty(); // another mount is recovering it
    } catch (IOException e) {
      LOG.warn(
          "file={} event=journal-not-read cause=\"{}\" effect=\"the buffered writes in this file are not replayed\"",
          path,
          e.toString());
      return Optional.empty();
    }
  }

  private static boolean isOwnedByCurrentUser(Path path) throws IOException {
    return Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
        && Files.getAttribute(path, "unix:uid", LinkOption.NOFOLLOW_LINKS)
            .equals((int) new UnixSystem().getUid());
  }
}
