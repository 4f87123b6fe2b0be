package io.troupe.actors.stream;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.security.Bearer;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/** Answers one request, once, from any thread. Its payload is valid until then. */
public interface Responder {
  /**
   * To be asked right before the disk is touched.
   *
   * @return false: nobody waits for it any more, and it must not be carried out; the payload is
   *     gone, and there is nothing to be answered
   */
  boolean begin();

  /**
   * Whether the deadline for {@link #begin} has passed. A request with many parts asks for each.
   */
  default boolean isLate() {
    return false;
  }

  /**
   * Success; the bytes are copied before it returns.
   *
   * @param incarnation of the replica that carried the request out, which a later sync has to have,
   *     too
   */
  void ok(MemorySegment bytes, long incarnation);

  /**
   * The same of an OSD that takes rewrites.
   *
   * @param rank see {@link Transfer}
   */
  default void ok(MemorySegment bytes, long incarnation, long rank) {
    ok(bytes, incarnation);
  }

  /**
   * Success of a read of a file, of which others may have cut something off.
   *
   * @param truncateEpoch of the file, when its bytes were looked up
   * @param rank see {@link Transfer}
   */
  default void read(MemorySegment bytes, long incarnation, int truncateEpoch, long rank) {
    ok(bytes, incarnation);
  }

  /**
   * Of a write that {@linkplain ObjectRequest.Append appends}.
   *
   * @param end the {@link ObjectPosition} of the end; it was written only if it begins there
   */
  void appended(long end, long incarnation);

  /** The same of an OSD that takes rewrites. */
  default void appended(long end, long incarnation, long rank) {
    appended(end, incarnation);
  }

  /** Success of a write that {@linkplain ObjectRequest#syncs asked for a sync} and got it. */
  default void synced(long incarnation, long rank) {
    appended(Transfer.SYNCED, incarnation, rank);
  }

  void failed(Errno errno, String detail);

  /** Who asks, where that is not trusted as a node is. */
  default Optional<Bearer> guest() {
    return Optional.empty();
  }
}
