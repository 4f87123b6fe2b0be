package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** One request of a client, waiting for its reply. */
final class PendingClientObjectRequest {
  private final ObjectRequest request;

  /** The caller's buffer: the source of a write or the destination of a read. */
  private final MemorySegment memory;

  private final Duration timeout;
  private final CompletableFuture<Result<ObjectIoResult>> done = new CompletableFuture<>();

  /** Guarded by the window that holds this request. */
  long deadlineNanos;

  PendingClientObjectRequest(ObjectRequest request, MemorySegment memory, Duration timeout) {
    this.request = request;
    this.memory = memory;
    this.timeout = timeout;
    request.extent().check();
    if (memory.byteSize() != request.lengthBytes()) {
      throw new IllegalArgumentException(
          "a request of " + request.lengthBytes() + " bytes has a buffer of a different size");
    }
  }

  ObjectRequest request() {
    return request;
  }

  /** Returns the bytes to send to the OSD. */
  MemorySegment payload() {
    return switch (request.kind()) {
      case READ -> MemorySegment.NULL;
      case WRITE, PUNCH, SHOW -> memory;
      case BATCH, CACHE -> SmallIoBatchCodec.payloadOf(memory);
    };
  }

  /**
   * Where the payload of a successful reply goes. Only that of a batch or a cache request varies in
   * length.
   */
  MemorySegment destination(long replyBytes) {
    return switch (request.kind()) {
      case READ -> memory;
      case WRITE, PUNCH, SHOW -> MemorySegment.NULL;
      case BATCH, CACHE -> memory.asSlice(0, Math.min(replyBytes, memory.byteSize()));
    };
  }

  /** False for a client's change, whose timeout may keep it within a lease. */
  boolean mayStartLate() {
    return request.kind() == ObjectRequest.Kind.READ
        || request.target() instanceof ObjectTarget.SetStorage;
  }

  void extendDeadline(long until) {
    if (until - deadlineNanos > 0) {
      deadlineNanos = until;
    }
  }

  long timeoutNanos() {
    return timeout.toNanos();
  }

  CompletableFuture<Result<ObjectIoResult>> done() {
    return done;
  }

  int bytes() {
    return request.lengthBytes();
  }

  void fail(Errno errno, String detail) {
    done.complete(Result.failed(errno, detail));
  }
}
