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
 * attributes was in flight. The MRC may have replied before it learnt of the last writes. Confined
 * to the gateway actor.
 */
final class RecentlyClosedFiles {
  /** Beyond this limit, older requests treat every file as closed, and ask the MRC again. */
  private static final int MAX_REMEMBERED = 10_000;

  private record ClosedFile(long at, UnaryOperator<Attributes> overlay) {}

  private long now;
  private final TreeSet<Long> requestsInFlight = new TreeSet<>();

  /** The latest close of each file, oldest first. */
  private final Map<Long, ClosedFile> closedFiles = new LinkedHashMap<>();

  private long evictedUpTo;

  /** Registers a request and returns its logical time; {@link #endRequest} follows. */
  long beginRequest() {
    requestsInFlight.add(++now);
    return now;
  }

  void endRequest(long request) {
    requestsInFlight.remove(request);
    if (requestsInFlight.isEmpty()) {
      closedFiles.clear();
      return;
    }
    long oldest = requestsInFlight.first();
    for (Iterator<ClosedFile> i = closedFiles.values().iterator();
        i.hasNext() && i.next().at() < oldest; ) {
      i.remove();
    }
  }

  /**
   * Records that a file's state is dropped. {@code overlay} applies that state to older attributes.
   */
  void recordClose(long inode, UnaryOperator<Attributes> overlay) {
    if (requestsInFlight.isEmpty()) {
      return;
    }
    closedFiles.remove(inode);
    closedFiles.put(inode, new ClosedFile(++now, overlay));
    if (closedFiles.size() > MAX_REMEMBERED) {
      Iterator<ClosedFile> eldest = closedFiles.values().iterator();
      evictedUpTo = eldest.next().at();
      eldest.remove();
    }
  }

  /** Whether the file's local state may have been dropped since the request began. */
  boolean wasClosedSince(long request, long inode) {
    return request < evictedUpTo || overlaySince(request, inode).isPresent();
  }

  /** Returns the overlay of a file that was closed after the request began. */
  Optional<UnaryOperator<Attributes>> overlaySince(long request, long inode) {
    return Optional.ofNullable(closedFiles.get(inode))
        .filter(d -> d.at() > request)
        .map(ClosedFile::overlay);
  }
}
