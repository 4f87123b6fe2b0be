package io.troupe.actors.volume;

import io.troupe.actors.fs.DirectoryEntry;
import java.util.List;

/**
 * A page of a directory listing, without "." and "..".
 *
 * @param parent inode number of the directory's own parent, for ".."
 * @param last whether no entry follows
 * @param next the cookie after which the next page begins. Entries that were just removed are
 *     omitted, so the page may be empty
 */
public record DirectoryPage(List<DirectoryEntry> entries, long parent, boolean last, long next) {
  public DirectoryPage {
    entries = List.copyOf(entries);
  }

  /** Creates a page that continues after its last entry. */
  public DirectoryPage(List<DirectoryEntry> entries, long parent, boolean last) {
    this(entries, parent, last, entries.isEmpty() ? 0 : entries.getLast().cookie());
  }
}
