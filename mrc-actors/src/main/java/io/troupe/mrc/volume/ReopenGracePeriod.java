package io.troupe.mrc.volume;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The period after a Volume starts, in which clients notice the restart and report their open
 * files. Until it ends, every file counts as possibly open, and none is deleted with its last link.
 *
 * <p>Most files unlinked in this period are not open. They are tracked here, so that they can be
 * deleted in batches when it ends.
 */
final class ReopenGracePeriod {
  /** About 6 MB. The reaper finds further files. */
  static final int MAX_TRACKED = 100_000;

  private final Set<Long> deferredOrphans = new LinkedHashSet<>();

  /** Files created since the start, for which no client has state to report. */
  private final Set<Long> createdInodes = new HashSet<>();

  private boolean ended;

  boolean isOver() {
    return ended;
  }

  void end() {
    ended = true;
    createdInodes.clear();
  }

  void fileCreated(long inode) {
    if (!ended && createdInodes.size() < MAX_TRACKED) {
      createdInodes.add(inode);
    }
  }

  /** Whether no more reports are expected for this file. */
  boolean isOverFor(long inode) {
    return ended || createdInodes.contains(inode);
  }

  /** Tracks an unlinked file. */
  void deferOrphan(long inode) {
    if (!ended && deferredOrphans.size() < MAX_TRACKED) {
      deferredOrphans.add(inode);
    }
  }

  boolean isDeferred(long inode) {
    return deferredOrphans.contains(inode);
  }

  /** Stops tracking a file, because it is deleted or known to be open. */
  void forget(long inode) {
    deferredOrphans.remove(inode);
  }

  /** Returns the oldest tracked orphans. */
  List<Long> firstDeferred(int max) {
    List<Long> batch = new ArrayList<>(Math.min(max, deferredOrphans.size()));
    for (Iterator<Long> i = deferredOrphans.iterator(); i.hasNext() && batch.size() < max; ) {
      batch.add(i.next());
    }
    return batch;
  }
}
