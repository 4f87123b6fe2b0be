package io.troupe.fuse.transport;

import io.troupe.actors.libc.ErrnoBuffer;
import java.io.IOException;

/**
 * One queue of requests. Replies go to the channel that the request came from. {@link #receive} is
 * for one thread at a time, {@link #send} for any number.
 */
public interface FuseChannel extends AutoCloseable {
  /** The file system is unmounted, or its connection was aborted. */
  int END = -1;

  /**
   * Waits for the next request.
   *
   * @param capacity the buffer size in bytes; must hold the largest negotiated request
   * @return the request's length, or {@link #END}
   * @throws IOException if the read fails
   */
  int receive(long address, int capacity, ErrnoBuffer state) throws IOException;

  /**
   * Sends a whole reply.
   *
   * @return 0, or a negative error number: {@code -ENOENT} if the request has been aborted
   */
  int send(long address, int length, ErrnoBuffer state);

  /**
   * Like {@link #send}, but safe if the channel has been closed and its descriptor number reused.
   */
  default int sendIfOpen(long address, int length, ErrnoBuffer state) {
    return send(address, length, state);
  }

  /**
   * Disconnects the channel, and discards later replies. With the last channel, the kernel ends the
   * mount's connection, and waiting calls fail with ENOTCONN.
   */
  void disconnect();

  @Override
  void close();
}
