package io.troupe.hadoop;

import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import java.io.Closeable;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.StreamCapabilities;
import org.apache.hadoop.fs.Syncable;
import org.apache.hadoop.fs.impl.StoreImplementationUtils;

/** Writes a file, with several requests in flight. */
final class HadoopOutputStream extends FilterOutputStream implements Syncable, StreamCapabilities {
  private final Path path;
  private final InodeFileSystem fs;
  private final long handle;
  private boolean isClosed;

  HadoopOutputStream(Path path, InodeFileSystem fs, OpenedFile opened, boolean appends) {
    super(streamOf(TroupeFile.of(path.toString(), fs, opened), appends));
    this.path = path;
    this.fs = fs;
    this.handle = opened.handle();
  }

  private static OutputStream streamOf(TroupeFile file, boolean appends) {
    return appends ? file.appendingStream() : file.outputStream(0);
  }

  @Override
  public void write(byte[] from, int at, int length) throws IOException {
    out.write(from, at, length);
  }

  /**
   * Hadoop promises nothing for a flush, which callers repeat after every record and after the
   * close.
   */
  @Override
  public void flush() {}

  /** Makes the data and the size visible to all clients. */
  @Override
  public void hflush() throws IOException {
    out.flush();
    HadoopErrors.call(path, fs.flush(handle));
  }

  @Override
  public void hsync() throws IOException {
    out.flush();
    HadoopErrors.call(path, fs.fsync(handle));
  }

  @Override
  public boolean hasCapability(String capability) {
    return StoreImplementationUtils.isProbeForSyncable(capability);
  }

  /**
   * Syncs, because a job commits by a rename, which must not outlive its data in a power failure.
   */
  @Override
  public void close() throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = true;
    try (Closeable _ = () -> HadoopErrors.call(path, fs.release(handle))) {
      out.close();
      HadoopErrors.call(path, fs.fsync(handle));
    }
  }
}
