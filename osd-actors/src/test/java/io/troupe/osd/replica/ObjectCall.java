package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.function.Consumer;

/** Builds the object requests of simulated clients, which choose all offsets themselves. */
final class ObjectCall {
  private ObjectCall() {}

  /** A successful reply. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Reply(byte[] bytes, long incarnation) {}

  static ReplicaRequest of(
      ObjectRequest request, MemorySegment data, Consumer<Result<Reply>> then) {
    ObjectResponder responder =
        new ObjectResponder() {
          @Override
          public boolean begin() {
            return true;
          }

          @Override
          public void ok(MemorySegment bytes, long incarnation) {
            then.accept(Result.ok(new Reply(bytes.toArray(ValueLayout.JAVA_BYTE), incarnation)));
          }

          @Override
          public void failed(Errno errno, String detail) {
            then.accept(Result.failed(errno, detail));
          }
        };
    return new ReplicaRequest.ObjectIo(new ObjectRequestWithPayload(request, data, responder));
  }
}
