package io.troupe.actors.trash;

import java.util.List;

/**
 * A page of a directory's trash, newest first.
 *
 * @param hidden the number of entries that were left out because they belong to other users
 * @param next {@link TrashRequest.ListEntries#beforeMicros} for the next page; 0 after the last
 */
public record TrashPage(List<TrashEntry> entries, int hidden, long next) {
  public TrashPage {
    entries = List.copyOf(entries);
  }

  public TrashPage with(List<TrashEntry> changed) {
    return new TrashPage(changed, hidden, next);
  }
}
