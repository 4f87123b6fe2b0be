package io.troupe.gateway.nio;

import java.io.IOException;
import java.io.OutputStream;

/**
 * An output stream that writes from an offset on, or appends. Writes are asynchronous, but other
 * accesses to the file through this file system wait for them.
 */
final class TroupeOutputStream extends OutputStream {
  private final TroupeFileChannel channel;
  private final OutputStream out;

  TroupeOutputStream(TroupeFileChannel channel, OutputStream out) {
    this.channel = channel;
    this.out = out;
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] from, int at, int length) throws IOException {
    channel.requireOpen();
    try {
      out.write(from, at, length);
    } catch (IOException e) {
      throw NioErrorMapper.of(e, channel.path());
    }
  }

  @Override
  public void flush() throws IOException {
    channel.requireOpen();
    awaitWrites();
  }

  /** Waits until all earlier writes are in the file. */
  void awaitWrites() throws IOException {
    try {
      out.flush();
    } catch (IOException e) {
      throw NioErrorMapper.of(e, channel.path());
    }
  }

  long inode() {
    return channel.inode();
  }

  @Override
  public void close() throws IOException {
    if (!channel.isOpen()) {
      return;
    }
    try (channel) {
      awaitWrites();
    } finally {
      channel.path().fileSystem().unregisterOutput(this);
    }
  }
}
