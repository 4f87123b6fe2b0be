package io.troupe.gateway.io;

import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Sends one request to an OSD. Thread-safe; failures are values. {@link StripedIo} splits a range
 * into requests, {@link ThrottledObjectIo} throttles and retries them, and {@link ObjectStreamIo}
 * sends them.
 */
public interface ObjectIo {
  /**
   * Reads or writes the buffer, depending on the request's kind. Returns ETIMEDOUT if no reply
   * comes.
   *
   * @param memory has the request's length, and belongs to the call until the stage completes
   * @param timeout applies twice, in the send queue and then at the OSD, which does not start a
   *     change later. A slow stream may extend it for a read
   */
  CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout);

  /**
   * Whether the OSD has responded recently, so that a missing reply means slow rather than
   * unreachable.
   */
  default boolean isAlive(OsdId osd) {
    return false;
  }
}
