package io.troupe.gateway.history;

import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of a snapshot's directories. Directories with close, ascending numbers share
 * one scan.
 */
final class SnapshotDirectoryCursor {
  /** Skipping more entries than this costs more than starting a new scan. */
  private static final int MAX_SKIPPED = 512;

  private final SnapshotReader reader;
  private Iterator<SnapshotEntryChange> scan = Collections.emptyIterator();
  private @Nullable SnapshotEntryChange head;
  private long directory = Long.MAX_VALUE;

  SnapshotDirectoryCursor(SnapshotReader reader) {
    this.reader = reader;
  }

  /** Moves to the first entry of a directory. */
  void open(long next) {
    boolean isAhead = next > directory;
    directory = next;
    for (int skipped = 0; isAhead && skipped < MAX_SKIPPED; skipped++) {
      if (head == null || head.directory() >= next) {
        return;
      }
      advance();
    }
    scan = reader.entries(0, next);
    advance();
  }

  /** Returns the next entry of the open directory, in the order of cookies. */
  Optional<SnapshotEntryChange> next() {
    SnapshotEntryChange entry = head;
    if (entry == null || entry.directory() != directory) {
      return Optional.empty();
    }
    advance();
    return Optional.of(entry);
  }

  /** Moves forward to a cookie of the open directory, and returns the entry that has it. */
  Optional<SnapshotEntryChange.Link> at(long cookie) {
    while (head != null && head.directory() == directory && head.cookie() < cookie) {
      advance();
    }
    return head != null && head.directory() == directory && head.cookie() == cookie
        ? head.value()
        : Optional.empty();
  }

  /** Returns the inode that a name in a directory refers to. */
  Optional<Long> lookup(long parent, Name name) {
    open(parent);
    long first = DirectoryCookies.first(name);
    for (int ordinal = 0; ordinal <= DirectoryCookies.MAX_ORDINAL; ordinal++) {
      Optional<SnapshotEntryChange.Link> link =
          at(first + ordinal).filter(l -> l.name().equals(name));
      if (link.isPresent()) {
        return Optional.of(link.get().inode());
      }
    }
    return Optional.empty();
  }

  private void advance() {
    head = scan.hasNext() ? scan.next() : null;
  }
}
