package io.troupe.actors.notice;

import java.util.List;

/**
 * A page of consecutive change notifications, all of them durable.
 *
 * @param first the first sequence number; if it is not the requested one, notifications were lost
 * @param more whether further notifications are available
 */
public record Notices(long first, List<Notice> notices, boolean more) {
  public Notices {
    notices = List.copyOf(notices);
  }

  /** Returns the sequence number to request next. */
  public long next() {
    return first + notices.size();
  }
}
