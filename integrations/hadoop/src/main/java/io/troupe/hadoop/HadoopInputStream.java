package io.troupe.hadoop;

import io.troupe.actors.errors.FsException;
import io.troupe.gateway.client.TroupeFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.apache.hadoop.fs.FSExceptionMessages;
import org.apache.hadoop.fs.FSInputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/** Reads a file. Sequential reads use the client's read-ahead, and positional ones do not. */
final class HadoopInputStream extends FSInputStream {
  private final Path path;
  private final TroupeFile file;
  private final FileSystem.Statistics statistics;
  private InputStream stream;
  private long position;
  private long knownSizeBytes;
  private volatile boolean isClosed;

  HadoopInputStream(Path path, TroupeFile file, long sizeBytes, FileSystem.Statistics statistics) {
    this.path = path;
    this.file = file;
    this.statistics = statistics;
    this.knownSizeBytes = sizeBytes;
    this.stream = file.inputStream(0);
  }

  private void requireOpen() throws IOException {
    if (isClosed) {
      throw new IOException(path + ": " + FSExceptionMessages.STREAM_IS_CLOSED);
    }
  }

  @Override
  public synchronized void seek(long target) throws IOException {
    requireOpen();
    if (target > knownSizeBytes) {
      knownSizeBytes = HadoopErrors.await(path, file.size());
    }
    if (target < 0 || target > knownSizeBytes) {
      throw new EOFException(
          path
              + ": "
              + (target < 0
                  ? FSExceptionMessages.NEGATIVE_SEEK
                  : FSExceptionMessages.CANNOT_SEEK_PAST_EOF));
    }
    if (target >= position && target - position <= stream.available()) {
      stream.skipNBytes(target - position);
    } else {
      stream.close();
      stream = file.inputStream(target);
    }
    position = target;
  }

  @Override
  public synchronized long getPos() {
    return position;
  }

  @Override
  public boolean seekToNewSource(long target) {
    return false;
  }

  @Override
  public synchronized int available() throws IOException {
    requireOpen();
    return Math.clamp(knownSizeBytes - position, 0, Integer.MAX_VALUE);
  }

  @Override
  public synchronized int read() throws IOException {
    requireOpen();
    int value = stream.read();
    advance(value < 0 ? 0 : 1);
    return value;
  }

  @Override
  public synchronized int read(byte[] to, int at, int length) throws IOException {
    requireOpen();
    int read = stream.read(to, at, length);
    advance(Math.max(0, read));
    return read;
  }

  private void advance(int bytes) {
    position += bytes;
    statistics.incrementBytesRead(bytes);
  }

  @Override
  public int read(long offset, byte[] to, int at, int length) throws IOException {
    requireOpen();
    validatePositionedReadArgs(offset, to, at, length);
    if (length == 0) {
      return 0;
    }
    int read = HadoopErrors.await(path, file.read(ByteBuffer.wrap(to, at, length), offset));
    statistics.incrementBytesRead(read);
    return read == 0 ? -1 : read;
  }

  @Override
  public synchronized void close() throws IOException {
    if (!isClosed) {
      isClosed = true;
      try (file) {
        stream.close();
      } catch (FsException e) {
        throw HadoopErrors.of(path, e.errno(), String.valueOf(e.getMessage()));
      }
    }
  }
}
