package io.troupe.gateway.fs;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;

/**
 * Delivers a simulated OSD's reply to an object request.
 *
 * @param memory the client's buffer, which a read fills
 * @param reply the pending reply; the client completes it when it abandons the request
 */
public record SimTransferResponder(
    ObjectRequest request, MemorySegment memory, CompletableFuture<Result<ObjectIoResult>> reply)
    implements ObjectResponder {
  @Override
  public boolean begin() {
    return !reply.isDone();
  }

  @Override
  public void ok(MemorySegment bytes, long incarnation) {
    ok(bytes, new ObjectIoResult.Transferred(request.transferred(bytes.byteSize()), incarnation));
  }

  @Override
  public void ok(MemorySegment bytes, ObjectIoResult result) {
    if (bytes.byteSize() > 0 && !reply.isDone()) {
      memory.copyFrom(bytes);
    }
    reply.complete(Result.ok(result));
  }

  @Override
  public void failed(Errno errno, String detail) {
    reply.complete(Result.failed(errno, detail));
  }
}
