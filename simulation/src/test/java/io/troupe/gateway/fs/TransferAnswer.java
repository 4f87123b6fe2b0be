package io.troupe.gateway.fs;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Responder;
import io.troupe.actors.stream.Transfer;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;

/**
 * Delivers a simulated OSD's reply to an object request.
 *
 * @param memory the client's buffer, which a read fills
 * @param to the pending reply; the client completes it when it abandons the request
 */
record TransferAnswer(
    ObjectRequest request, MemorySegment memory, CompletableFuture<Result<Transfer>> to)
    implements Responder {
  @Override
  public boolean begin() {
    return !to.isDone();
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
    if (bytes.byteSize() > 0 && !to.isDone()) {
      memory.copyFrom(bytes);
    }
    int length =
        request.kind() == ObjectRequest.Kind.BATCH ? (int) bytes.byteSize() : request.lengthBytes();
    to.complete(Result.ok(new Transfer(length, incarnation, truncateEpoch, rank)));
  }

  @Override
  public void appended(long end, long incarnation) {
    appended(end, incarnation, 0);
  }

  @Override
  public void appended(long end, long incarnation, long rank) {
    to.complete(Result.ok(new Transfer(request.lengthBytes(), incarnation, end, rank)));
  }

  @Override
  public void failed(Errno errno, String detail) {
    to.complete(Result.failed(errno, detail));
  }
}
