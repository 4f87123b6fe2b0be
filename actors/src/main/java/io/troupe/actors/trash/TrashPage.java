package io.troupe.actors.trash;

import io.troupe.actors.permission.UserIdentity;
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

  /** Returns the part that a user may see with a key whose root is this directory. */
  public TrashPage visibleTo(UserIdentity user, long root) {
    List<TrashEntry> own =
        entries.stream().filter(e -> e.belongsTo(user) && e.isBelow(root)).toList();
    return new TrashPage(own, hidden + entries.size() - own.size(), next);
  }
}
