package io.troupe.gateway.nio;

import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An input stream over a channel. The Java client holds no delegations, so it does not learn of
 * other clients' writes. A stream therefore returns current data until it proves to be a bulk
 * reader, and only then reads ahead. A snapshot's file cannot change, and is always read ahead.
 */
final class TroupeInputStream extends InputStream {
  private static final int COPY_BYTES = 1 << 18;
  private static final int BULK_READ_BYTES = 1 << 20;

  private final TroupeFileChannel channel;

  /** The bytes read since the start, the last skip or the last end of the file. */
  private final AtomicLong sequentialBytes = new AtomicLong();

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
    boolean readsAhead =
        sequentialBytes.get() >= BULK_READ_BYTES
            || SnapshotInodeNumbers.isInSnapshot(channel.inode());
    int read = channel.readNext(ByteBuffer.wrap(to, at, length), readsAhead);
    if (read < 0) {
      endSequence();
    } else {
      sequentialBytes.addAndGet(read);
    }
    return read;
  }

  private void endSequence() {
    if (sequentialBytes.getAndSet(0) >= BULK_READ_BYTES) {
      channel.discardReadAhead();
    }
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
    ByteBuffer buffer = ByteBuffer.allocate(COPY_BYTES);
    try {
      while (channel.readNext(buffer.clear(), true) >= 0) {
        out.write(buffer.array(), 0, buffer.position());
        done += buffer.position();
      }
    } finally {
      sequentialBytes.set(0);
      channel.discardReadAhead();
    }
    return done;
  }

  @Override
  public long skip(long n) throws IOException {
    long from = channel.position();
    long skipped = n <= 0 ? 0 : Math.clamp(channel.size() - from, 0, n);
    channel.position(from + skipped);
    if (skipped > 0) {
      endSequence();
    }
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
