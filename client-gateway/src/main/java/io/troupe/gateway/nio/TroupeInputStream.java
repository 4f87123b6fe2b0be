package io.troupe.gateway.nio;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/** An input stream over a channel, which reads through the volume's read-ahead. */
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
    return channel.readNext(ByteBuffer.wrap(to, at, length), true);
  }

  @Override
  public byte[] readAllBytes() throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    transferTo(all);
    return all.toByteArray();
  }

  @Override
  public long transferTo(OutputStream out) throws IOException {
    long done = 0;
    byte[] buffer = new byte[COPY_BYTES];
    for (int n = read(buffer); n >= 0; n = read(buffer)) {
      out.write(buffer, 0, n);
      done += n;
    }
    return done;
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
