package io.troupe.lsm.pekko.follow;

/** A paged reader of query results. May block. Not thread-safe. */
public interface Pages<T> {
  /** Reads, in order, a bounded number of elements after a position. */
  Page<T> read(long position);
}
