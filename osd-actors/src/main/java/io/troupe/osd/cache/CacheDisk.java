package io.troupe.osd.cache;

import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletionStage;

/** The files of a cache. No method blocks. */
interface CacheDisk {
  /**
   * Replies with a verified range of the object, and completes with true. If it cannot be read,
   * completes with false and does not reply.
   */
  CompletionStage<Boolean> serve(
      CachedObject entry, int offset, int length, ObjectResponder responder);

  /** Stores the object with its pin, and completes with whether that has succeeded. */
  CompletionStage<Boolean> write(CachedObject entry, MemorySegment bytes);

  /** Stores a changed pin. */
  void writePin(CachedObject entry);

  void delete(CachedObject entry);
}
