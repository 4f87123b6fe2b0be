package io.troupe.osd.store;

import io.troupe.lsm.disk.AtomicFileIo;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Stores segments as files named {@code segment-%08d} in one directory, together with small
 * metadata files (notes).
 */
public final class DirectorySegmentDisk implements SegmentDisk {
  private static final String PREFIX = "segment-";

  private final Path directory;
  private final Disk disk;

  private DirectorySegmentDisk(Path directory, Disk disk) {
    this.directory = directory;
    this.disk = disk;
  }

  /** Opens the directory, and creates it if it is missing. */
  public static DirectorySegmentDisk in(Path directory) throws IOException {
    return new DirectorySegmentDisk(directory, LocalDirectoryDisk.in(directory));
  }

  /** Deletes all segments and notes. */
  public void deleteAll() throws IOException {
    for (String file : disk.list()) {
      disk.delete(file);
    }
  }

  @Override
  public String name() {
    return directory.toString();
  }

  @Override
  public Optional<byte[]> readNote(String note) throws IOException {
    return exists(note) ? Optional.of(AtomicFileIo.read(disk, note).array()) : Optional.empty();
  }

  @Override
  public void writeNote(String note, byte[] bytes) throws IOException {
    AtomicFileIo.replace(disk, note, ByteBuffer.wrap(bytes));
  }

  @Override
  public void removeNote(String note) throws IOException {
    if (exists(note)) {
      disk.delete(note);
      disk.sync();
    }
  }

  static String file(int id) {
    return (PREFIX + "%08d").formatted(id);
  }

  @Override
  public boolean has(int id) {
    return exists(file(id));
  }

  /** True if the check fails, so that the next access reports its error. */
  private boolean exists(String name) {
    return !Files.notExists(directory.resolve(name));
  }

  @Override
  public List<Integer> list() throws IOException {
    return disk.list().stream()
        .filter(name -> name.startsWith(PREFIX))
        .map(name -> Integer.parseInt(name.substring(PREFIX.length())))
        .toList();
  }

  @Override
  public SegmentFileHandle create(int id) throws IOException {
    DiskFile created = disk.create(file(id));
    try {
      disk.sync();
    } catch (IOException e) {
      created.close();
      throw e;
    }
    return new SegmentFile(directory.resolve(file(id)).toString(), created);
  }

  @Override
  public SegmentFileHandle open(int id) throws IOException {
    return new SegmentFile(directory.resolve(file(id)).toString(), disk.open(file(id)));
  }

  @Override
  public void delete(int id) throws IOException {
    disk.delete(file(id));
  }

  @Override
  public long freeBytes() throws IOException {
    return disk.freeBytes();
  }

  @Override
  public long totalBytes() throws IOException {
    return disk.totalBytes();
  }

  private record SegmentFile(String name, DiskFile file, PageCacheAdmission admission)
      implements SegmentFileHandle {
    SegmentFile(String name, DiskFile file) {
      this(name, file, new PageCacheAdmission());
    }

    @Override
    public void write(long offset, ByteBuffer from) throws IOException {
      admission.recordBufferedWrite(offset, from.remaining());
      file.write(offset, from);
    }

    @Override
    public void writeThrough(long offset, ByteBuffer from) throws IOException {
      file.writeThrough(offset, from);
    }

    @Override
    public void read(long offset, ByteBuffer into) throws IOException {
      int unused =
          admission.admitRead(offset, into.remaining())
              ? file.read(offset, into)
              : file.readDirectly(offset, into);
      fillWithZeros(into);
    }

    private static void fillWithZeros(ByteBuffer into) {
      if (into.hasRemaining()) {
        MemorySegment.ofBuffer(into).fill((byte) 0);
        into.position(into.limit());
      }
    }

    @Override
    public void readFromDisk(long offset, ByteBuffer into) throws IOException {
      int bytes = into.remaining();
      file.forget(offset, bytes);
      int unused = file.read(offset, into);
      fillWithZeros(into);
      file.forget(offset, bytes);
    }

    @Override
    public void force() throws IOException {
      file.force();
    }

    @Override
    public void punch(long offset, long length) throws IOException {
      file.punch(offset, length);
    }

    @Override
    public void beginWriteOut(long offset, long length) {
      file.writeOut(offset, length);
    }

    @Override
    public void writeOutAndEvict(long offset, long length) {
      file.writeOut(offset, length);
      file.forget(offset, length);
      admission.recordEviction(offset, length);
    }

    @Override
    public long sizeBytes() throws IOException {
      return file.size();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
