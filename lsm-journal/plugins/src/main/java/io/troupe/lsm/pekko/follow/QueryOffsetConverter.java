package io.troupe.lsm.pekko.follow;

import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;

/** Converts Pekko query offsets to page positions. */
public final class QueryOffsetConverter {
  private QueryOffsetConverter() {}

  /** Returns the position after which a stream with this offset starts. */
  public static long of(Offset offset) {
    if (offset.equals(Offset.noOffset())) {
      return 0;
    }
    if (offset instanceof Sequence sequence) {
      return sequence.value();
    }
    throw new IllegalArgumentException(
        "unsupported query offset " + offset + ": use Sequence or NoOffset");
  }
}
