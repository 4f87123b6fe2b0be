package io.troupe.gateway.backlog;

import com.sun.security.auth.module.UnixSystem;
import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.gateway.journal.HolderFileTag;
import io.troupe.gateway.journal.ProcessFileTag;
import io.troupe.lsm.tool.Entry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores write-back queues as files in a local directory, each locked by its process. Other users
 * may write to the directory, so only the current user's files are considered.
 *
 * @param volume the id in the names of the files that this store replays
 */
public record WriteBackQueueFileStore(Path directory, VolumeId volume, KryoSerializer serializer)
    implements BacklogShelf, BacklogFile.Codec {
  private static final Logger LOG = LoggerFactory.getLogger(WriteBackQueueFileStore.class);
  private static final Duration EMPTY_FILE_RETENTION = Duration.ofDays(1);
  private static final String PREFIX = "troupe-backlog-";
  private static final Pattern NAME = Pattern.compile(PREFIX + "(.{36})-([0-9]{1,4})-.*-[0-9a-f]+");

  private record LockedEntry(Path path, FileChannel channel, int partition, BacklogFile file)
      implements Entry {
    @Override
    public void putBack() {
      close(file.isEmpty());
    }

    void close(boolean removes) {
      try (channel) {
        if (removes) {
          Files.deleteIfExists(path);
        }
      } catch (IOException e) {
        LOG.warn("file={} event=not-removed cause=\"{}\"", path, e.toString());
      }
    }
  }

  /**
   * The id in the file names of a client with that grant. The changes of a restricted key have the
   * key's user numbers and need its reservations, so only a mount with the same grant may replay
   * them, and the writes that belong to them.
   */
  public static VolumeId idFor(VolumeId volume, Optional<ClientKeyPermissions> grant) {
    return grant
        .filter(ClientKeyPermissions::isLimited)
        .map(g -> (volume + " " + g.words()).getBytes(StandardCharsets.UTF_8))
        .map(bytes -> new VolumeId(UUID.nameUUIDFromBytes(bytes)))
        .orElse(volume);
  }

  @Override
  public byte[] encode(BufferedMetadataChange change) {
    return serializer.toBinary(change);
  }

  @Override
  public BufferedMetadataChange decode(byte[] bytes) {
    return (BufferedMetadataChange) serializer.fromBinaryJava(bytes, null);
  }

  @Override
  public Optional<Entry> begin(int partition, long holder) {
    Path path =
        directory.resolve(
            PREFIX + volume + "-" + partition + ProcessFileTag.OWN + HolderFileTag.of(holder));
    try {
      Files.createDirectories(directory);
      return Optional.of(createFile(path, partition, holder));
    } catch (IOException e) {
      LOG.warn(
          "file={} event=no-backlog cause=\"{}\" effect=\"no metadata write-back: each change waits for the MRC\"",
          path,
          e.toString());
      return Optional.empty();
    }
  }

  /** Fills the file with zeros first: on a full disk, a store into a mapped hole would crash. */
  private LockedEntry createFile(Path path, int partition, long holder) throws IOException {
    FileChannel channel =
        FileChannel.open(
            path,
            Set.of(
                StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    try {
      var unused = channel.lock();
      for (ByteBuffer zeros = ByteBuffer.allocate(BacklogFile.BYTES); zeros.hasRemaining(); ) {
        channel.write(zeros);
      }
      return new LockedEntry(
          path, channel, partition, BacklogFile.begin(map(channel), this, holder));
    } catch (IOException e) {
      Files.deleteIfExists(path);
      channel.close();
      throw e;
    }
  }

  private static MemorySegment map(FileChannel channel) throws IOException {
    return channel.map(FileChannel.MapMode.READ_WRITE, 0, BacklogFile.BYTES, Arena.ofAuto());
  }

  @Override
  public List<Entry> abandoned(OptionalLong dead) {
    List<Entry> found = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, PREFIX + "*")) {
      all.forEach(path -> tryAdopt(path, dead).ifPresent(found::add));
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException | DirectoryIteratorException e) {
      LOG.warn(
          "directory={} event=backlogs-not-read cause=\"{}\" effect=\"unflushed metadata changes of earlier mounts may not be replayed\"",
          directory,
          e.toString());
    }
    return found;
  }

  private Optional<Entry> tryAdopt(Path path, OptionalLong dead) {
    Matcher name = NAME.matcher(String.valueOf(path.getFileName()));
    try {
      if (!name.matches()
          || name.group().contains(ProcessFileTag.OWN)
          || !isOwnedByCurrentUser(path)) {
        return Optional.empty();
      }
      FileChannel channel =
          FileChannel.open(
              path, StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
      Optional<Entry> adopted = Optional.empty();
      try {
        // A dead process may have a thread left, and with it its locks. Concurrent replays are
        // safe.
        boolean isDead = dead.isPresent() && HolderFileTag.matches(name.group(), dead.getAsLong());
        // A short file may be new, and about to be locked by its creator.
        if (channel.size() == BacklogFile.BYTES && (channel.tryLock() != null || isDead)) {
          LockedEntry entry =
              new LockedEntry(
                  path,
                  channel,
                  Integer.parseInt(name.group(2)),
                  new BacklogFile(map(channel), this));
          adopted = adoptOrDiscard(entry, name.group(1).equals(volume.toString()));
        }
        return adopted;
      } finally {
        if (adopted.isEmpty()) {
          channel.close();
        }
      }
    } catch (NoSuchFileException | OverlappingFileLockException e) {
      return Optional.empty(); // another mount is handling the file
    } catch (IOException e) {
      LOG.warn(
          "file={} event=backlog-not-read cause=\"{}\" effect=\"the unflushed metadata changes in this file are not replayed\"",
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

  private static Optional<Entry> adoptOrDiscard(LockedEntry entry, boolean isOfThisVolume)
      throws IOException {
    Instant oldest = Instant.now().minus(BufferedMetadataChange.KEPT);
    BacklogFile file = entry.file();

    if (file.hasNewerFormat()) {
      LOG.warn(
          "file={} event=backlog-of-later-version advice=\"a newer Troupe release wrote this metadata write-back queue; mount the volume with that release to replay it\"",
          entry.path());
      return Optional.empty();
    }
    if (!file.isEmpty() && (!file.isFromCurrentBoot() || file.isOlderThan(oldest))) {
      LOG.warn(
          "file={} event=backlog-dropped effect=\"the unflushed metadata changes of an earlier mount are lost\"",
          entry.path());
      file.clear();
    }
    if (isOfThisVolume) {
      return Optional.of(entry);
    }
    // The next mount of that volume needs the file to release the holder's exclusive delegations.
    if (file.isEmpty()
        && Files.getLastModifiedTime(entry.path())
            .toInstant()
            .isBefore(Instant.now().minus(EMPTY_FILE_RETENTION))) {
      entry.close(true);
    }
    return Optional.empty();
  }
}
