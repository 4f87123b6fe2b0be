package io.troupe.gateway.backlog;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.gateway.journal.RecoveryDirectory;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores write-back queues as files in a {@link RecoveryDirectory}.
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

  private RecoveryDirectory<FileChannel> files() {
    return new RecoveryDirectory<>(
        directory,
        PREFIX,
        "backlog",
        "unflushed metadata changes",
        size -> size == BacklogFile.BYTES,
        path ->
            FileChannel.open(
                path, StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS),
        channel -> channel);
  }

  @Override
  public Optional<Entry> begin(int partition, long holder) {
    try {
      return Optional.of(
          files()
              .create(
                  volume + "-" + partition,
                  holder,
                  (path, channel) ->
                      new LockedEntry(path, channel, partition, format(channel, holder))));
    } catch (IOException e) {
      LOG.warn(
          "directory={} event=no-backlog cause=\"{}\" effect=\"no metadata write-back: each change waits for the MRC\"",
          directory,
          e.toString());
      return Optional.empty();
    }
  }

  /** Fills the file with zeros first: on a full disk, a store into a mapped hole would crash. */
  private BacklogFile format(FileChannel channel, long holder) throws IOException {
    for (ByteBuffer zeros = ByteBuffer.allocate(BacklogFile.BYTES); zeros.hasRemaining(); ) {
      channel.write(zeros);
    }
    return BacklogFile.begin(map(channel), this, holder);
  }

  private static MemorySegment map(FileChannel channel) throws IOException {
    return channel.map(FileChannel.MapMode.READ_WRITE, 0, BacklogFile.BYTES, Arena.ofAuto());
  }

  @Override
  public List<Entry> abandoned(OptionalLong dead) {
    return files().adopt(dead, this::adoptOrDiscard);
  }

  private Optional<Entry> adoptOrDiscard(Path path, FileChannel channel) throws IOException {
    Matcher name = NAME.matcher(String.valueOf(path.getFileName()));
    if (!name.matches()) {
      return Optional.empty();
    }
    BacklogFile file = new BacklogFile(map(channel), this);
    LockedEntry entry = new LockedEntry(path, channel, Integer.parseInt(name.group(2)), file);
    Instant oldest = Instant.now().minus(BufferedMetadataChange.KEPT);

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
    if (name.group(1).equals(volume.toString())) {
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
