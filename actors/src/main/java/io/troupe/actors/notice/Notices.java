package io.troupe.actors.notice;

import java.util.List;

/**
 * Some notices that follow each other, all of them on the disk.
 *
 * @param first the number of the first; where that is not the one asked for, others are lost
 * @param more whether there are later ones already
 */
public record Notices(long first, List<Notice> notices, boolean more) {
  public Notices {
    notices = List.copyOf(notices);
  }

  /** What to ask for next. */
  public long next() {
    return first + notices.size();
  }
}
