package io.troupe.gateway.nio;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.fs.InodeFileSystem;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonReadableChannelException;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A channel for a file of a volume. Writes are durable after {@link #force}, and within a second
 * after close. An interrupt neither closes the channel nor cancels a request in flight. Memory
 * mapping is not supported.
 *
 * <p>As on Unix, a directory can be opened for reading in order to force its entries.
 */
final class TroupeFileChannel extends FileChannel {
  /** Larger requests would wait for memory on the OSDs. */
  private static final int MAX_REQUEST_BYTES = 8 << 20;

  private static final int COPY_BYTES = 1 << 20;
  private static final int CHUNK_BYTES = 64 << 10;

  /** After so many bytes in sequence, further writes return before the OSDs have them. */
  private static final int PIPELINE_AFTER_BYTES = 4 << 20;

  private final TroupePath path;
  private final TroupeFileSystem fs;
  private final InodeFileSystem inodes;
  private final long inode;
  private final long handle;
  private final Optional<TroupeFile> file;
  private final NioOpenMode mode;

  /** Guards the position, and serializes the requests that use it. */
  private final Object positionLock = new Object();

  private long position;

  /** The range of the latest run of adjacent writes at the position. */
  private long runBegin;

  private long runEnd;

  /** Takes the writes of a long run. Set under {@link #positionLock}. */
  private volatile @Nullable TroupeOutputStream pipeline;

  /** The last read found the end of the file. */
  private boolean sawEof;

  TroupeFileChannel(
      TroupePath path, InodeFileSystem inodes, NioPathOperations.Opened opened, NioOpenMode mode) {
    this.path = path;
    this.fs = path.fileSystem();
    this.inodes = inodes;
    this.inode = opened.inode();
    this.handle = opened.handle();
    this.file = opened.file();
    this.mode = mode;
  }

  TroupeFile file() throws IOException {
    if (file.isEmpty()) {
      throw NioErrorMapper.of(Errno.EISDIR, "", path);
    }
    return file.get();
  }

  TroupePath path() {
    return path;
  }

  long inode() {
    return inode;
  }

  void requireOpen() throws ClosedChannelException {
    if (!isOpen()) {
      throw new ClosedChannelException();
    }
  }

  private void requireReadable() throws ClosedChannelException {
    requireOpen();
    if (!mode.read()) {
      throw new NonReadableChannelException();
    }
  }

  private void requireWritable() throws ClosedChannelException {
    requireOpen();
    if (!mode.write()) {
      throw new NonWritableChannelException();
    }
  }

  static void requireNotNegative(long offset) {
    if (offset < 0) {
      throw new IllegalArgumentException("the position or size must not be negative: " + offset);
    }
  }

  // ---- reads

  @Override
  public int read(ByteBuffer destination) throws IOException {
    return readNext(destination, false);
  }

  void discardReadAhead() {
    inodes.closeStream(handle, this);
  }

  /** Reads at the position. Only streams read ahead, and their buffers are byte arrays. */
  int readNext(ByteBuffer destination, boolean readsAhead) throws IOException {
    requireReadable();
    synchronized (positionLock) {
      int n = readAt(destination, position, readsAhead);
      if (n > 0) {
        position += n;
        sawEof = false;
      } else if (n < 0 && sawEof && NioErrorMapper.join(file().size(), path) > position) {
        // A caller that reads again at end of file is polling for other clients' appends.
        sawEof = false;
        return readNext(destination, readsAhead);
      } else if (n < 0) {
        sawEof = true;
      }
      return n;
    }
  }

  @Override
  public int read(ByteBuffer destination, long offset) throws IOException {
    requireNotNegative(offset);
    requireReadable();
    return readAt(destination, offset, false);
  }

  private int readAt(ByteBuffer destination, long offset, boolean readsAhead) throws IOException {
    if (destination.isReadOnly()) {
      throw new IllegalArgumentException("cannot read into a read-only buffer");
    }
    if (!destination.hasRemaining()) {
      return 0;
    }
    fs.awaitWrites(inode);
    int limit = destination.limit();
    destination.limit(
        destination.position() + Math.min(destination.remaining(), MAX_REQUEST_BYTES));
    try {
      TroupeFile opened = file();
      MemorySegment memory = MemorySegment.ofBuffer(destination);
      int n =
          readsAhead
              ? NioErrorMapper.value(inodes.readStream(handle, this, offset, memory), path)
              : NioErrorMapper.join(opened.read(memory, offset), path);
      destination.position(destination.position() + n);
      return n == 0 ? -1 : n;
    } finally {
      destination.limit(limit);
    }
  }

  @Override
  public long read(ByteBuffer[] destinations, int from, int count) throws IOException {
    Objects.checkFromIndexSize(from, count, destinations.length);
    long read = 0;
    for (int i = from; i < from + count; i++) {
      while (destinations[i].hasRemaining()) {
        int n = read(destinations[i]);
        if (n < 0) {
          return read == 0 ? -1 : read;
        }
        read += n;
      }
    }
    return read;
  }

  // ---- writes

  @Override
  public int write(ByteBuffer source) throws IOException {
    requireWritable();
    synchronized (positionLock) {
      int length = source.remaining();
      if (position != runEnd) {
        endPipeline();
        runBegin = position;
      }
      if (mode.append() || mode.synced() || position - runBegin < PIPELINE_AFTER_BYTES) {
        position = writeAt(source, position);
      } else {
        writePipelined(source);
        position += length;
      }
      runEnd = position;
      return length;
    }
  }

  private void writePipelined(ByteBuffer source) throws IOException {
    TroupeOutputStream out = pipeline;
    if (out == null) {
      out = fs.output(this, file().outputStream(position));
      pipeline = out;
    }
    if (source.hasArray()) {
      out.write(source.array(), source.arrayOffset() + source.position(), source.remaining());
      source.position(source.limit());
      return;
    }
    byte[] chunk = new byte[Math.min(source.remaining(), CHUNK_BYTES)];
    while (source.hasRemaining()) {
      int length = Math.min(source.remaining(), chunk.length);
      source.get(chunk, 0, length);
      out.write(chunk, 0, length);
    }
  }

  /** Waits for the pipelined writes, and throws if one has failed. */
  private void endPipeline() throws IOException {
    if (pipeline == null) {
      return;
    }
    synchronized (positionLock) {
      TroupeOutputStream out = pipeline;
      if (out != null) {
        try {
          out.awaitWrites();
        } finally {
          pipeline = null;
          runBegin = runEnd;
          fs.unregisterOutput(out);
        }
      }
    }
  }

  @Override
  public int write(ByteBuffer source, long offset) throws IOException {
    requireNotNegative(offset);
    requireWritable();
    int length = source.remaining();
    var unused = writeAt(source, offset);
    return length;
  }

  /** Writes the whole buffer, and returns the end offset. */
  private long writeAt(ByteBuffer source, long offset) throws IOException {
    endPipeline();
    fs.awaitWrites(inode);
    long at = offset;
    int limit = source.limit();
    try {
      while (source.position() < limit) {
        int length = Math.min(MAX_REQUEST_BYTES, limit - source.position());
        source.limit(source.position() + length);
        if (mode.append()) {
          at = NioErrorMapper.join(file().append(source), path);
        } else {
          NioErrorMapper.join(file().write(source, at), path);
        }
        at += length;
      }
    } finally {
      source.limit(limit);
    }
    if (mode.synced()) {
      NioErrorMapper.join(file().flush(), path);
    }
    return at;
  }

  @Override
  public long write(ByteBuffer[] sources, int from, int count) throws IOException {
    Objects.checkFromIndexSize(from, count, sources.length);
    requireWritable();
    long written = 0;
    synchronized (positionLock) {
      for (int i = from; i < from + count; i++) {
        written += write(sources[i]);
      }
    }
    return written;
  }

  // ---- position and size

  @Override
  public long position() throws IOException {
    requireOpen();
    synchronized (positionLock) {
      return mode.append() ? size() : position;
    }
  }

  @Override
  public FileChannel position(long offset) throws IOException {
    requireNotNegative(offset);
    requireOpen();
    synchronized (positionLock) {
      position = offset;
    }
    return this;
  }

  @Override
  public long size() throws IOException {
    requireOpen();
    if (file.isEmpty()) {
      return NioErrorMapper.value(fs.operations().inodes().getAttributes(inode), path).sizeBytes();
    }
    fs.awaitWrites(inode);
    return NioErrorMapper.join(file().size(), path);
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    requireNotNegative(size);
    requireWritable();
    synchronized (positionLock) {
      if (size < size()) {
        Attributes unused = NioErrorMapper.join(file().truncate(size), path);
      }
      position = Math.min(position, size);
    }
    return this;
  }

  @Override
  public void force(boolean metadata) throws IOException {
    requireOpen();
    if (file.isEmpty()) {
      NioErrorMapper.value(fs.operations().inodes().fsyncDirectory(inode), path);
      return;
    }
    endPipeline();
    fs.awaitWrites(inode);
    NioErrorMapper.join(file().flush(), path);
  }

  // ---- copies

  @Override
  public long transferTo(long offset, long count, WritableByteChannel target) throws IOException {
    requireNotNegative(offset);
    requireNotNegative(count);
    requireReadable();
    long done = 0;
    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(count, COPY_BYTES));
    while (done < count) {
      buffer.clear().limit((int) Math.min(buffer.capacity(), count - done));
      if (readAt(buffer, offset + done, false) < 0) {
        break;
      }
      buffer.flip();
      int length = buffer.remaining();
      int written = target.write(buffer);
      done += written;
      if (written < length) {
        break; // the target is full for now
      }
    }
    return done;
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long offset, long count) throws IOException {
    requireNotNegative(offset);
    requireNotNegative(count);
    requireWritable();
    long done = 0;
    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(count, COPY_BYTES));
    while (done < count) {
      buffer.clear().limit((int) Math.min(buffer.capacity(), count - done));
      int n = source.read(buffer);
      if (n <= 0) {
        break;
      }
      var unused = writeAt(buffer.flip(), offset + done);
      done += n;
    }
    return done;
  }

  @Override
  public MappedByteBuffer map(MapMode mapMode, long offset, long size) {
    throw new UnsupportedOperationException(
        "troupe:// files cannot be memory-mapped; open the file through a FUSE mount instead");
  }

  // ---- locks

  @Override
  public FileLock lock(long offset, long size, boolean shared) throws IOException {
    return fs.locks().acquire(reserveLock(offset, size, shared));
  }

  NioFileLockTable.ChannelLock reserveLock(long offset, long size, boolean shared)
      throws IOException {
    requireLockable(shared);
    return fs.locks().reserve(this, offset, size, shared);
  }

  @Override
  public @Nullable FileLock tryLock(long offset, long size, boolean shared) throws IOException {
    requireLockable(shared);
    return fs.locks().tryLock(this, offset, size, shared);
  }

  private void requireLockable(boolean shared) throws IOException {
    if (shared) {
      requireReadable();
    } else {
      requireWritable();
    }
    if (file.isEmpty()) {
      throw NioErrorMapper.of(Errno.EISDIR, "", path);
    }
  }

  // ---- close

  @Override
  protected void implCloseChannel() throws IOException {
    try {
      endPipeline();
    } finally {
      try {
        fs.locks().releaseAll(this);
      } finally {
        fs.unregisterChannel(this);
        if (file.isPresent()) {
          NioErrorMapper.close(file.get(), path);
        }
      }
    }
  }
}
