package io.troupe.lsm.disk;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** A {@link Disk} backed by a local directory. */
public final class LocalDirectoryDisk implements Disk {

  private final Path directory;
  private final FileStore store;
  private final boolean readOnly;

  private LocalDirectoryDisk(Path directory, FileStore store, boolean readOnly) {
    this.directory = directory;
    this.store = store;
    this.readOnly = readOnly;
  }

  /** Opens a directory, creating it durably if it is missing. */
  public static LocalDirectoryDisk in(Path directory) throws IOException {
    createDurably(directory.toAbsolutePath());
    return new LocalDirectoryDisk(directory, Files.getFileStore(directory), false);
  }

  /**
   * Opens an existing directory read-only. Modifications fail, and the lock is shared with other
   * readers.
   */
  public static LocalDirectoryDisk readOnly(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new NoSuchFileException(directory.toString(), null, "there is no such directory");
    }
    return new LocalDirectoryDisk(directory, Files.getFileStore(directory), true);
  }

  @Override
  public DiskFile create(String name) throws IOException {
    checkWritable();
    try {
      return new ChannelFile(
          directory.resolve(name),
          FileChannel.open(
              directory.resolve(name),
              StandardOpenOption.CREATE_NEW,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE),
          true,
          new PageCacheReader(directory.resolve(name)));
    } catch (IOException e) {
      throw NoSpaceException.translated(name, e);
    }
  }

  @Override
  public DiskFile open(String name) throws IOException {
    return new ChannelFile(
        directory.resolve(name),
        readOnly
            ? FileChannel.open(directory.resolve(name), StandardOpenOption.READ)
            : FileChannel.open(
                directory.resolve(name), StandardOpenOption.READ, StandardOpenOption.WRITE),
        !readOnly,
        new PageCacheReader(directory.resolve(name)));
  }

  @Override
  public DiskFile createLog(String name) throws IOException {
    create(name).close();
    return UninterruptibleLogFile.open(directory.resolve(name));
  }

  @Override
  public DiskFile openLog(String name) throws IOException {
    checkWritable();
    return UninterruptibleLogFile.open(directory.resolve(name));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    checkWritable();
    try {
      Files.move(
          directory.resolve(from),
          directory.resolve(to),
          StandardCopyOption.ATOMIC_MOVE,
          StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw NoSpaceException.translated(to, e);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    checkWritable();
    Files.deleteIfExists(directory.resolve(name));
  }

  @Override
  public List<String> list() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> !name.equals(StoreDirectoryLockFile.FILE))
          .sorted()
          .toList();
    }
  }

  @Override
  public void sync() throws IOException {
    checkWritable();
    sync(directory);
  }

  /**
   * Creates the missing directories of a path and syncs each parent. Otherwise power loss could
   * remove the directory, including its synced files.
   */
  private static void createDurably(Path directory) throws IOException {
    Path parent = directory.getParent();
    if (Files.isDirectory(directory) || parent == null) {
      return;
    }
    createDurably(parent);
    Files.createDirectories(directory);
    sync(parent);
  }

  private static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  @Override
  public long freeBytes() throws IOException {
    return store.getUsableSpace();
  }

  @Override
  public long totalBytes() throws IOException {
    return store.getTotalSpace();
  }

  @Override
  public Closeable lock() throws IOException {
    if (!readOnly) {
      return StoreDirectoryLockFile.acquire(directory, false);
    }
    return StoreDirectoryLockFile.hasLockFile(directory)
        ? StoreDirectoryLockFile.acquire(directory, true)
        : () -> {};
  }

  @Override
  public boolean link(String name, Disk target) throws IOException {
    if (!(target instanceof LocalDirectoryDisk other)) {
      return false;
    }
    other.checkWritable();
    try {
      Files.createLink(other.directory.resolve(name), directory.resolve(name));
      return true;
    } catch (UnsupportedOperationException e) {
      return false;
    } catch (FileSystemException e) {
      if (Files.exists(other.directory.resolve(name)) || !Files.exists(directory.resolve(name))) {
        throw e;
      }
      return false; // another file system, or too many links: to be copied
    }
  }

  private void checkWritable() throws IOException {
    if (readOnly) {
      throw new IOException(directory + " is open for reading only");
    }
  }

  /** Reads until the buffer is full or the file ends. Returns how many bytes were read. */
  static int read(FileChannel channel, long offset, ByteBuffer target) throws IOException {
    int total = 0;
    while (target.hasRemaining()) {
      int read = channel.read(target, offset + total);
      if (read < 0) {
        break;
      }
      total += read;
    }
    return total;
  }

  private record ChannelFile(
      Path path, FileChannel channel, boolean mayWrite, PageCacheReader cached)
      implements DiskFile {

    private String name() {
      return String.valueOf(path.getFileName());
    }

    @Override
    public void write(long offset, ByteBuffer source) throws IOException {
      long at = offset;
      try {
        while (source.hasRemaining()) {
          at += channel.write(source, at);
        }
      } catch (IOException e) {
        throw NoSpaceException.translated(name(), e);
      }
    }

    /** Falls back to a buffered write, which reports any real error. */
    @Override
    public void writeThrough(long offset, ByteBuffer source) throws IOException {
      if (mayWrite
          && channel.isOpen()
          && FileRangeSyscalls.writeDirectly(path, offset, MemorySegment.ofBuffer(source))) {
        source.position(source.limit());
      } else {
        write(offset, source);
      }
    }

    @Override
    public int read(long offset, ByteBuffer target) throws IOException {
      try {
        return LocalDirectoryDisk.read(channel, offset, target);
      } catch (IOException e) {
        throw NoSpaceException.translated(name(), e);
      }
    }

    /** Falls back to a buffered read, which reports any real error. */
    @Override
    public int readDirectly(long offset, ByteBuffer target) throws IOException {
      int bytes = target.remaining();
      if (channel.isOpen()
          && FileRangeSyscalls.readDirectly(path, offset, MemorySegment.ofBuffer(target))) {
        target.position(target.limit());
        return bytes;
      }
      return read(offset, target);
    }

    @Override
    public boolean readCached(long offset, ByteBuffer target) {
      return cached.read(offset, target);
    }

    @Override
    public void force() throws IOException {
      try {
        channel.force(false);
      } catch (IOException e) {
        throw NoSpaceException.translated(name(), e);
      }
    }

    @Override
    public void writeOut(long offset, long bytes) {
      FileRangeSyscalls.startWriteBack(path, offset, bytes);
    }

    @Override
    public void forget(long offset, long bytes) {
      boolean ignored = FileRangeSyscalls.dropFromPageCache(path, offset, bytes);
    }

    @Override
    public void punch(long offset, long bytes) {
      FileRangeSyscalls.punchHole(path, offset, bytes);
    }

    @Override
    public long size() throws IOException {
      return channel.size();
    }

    @Override
    public void truncate(long size) throws IOException {
      channel.truncate(size);
    }

    @Override
    public void close() throws IOException {
      cached.close();
      channel.close();
    }
  }
}
