package io.troupe.gateway.nio;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/**
 * An input stream over a channel. Each read returns current data; only calls that consume the rest
 * of the file use read-ahead.
 */
final class TroupeInputStream extends InputStream {
  private static final int COPY_BYTES = 1 << 18;

  private final TroupeFileChannel channel;

  TroupeInputStream(TroupeFileChannel channel) {
    this.channel = channel;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
  }

  @Override
  public int read(byte[] to, int at, int length) throws IOException {
    return channel.read(ByteBuffer.wrap(to, at, length));
  }

  @Override
  public byte[] readAllBytes() throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    transferTo(all);
    return all.toByteArray();
  }

  @Override
  public long transferTo(OutputStream out) throws IOException {
    long begin = channel.position();
    long done = 0;
    channel.path().fileSystem().awaitWrites(channel.inode());
    byte[] buffer = new byte[COPY_BYTES];
    try (InputStream readAhead = channel.file().inputStream(begin)) {
      for (int n = next(readAhead, buffer); n >= 0; n = next(readAhead, buffer)) {
        out.write(buffer, 0, n);
        done += n;
        channel.position(begin + done);
      }
    }
    return done;
  }

  private int next(InputStream readAhead, byte[] buffer) throws IOException {
    channel.requireOpen();
    try {
      return readAhead.read(buffer);
    } catch (IOException e) {
      throw NioErrorMapper.of(e, channel.path());
    }
  }

  @Override
  public long skip(long n) throws IOException {
    long from = channel.position();
    long skipped = n <= 0 ? 0 : Math.clamp(channel.size() - from, 0, n);
    channel.position(from + skipped);
    return skipped;
  }

  @Override
  public int available() throws IOException {
    return Math.clamp(channel.size() - channel.position(), 0, Integer.MAX_VALUE);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
