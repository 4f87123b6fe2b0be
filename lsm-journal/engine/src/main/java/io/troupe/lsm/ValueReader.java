package io.troupe.lsm;

import java.lang.foreign.MemorySegment;

/**
 * Decodes a value in place, without copying it.
 *
 * @param <T> the result type
 */
@FunctionalInterface
public interface ValueReader<T> {

  /**
   * Decodes a value.
   *
   * @param value read-only and valid only during the call. Return quickly, because its memory
   *     cannot be evicted meanwhile
   */
  T read(MemorySegment value);
}
