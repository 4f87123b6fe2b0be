package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.stream.ObjectIoResult;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/**
 * Replies to one object request, once, from any thread. The request's payload is valid until then.
 */
public interface ObjectResponder {
  /**
   * Marks the request as started. Call it just before the disk access.
   *
   * @return false if the request was dropped and must not run. Its payload is then invalid, and it
   *     needs no reply
   */
  boolean begin();

  /** Whether the deadline for {@link #begin} has passed. A batch checks this for each member. */
  default boolean isLate() {
    return false;
  }

  /**
   * Replies with success. The bytes are copied before the call returns.
   *
   * @param incarnation the replica's incarnation, which a later sync must match
   */
  void ok(MemorySegment bytes, long incarnation);

  /** Replies with success, and with what a read or write of a file reports. */
  default void ok(MemorySegment bytes, ObjectIoResult result) {
    ok(bytes, result.incarnation());
  }

  void failed(Errno errno, String detail);

  /** Returns the requester's subject, if it is an untrusted client. */
  default Optional<CertificateSubject> untrustedClient() {
    return Optional.empty();
  }

  /** Returns false if the requester is of a release before 0.4. */
  default boolean knowsSpans() {
    return true;
  }
}
