package io.troupe.fuse.transport;

import io.troupe.fuse.protocol.Opcode;
import java.util.concurrent.CompletableFuture;

/**
 * Blocks requests while it is paused. If the process exits meanwhile, the kernel resends them to
 * the next one. A single thread pauses and resumes it.
 */
public final class RequestGate implements Handler {
  private final Handler handler;
  private volatile CompletableFuture<Void> opened = CompletableFuture.completedFuture(null);

  public RequestGate(Handler handler) {
    this.handler = handler;
  }

  @Override
  public void handle(Request request) {
    if (!Opcode.hasNoReply(request.opcode())) { // only requests that await a reply are resent
      opened.join();
    }
    handler.handle(request);
  }

  public void close() {
    opened = new CompletableFuture<>();
  }

  public void open() {
    opened.complete(null);
  }
}
