package io.troupe.fuse.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.FuseOpcode;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loop of one reader thread. Ends with the channel. A platform thread runs it: the wait in
 * read(2) would pin a virtual thread's carrier.
 */
public final class FuseRequestReader implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(FuseRequestReader.class);

  private final FuseChannel channel;
  private final FuseRequestPool pool;
  private final FuseRequestHandler handler;
  private volatile boolean stopping;

  public FuseRequestReader(FuseChannel channel, FuseRequestPool pool, FuseRequestHandler handler) {
    this.channel = channel;
    this.pool = pool;
    this.handler = handler;
  }

  @Override
  public void run() {
    try {
      serveAll();
    } catch (IOException e) {
      LOG.error("FUSE reader failed", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void serveAll() throws IOException, InterruptedException {
    FuseRequest request = pool.acquire();
    boolean ownsBuffer = true;
    try {
      while (!stopping && request.receive(channel)) {
        ownsBuffer = request.serve(stopping ? this::serveLast : handler);
        if (!ownsBuffer) {
          request = pool.acquire();
          ownsBuffer = true;
        }
      }
    } finally {
      if (ownsBuffer) {
        pool.release(request);
      }
    }
  }

  /**
   * Ends the loop after the next request. A STATFS gets EAGAIN, because this process may have sent
   * it to wake the reader. If that call waited for the cluster, the process could not be killed:
   * the mount ends only with the process, and the process only when the call returns.
   */
  public void stop() {
    stopping = true;
  }

  private void serveLast(FuseRequest request) {
    if (request.opcode() == FuseOpcode.STATFS) {
      request.fail(Errno.EAGAIN);
    } else {
      handler.handle(request);
    }
  }

  /**
   * Serves a single request on the calling thread. Returns false if the channel has ended. The
   * handler must reply synchronously.
   */
  public boolean serveOne() throws IOException, InterruptedException {
    FuseRequest request = pool.acquire();
    boolean ownsBuffer = true;
    try {
      if (!request.receive(channel)) {
        return false;
      }
      ownsBuffer = request.serve(handler);
      return true;
    } finally {
      if (ownsBuffer) {
        pool.release(request);
      }
    }
  }
}
