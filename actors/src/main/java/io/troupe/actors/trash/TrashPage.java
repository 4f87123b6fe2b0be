package io.troupe.actors.trash;

import io.troupe.actors.permission.UserIdentity;
import java.util.List;

/**
 * A page of a directory's trash, newest first.
 *
 * @param next {@link TrashRequest.ListEntries#beforeMicros} for the next page; 0 after the last
 */
public record TrashPage(List<TrashEntry> entries, long next) {
  public TrashPage {
    entries = List.copyOf(entries);
  }

  public TrashPage visibleTo(UserIdentity user) {
    return new TrashPage(entries.stream().filter(e -> e.belongsTo(user)).toList(), next);
  }
}
