package io.troupe.actors.stream;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.security.CertificateSubject;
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

  /**
   * Replies with success, on an OSD that supports write replay.
   *
   * @param sequence see {@link ObjectIoResult}
   */
  default void ok(MemorySegment bytes, long incarnation, long sequence) {
    ok(bytes, incarnation);
  }

  /**
   * Replies to a read of a file that other clients may have truncated.
   *
   * @param truncateEpoch the file's epoch when its data was looked up
   * @param sequence see {@link ObjectIoResult}
   */
  default void read(MemorySegment bytes, long incarnation, int truncateEpoch, long sequence) {
    ok(bytes, incarnation);
  }

  /**
   * Replies to an {@linkplain ObjectRequest.Append append}.
   *
   * @param end the {@link PackedFileOffsetCodec} of the file's end; the data was written only if it
   *     starts there
   */
  void appended(long end, long incarnation);

  /** Replies to an append, on an OSD that supports write replay. */
  default void appended(long end, long incarnation, long sequence) {
    appended(end, incarnation);
  }

  /** Success of a write that {@linkplain ObjectRequest#syncs asked for a sync} and got it. */
  default void synced(long incarnation, long sequence) {
    appended(ObjectIoResult.SYNCED, incarnation, sequence);
  }

  void failed(Errno errno, String detail);

  /** Returns the requester's subject, if it is an untrusted client. */
  default Optional<CertificateSubject> untrustedClient() {
    return Optional.empty();
  }
}
