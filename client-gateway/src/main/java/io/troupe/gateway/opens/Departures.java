package io.troupe.gateway.opens;

import io.troupe.actors.fs.Attributes;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * Files whose local state this client dropped while a request for a description or for attributes
 * was under way. The MRC may have answered before it learnt of the last writes. Thread-safe.
 */
final class Departures {
  /** What is not remembered counts as gone: then the MRC is asked once more. */
  private static final int MAX_REMEMBERED = 10_000;

  private record Departure(long at, UnaryOperator<Attributes> overlay) {}

  private long now;
  private final TreeSet<Long> openings = new TreeSet<>();

  /** When each went last; the earliest comes first. */
  private final Map<Long, Departure> gone = new LinkedHashMap<>();

  private long forgotten;

  /** An open begins; {@link #ends} follows. */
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

  /** The file's state is dropped; {@code overlay} applies what it knew to older attributes. */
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

  /** Whether something was known of the file at some time since the open began. */
  synchronized boolean isLeftSince(long opening, long inode) {
    return opening < forgotten || overlaySince(opening, inode).isPresent();
  }

  /** What was known of a file that left after the request began. */
  synchronized Optional<UnaryOperator<Attributes>> overlaySince(long opening, long inode) {
    return Optional.ofNullable(gone.get(inode))
        .filter(d -> d.at() > opening)
        .map(Departure::overlay);
  }
}
