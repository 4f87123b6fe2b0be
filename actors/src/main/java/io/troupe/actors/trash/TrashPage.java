package io.troupe.actors.trash;

import java.util.List;

/**
 * A page of a directory's trash, newest first.
 *
 * @param hiddenMicros the time of the newest entry that was left out because it belongs to another
 *     user, or 0
 * @param next {@link TrashRequest.ListEntries#beforeMicros} for the next page; 0 after the last
 */
public record TrashPage(List<TrashEntry> entries, long hiddenMicros, long next) {
  public TrashPage {
    entries = List.copyOf(entries);
  }

  public TrashPage with(List<TrashEntry> changed) {
    return new TrashPage(changed, hiddenMicros, next);
  }
}
