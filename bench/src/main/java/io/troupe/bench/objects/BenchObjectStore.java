package io.troupe.bench.objects;

import java.lang.foreign.MemorySegment;

/** A store of numbered 1 MiB objects under benchmark. */
interface BenchObjectStore {
  int OBJECT_BYTES = 1 << 20;

  /** Deletes all objects. */
  void clear() throws Exception;

  /** Writes a range, which is not durable before the next {@link #sync}. */
  void write(int object, int offset, MemorySegment data) throws Exception;

  void sync() throws Exception;

  /** Reads a range. The result is valid until the next call. */
  MemorySegment read(int object, int offset, int length) throws Exception;

  /** Evicts the store's clean pages from the page cache. */
  void dropCache() throws Exception;
}
