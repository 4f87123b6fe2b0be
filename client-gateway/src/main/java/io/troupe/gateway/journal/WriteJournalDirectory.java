package io.troupe.gateway.journal;

import io.troupe.actors.id.VolumeId;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores one journal file for each mount in a {@link RecoveryDirectory}.
 *
 * @param reservedBytes a journal stops growing when its file system has only this much left
 */
public record WriteJournalDirectory(Path directory, VolumeId volume, long reservedBytes)
    implements JournalStore {
  private static final Logger LOG = LoggerFactory.getLogger(WriteJournalDirectory.class);

  private static final String PREFIX = "troupe-writes-";

  /** For object streams, or three eighths of a small file system. */
  private static final long RESERVED_BYTES = 192L << 20;

  public WriteJournalDirectory(Path directory, VolumeId volume) {
    this(directory, volume, reserveOf(directory.toFile().getTotalSpace()));
  }

  private static long reserveOf(long totalBytes) {
    // The size is 0 if the directory does not exist yet.
    return totalBytes == 0 ? RESERVED_BYTES : Math.min(RESERVED_BYTES, totalBytes / 8 * 3);
  }

  private RecoveryDirectory<RandomAccessFile> files() {
    return new RecoveryDirectory<>(
        directory,
        PREFIX,
        "journal",
        "buffered writes",
        size -> size >= MappedJournalFile.HEADER_BYTES,
        path -> new RandomAccessFile(path.toFile(), "rw"),
        RandomAccessFile::getChannel);
  }

  @Override
  public Optional<JournalFile> create(long holder) {
    try {
      return Optional.of(
          files()
              .create(
                  volume.toString(),
                  holder,
                  (path, file) -> MappedJournalFile.create(path, file, reservedBytes)));
    } catch (IOException e) {
      LOG.warn(
          "directory={} event=no-write-journal cause=\"{}\" effect=\"each write waits for its OSDs\"",
          directory,
          e.toString());
      return Optional.empty();
    }
  }

  @Override
  public List<JournalFile> abandoned(OptionalLong deadHolder) {
    return files().adopt(deadHolder, this::load);
  }

  private Optional<JournalFile> load(Path path, RandomAccessFile file) throws IOException {
    Optional<JournalFile> journal = MappedJournalFile.open(path, file).map(JournalFile.class::cast);
    if (String.valueOf(path.getFileName()).startsWith(PREFIX + volume)) {
      return journal;
    }
    // Deletes the file if it is empty: its volume may never be mounted here again.
    journal.ifPresent(other -> WriteJournal.recover(other).journal().close());
    return Optional.empty();
  }
}
