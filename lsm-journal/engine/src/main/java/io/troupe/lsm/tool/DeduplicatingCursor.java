package io.troupe.lsm.tool;

import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.ForwardingCursor;
import io.troupe.lsm.entry.InternalKeyOrder;
import java.io.IOException;

/** Skips duplicates of a version that occurs in several tables. */
final class DeduplicatingCursor extends ForwardingCursor {

  private byte[] key = new byte[0];
  private long sequence = -1;

  DeduplicatingCursor(EntryCursor source) {
    super(source);
  }

  @Override
  public boolean next() throws IOException {
    while (source.next()) {
      boolean sameKey =
          InternalKeyOrder.same(key, key.length, source.keyBuffer(), source.keyLength());
      if (!sameKey) {
        key = source.copyKey();
      } else if (sequence == source.sequence()) {
        continue;
      }
      sequence = source.sequence();
      return true;
    }
    return false;
  }

  @Override
  public EntryCursor current() {
    return source.current();
  }
}
