package io.troupe.fuse.transport;

import io.troupe.fuse.protocol.FuseOpcode;
import java.util.concurrent.CompletableFuture;

/**
 * Blocks requests while it is paused. If the process exits meanwhile, the kernel resends them to
 * the next one. A single thread pauses and resumes it.
 */
public final class PausableRequestHandler implements FuseRequestHandler {
  private final FuseRequestHandler handler;
  private volatile CompletableFuture<Void> resumed = CompletableFuture.completedFuture(null);

  public PausableRequestHandler(FuseRequestHandler handler) {
    this.handler = handler;
  }

  @Override
  public void handle(FuseRequest request) {
    if (!FuseOpcode.hasNoReply(request.opcode())) { // only requests that await a reply are resent
      resumed.join();
    }
    handler.handle(request);
  }

  public void pause() {
    resumed = new CompletableFuture<>();
  }

  public void resume() {
    resumed.complete(null);
  }
}
