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
 * <p>Most files unlinked in this period are not open. They are tracked here, so that their File
 * entities need not be started.
 */
final class Grace {
  /** About 6 MB. Further files take the slower path through their entities. */
  static final int MAX_SPARED = 100_000;

  private final Set<Long> spared = new LinkedHashSet<>();

  /** Files created since the start, for which no client has state to report. */
  private final Set<Long> made = new HashSet<>();

  private boolean over;

  boolean isOver() {
    return over;
  }

  void end() {
    over = true;
    made.clear();
  }

  void made(long inode) {
    if (!over && made.size() < MAX_SPARED) {
      made.add(inode);
    }
  }

  /** Whether no more reports are expected for this file. */
  boolean isOverFor(long inode) {
    return over || made.contains(inode);
  }

  /** Tracks an unlinked file whose entity has no state. */
  void spare(long inode) {
    if (!over && spared.size() < MAX_SPARED) {
      spared.add(inode);
    }
  }

  boolean spares(long inode) {
    return spared.contains(inode);
  }

  /** Stops tracking a file, because it is deleted or its entity may now have state. */
  void forget(long inode) {
    spared.remove(inode);
  }

  /** Returns the oldest tracked orphans. */
  List<Long> some(int max) {
    List<Long> some = new ArrayList<>(Math.min(max, spared.size()));
    for (Iterator<Long> i = spared.iterator(); i.hasNext() && some.size() < max; ) {
      some.add(i.next());
    }
    return some;
  }
}
