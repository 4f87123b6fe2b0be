package io.troupe.lsm;

import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.ForwardingCursor;
import java.io.IOException;
import java.util.Arrays;

/** Limits an ascending cursor to the keys below an exclusive upper bound. */
final class UpperBoundCursor extends ForwardingCursor {

  private final byte[] end;

  UpperBoundCursor(EntryCursor source, byte[] end) {
    super(source);
    this.end = end;
  }

  @Override
  public boolean next() throws IOException {
    return source.next()
        && Arrays.compareUnsigned(source.keyBuffer(), 0, source.keyLength(), end, 0, end.length)
            < 0;
  }
}
