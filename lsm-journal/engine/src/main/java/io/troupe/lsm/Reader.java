package io.troupe.lsm;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Consistent read access to the latest committed state ({@link Store}) or a pinned one ({@link
 * Snapshot}). Thread-safe.
 */
public interface Reader {

  /**
   * Returns the value of a key. Do not modify the array.
   *
   * @throws StoreException {@code CORRUPT} if the key's block is damaged, {@code CLOSED} after
   *     close
   */
  Optional<byte[]> get(Index index, byte[] key);

  /**
   * Reads the value of a key without copying it.
   *
   * @param reader called with the value at most once, on the calling thread; its exceptions
   *     propagate
   * @return the result of {@code reader}, or null if the key has no value
   * @throws StoreException as for {@link #get}
   */
  <T> @Nullable T read(Index index, byte[] key, ValueReader<T> reader);

  /** Like {@link #get}, but also returns the sequence number of the commit that wrote the value. */
  Optional<Versioned> getVersioned(Index index, byte[] key);

  /** The entries of a range in ascending order, as of now. */
  Cursor cursor(Index index, KeyRange range);

  /** The entries of a range in descending order, as of now. */
  Cursor cursorReverse(Index index, KeyRange range);
}
