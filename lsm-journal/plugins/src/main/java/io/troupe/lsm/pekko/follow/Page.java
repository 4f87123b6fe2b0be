package io.troupe.lsm.pekko.follow;

import java.util.List;

/**
 * The result of one paged read.
 *
 * @param position the last position scanned; the next read starts after it
 */
public record Page<T>(List<T> elements, long position, Then then) {
  /** The stream's next action. */
  public enum Then {
    /** More elements may be available now. */
    READ_ON,
    /** No more elements were available at the time of the read. */
    WAIT,
    /** No more elements will follow. */
    END
  }
}
