package io.troupe.gateway.journal;

import io.troupe.actors.id.BootId;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A memory-mapped journal file, which grows and shrinks by whole slabs.
 *
 * <pre>
 *   0        8         4096
 *   | format | boot id | slab | slab | …
 * </pre>
 *
 * <p>It uses a {@link RandomAccessFile} for I/O, because an interrupt of a writing thread would
 * close a channel and release the file lock with it.
 */
final class MappedJournalFile implements JournalFile {
  static final int HEADER_BYTES = WriteJournal.PAGE_BYTES;

  private static final Logger LOG = LoggerFactory.getLogger(MappedJournalFile.class);
  private static final long FORMAT = 1;

  /** Only address space: 4 GiB of data. */
  private static final int MAX_SLABS = 4096;

  private final Path path;
  private final RandomAccessFile file;
  private final MemorySegment mapping;
  private final int maxSlabs;
  private final long reservedBytes;
  private int slabs;
  private boolean hasWarned;

  private MappedJournalFile(
      Path path, RandomAccessFile file, int slabs, int maxSlabs, long reservedBytes)
      throws IOException {
    this.path = path;
    this.file = file;
    this.slabs = slabs;
    this.maxSlabs = maxSlabs;
    this.reservedBytes = reservedBytes;
    this.mapping =
        file.getChannel()
            .map(FileChannel.MapMode.READ_WRITE, 0, offsetOf(maxSlabs), Arena.ofAuto());
  }

  /** Initializes an empty file that the caller has locked. */
  static MappedJournalFile create(Path path, RandomAccessFile file, long reservedBytes)
      throws IOException {
    MappedJournalFile created = new MappedJournalFile(path, file, 0, MAX_SLABS, reservedBytes);
    file.setLength(HEADER_BYTES); // mapping has extended the file with a hole
    file.writeLong(FORMAT);
    file.writeLong(BootId.ID);
    return created;
  }

  /** Opens the file of a dead process; empty if a later release has written it. */
  static Optional<MappedJournalFile> open(Path path, RandomAccessFile file) throws IOException {
    long format = file.readLong();
    if (format > FORMAT) {
      LOG.warn(
          "file={} event=journal-of-later-version advice=\"a newer Troupe release wrote this write journal; mount the volume with that release to replay it\"",
          path);
      return Optional.empty();
    }
    int slabs = (int) ((file.length() - HEADER_BYTES) / WriteJournal.SLAB_BYTES);
    if (format != FORMAT) {
      slabs = 0; // the process died before it wrote the header
    } else if (file.readLong() != BootId.ID && slabs > 0) {
      LOG.warn(
          "file={} event=journal-dropped effect=\"unsynced writes from before the reboot may be lost\"",
          path);
      slabs = 0;
    }
    return Optional.of(new MappedJournalFile(path, file, slabs, slabs, 0));
  }

  private static long offsetOf(int slab) {
    return HEADER_BYTES + (long) slab * WriteJournal.SLAB_BYTES;
  }

  private MemorySegment slab(int index) {
    return mapping.asSlice(offsetOf(index), WriteJournal.SLAB_BYTES);
  }

  @Override
  public List<MemorySegment> existingSlabs() {
    return IntStream.range(0, slabs).mapToObj(this::slab).toList();
  }

  /** Writes the zeros, because a store into a hole of a full file system raises SIGBUS. */
  @Override
  public Optional<MemorySegment> addSlab() {
    if (slabs == maxSlabs) {
      return Optional.empty();
    }
    if (path.toFile().getUsableSpace() - WriteJournal.SLAB_BYTES < reservedBytes) {
      warnOnce("its file system has less than " + (reservedBytes >> 20) + " MiB free");
      return Optional.empty();
    }
    byte[] zeros = new byte[WriteJournal.TABLE_BYTES];
    try {
      file.seek(offsetOf(slabs));
      for (int written = 0; written < WriteJournal.SLAB_BYTES; written += zeros.length) {
        file.write(zeros);
      }
    } catch (IOException e) {
      warnOnce(e.toString());
      truncate();
      return Optional.empty();
    }
    return Optional.of(slab(slabs++));
  }

  private void warnOnce(String cause) {
    if (!hasWarned) {
      hasWarned = true;
      LOG.warn(
          "file={} event=journal-cannot-grow cause=\"{}\" effect=\"writes wait for their OSDs\"",
          path,
          cause);
    }
  }

  @Override
  public void removeSlab() {
    slabs--;
    truncate();
  }

  private void truncate() {
    try {
      file.setLength(offsetOf(slabs));
    } catch (IOException e) {
      LOG.warn("file={} event=journal-not-truncated cause=\"{}\"", path, e.toString());
    }
  }

  @Override
  public void close(boolean isEmpty) {
    try (file) {
      if (isEmpty) {
        Files.deleteIfExists(path);
      }
    } catch (IOException e) {
      LOG.warn("file={} event=not-removed cause=\"{}\"", path, e.toString());
    }
  }
}
