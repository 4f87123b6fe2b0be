package io.troupe.gateway.opens;

import io.troupe.actors.fs.Attributes;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * Tracks the files whose local state this client dropped while a request for a description or for
 * attributes was in flight. The MRC may have replied before it learnt of the last writes.
 * Thread-safe.
 */
final class Departures {
  /** Beyond this limit, older requests treat every file as closed, and ask the MRC again. */
  private static final int MAX_REMEMBERED = 10_000;

  private record Departure(long at, UnaryOperator<Attributes> overlay) {}

  private long now;
  private final TreeSet<Long> openings = new TreeSet<>();

  /** The latest close of each file, oldest first. */
  private final Map<Long, Departure> gone = new LinkedHashMap<>();

  private long forgotten;

  /** Registers a request and returns its logical time; {@link #ends} follows. */
  synchronized long begins() {
    openings.add(++now);
    return now;
  }

  synchronized void ends(long opening) {
    openings.remove(opening);
    if (openings.isEmpty()) {
      gone.clear();
      return;
    }
    long oldest = openings.first();
    for (Iterator<Departure> i = gone.values().iterator();
        i.hasNext() && i.next().at() < oldest; ) {
      i.remove();
    }
  }

  /**
   * Records that a file's state is dropped. {@code overlay} applies that state to older attributes.
   */
  synchronized void left(long inode, UnaryOperator<Attributes> overlay) {
    if (openings.isEmpty()) {
      return;
    }
    gone.remove(inode);
    gone.put(inode, new Departure(++now, overlay));
    if (gone.size() > MAX_REMEMBERED) {
      Iterator<Departure> eldest = gone.values().iterator();
      forgotten = eldest.next().at();
      eldest.remove();
    }
  }

  /** Whether the file's local state may have been dropped since the request began. */
  synchronized boolean isLeftSince(long opening, long inode) {
    return opening < forgotten || overlaySince(opening, inode).isPresent();
  }

  /** Returns the overlay of a file that was closed after the request began. */
  synchronized Optional<UnaryOperator<Attributes>> overlaySince(long opening, long inode) {
    return Optional.ofNullable(gone.get(inode))
        .filter(d -> d.at() > opening)
        .map(Departure::overlay);
  }
}
