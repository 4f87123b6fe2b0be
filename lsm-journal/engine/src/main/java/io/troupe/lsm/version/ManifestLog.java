package io.troupe.lsm.version;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.AtomicFileIo;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.FailedFsyncPageRewriter;
import io.troupe.lsm.disk.NoSpaceException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The durable list of version edits. For one thread at a time.
 *
 * <p>Space for an edit is filled with zeros first: when the disk is full, {@link #append} throws
 * {@link NoSpaceException} with nothing changed, and may be tried again. After any other failure it
 * is unknown what is durable.
 */
public final class ManifestLog implements Closeable {

  private static final String CURRENT = "CURRENT";
  private static final String CURRENT_NEW = "CURRENT.tmp";
  private static final int FILL_BYTES = 16 << 10;

  /** A manifest is rewritten once it exceeds both this size and four times its first edit. */
  private static final long ROLL_BYTES = 1 << 20;

  private final long number;
  private final DiskFile file;
  private long firstEditBytes;
  private long position;
  private long filled;
  private long edits;

  private ManifestLog(long number, DiskFile file) {
    this.number = number;
    this.file = file;
  }

  /** Loads the version from the current manifest; empty if there has never been one. */
  public static Optional<LsmTreeVersion> load(Disk disk) throws IOException {
    List<String> names = disk.list();
    if (!names.contains(CURRENT)) {
      return Optional.empty();
    }
    long number = current(disk);
    String name = ManifestFormat.fileName(number);
    if (!names.contains(name)) {
      throw new CorruptionException(name, 0, "the manifest is missing");
    }
    return Optional.of(load(disk, number));
  }

  /** The version that a manifest describes, whether it is the current one or not. */
  public static LsmTreeVersion load(Disk disk, long number) throws IOException {
    String name = ManifestFormat.fileName(number);
    return decode(name, bytes(disk, name), number);
  }

  /** The numbers of all manifests on a disk, ascending. */
  public static List<Long> numbers(Disk disk) throws IOException {
    return disk.list().stream()
        .map(ManifestFormat::number)
        .flatMap(Optional::stream)
        .sorted()
        .toList();
  }

  /** The file of a manifest. */
  public static String fileName(long number) {
    return ManifestFormat.fileName(number);
  }

  static ByteBuffer bytes(Disk disk, String name) throws IOException {
    return AtomicFileIo.read(disk, name);
  }

  /**
   * Makes the state that {@link #load} read durable. The last edit and the file's name may exist
   * only in the page cache; earlier edits were synced.
   */
  public static void secure(Disk disk) throws IOException {
    Optional<Long> number = currentNumber(disk);
    if (number.isEmpty()) {
      return;
    }
    String name = fileName(number.get());
    ByteBuffer bytes = bytes(disk, name);
    int last = 0;
    int end = 0;
    for (int length = ManifestFormat.lengthAt(name, bytes, 0, number.get(), -1);
        length > 0;
        length = ManifestFormat.lengthAt(name, bytes, end, number.get(), -1)) {
      last = end;
      end += ManifestFormat.padded(length);
    }
    try (DiskFile manifest = disk.open(name)) {
      FailedFsyncPageRewriter.writeAgain(manifest, last, end);
    }
    disk.sync();
  }

  private static long current(Disk disk) throws IOException {
    try (DiskFile current = disk.open(CURRENT)) {
      ByteBuffer bytes = ByteBuffer.allocate(ManifestFormat.CURRENT_BYTES);
      current.read(0, bytes);
      return ManifestFormat.decodeCurrent(CURRENT, bytes.flip());
    }
  }

  /** Returns the current manifest's file name; empty if CURRENT is missing or corrupt. */
  public static Optional<String> currentFile(Disk disk) throws IOException {
    return currentNumber(disk).map(ManifestFormat::fileName);
  }

  /** Returns the current manifest's number; empty if CURRENT is missing or corrupt. */
  public static Optional<Long> currentNumber(Disk disk) throws IOException {
    if (!disk.list().contains(CURRENT)) {
      return Optional.empty();
    }
    try {
      return Optional.of(current(disk));
    } catch (CorruptionException e) {
      return Optional.empty(); // load reports the corruption
    }
  }

  /** Whether a file name is that of a manifest. */
  public static boolean isManifest(String fileName) {
    return ManifestFormat.number(fileName).isPresent();
  }

  /** The location of invalid bytes in a file. */
  public record Place(String file, long offset) {}

  /** Returns the location of a torn last edit in the otherwise valid current manifest, if any. */
  public static Optional<Place> tornTail(Disk disk) throws IOException {
    Optional<String> name = currentFile(disk);
    if (name.isEmpty()) {
      return Optional.empty();
    }
    long number = current(disk);
    try (DiskFile manifest = disk.open(name.get())) {
      ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(manifest.size()));
      manifest.read(0, bytes);
      bytes.flip();
      int at = 0;
      int length = ManifestFormat.lengthAt(name.get(), bytes, 0, number, -1);
      while (length > 0) {
        at += ManifestFormat.padded(length);
        length = ManifestFormat.lengthAt(name.get(), bytes, at, number, -1);
      }
      for (int i = at; i < bytes.limit(); i++) {
        if (bytes.get(i) != 0) {
          return Optional.of(new Place(name.get(), at));
        }
      }
      return Optional.empty();
    }
  }

  /**
   * Writes a version into a new manifest and makes that the current one. The number must not have
   * been used.
   */
  public static ManifestLog create(Disk disk, LsmTreeVersion version, long number)
      throws IOException {
    var manifest = new ManifestLog(number, disk.create(ManifestFormat.fileName(number)));
    try {
      manifest.append(version.asEdit());
      manifest.firstEditBytes = manifest.position;
      disk.delete(CURRENT_NEW);
      try (DiskFile current = disk.create(CURRENT_NEW)) {
        current.write(0, ManifestFormat.encodeCurrent(number));
        current.force();
      }
    } catch (NoSpaceException e) {
      manifest.close();
      disk.delete(ManifestFormat.fileName(number));
      throw e;
    }
    disk.sync();
    disk.rename(CURRENT_NEW, CURRENT);
    disk.sync();
    for (String name : disk.list()) {
      Optional<Long> other = ManifestFormat.number(name);
      if (other.isPresent() && other.get() != number) {
        disk.delete(name);
      }
    }
    return manifest;
  }

  /** The highest number of any manifest on a disk, 0 when there is none. */
  public static long highestNumber(Disk disk) throws IOException {
    List<Long> numbers = numbers(disk);
    return numbers.isEmpty() ? 0 : numbers.getLast();
  }

  /** Makes an edit durable. */
  public void append(VersionEdit edit) throws IOException {
    ByteBuffer bytes = ManifestFormat.encode(edit, number, edits);
    preallocate(position + bytes.remaining());
    int length = bytes.remaining();
    try {
      file.write(position, bytes);
      file.force();
    } catch (NoSpaceException e) {
      throw new IOException("disk full while writing an edit to preallocated manifest space", e);
    }
    position += length;
    edits++;
  }

  /** Whether the manifest has grown enough to be rewritten. */
  public boolean isLong() {
    return position > ROLL_BYTES && position > 4 * firstEditBytes;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private void preallocate(long to) throws IOException {
    if (to <= filled) {
      return;
    }
    long target = to + FILL_BYTES;
    ByteBuffer zeros = ByteBuffer.allocate((int) (target - filled));
    file.write(filled, zeros);
    file.force();
    filled = target;
  }

  private static LsmTreeVersion decode(String name, ByteBuffer bytes, long number)
      throws CorruptionException {
    LsmTreeVersion version = LsmTreeVersion.empty();
    int offset = 0;
    long edits = 0;
    for (int length = ManifestFormat.lengthAt(name, bytes, 0, number, 0);
        length > 0;
        length = ManifestFormat.lengthAt(name, bytes, offset, number, edits)) {
      version = version.apply(ManifestFormat.decode(name, bytes, offset, length));
      offset += ManifestFormat.padded(length);
      edits++;
    }
    if (edits == 0) {
      throw new CorruptionException(name, 0, "the manifest's first edit is corrupt");
    }
    for (int at = offset; at + ManifestFormat.EDIT_HEADER_BYTES <= bytes.limit(); at += 8) {
      if (ManifestFormat.lengthAt(name, bytes, at, number, -1) > 0) {
        throw new CorruptionException(
            name, offset, "an edit in the middle of the manifest is corrupt");
      }
    }
    return version;
  }
}
