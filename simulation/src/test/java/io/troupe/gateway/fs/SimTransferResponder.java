package io.troupe.gateway.fs;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectResponder;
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
    read(bytes, incarnation, 0, 0);
  }

  @Override
  public void ok(MemorySegment bytes, long incarnation, long rank) {
    read(bytes, incarnation, 0, rank);
  }

  @Override
  public void read(MemorySegment bytes, long incarnation, int truncateEpoch, long rank) {
    if (bytes.byteSize() > 0 && !reply.isDone()) {
      memory.copyFrom(bytes);
    }
    int length =
        request.kind() == ObjectRequest.Kind.BATCH || request.kind() == ObjectRequest.Kind.CACHE
            ? (int) bytes.byteSize()
            : request.lengthBytes();
    reply.complete(Result.ok(new ObjectIoResult(length, incarnation, truncateEpoch, rank)));
  }

  @Override
  public void appended(long end, long incarnation) {
    appended(end, incarnation, 0);
  }

  @Override
  public void appended(long end, long incarnation, long rank) {
    reply.complete(Result.ok(new ObjectIoResult(request.lengthBytes(), incarnation, end, rank)));
  }

  @Override
  public void failed(Errno errno, String detail) {
    reply.complete(Result.failed(errno, detail));
  }
}
