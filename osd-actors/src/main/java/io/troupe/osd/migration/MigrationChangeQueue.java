package io.troupe.osd.migration;

import io.troupe.osd.store.MigrationBlockReader;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The changes to a migrating file that the target has not acknowledged. It holds block numbers and
 * no data: blocks are read when they are sent, so a retry never sends outdated bytes.
 *
 * <p>The <em>lag</em> measures these changes in blocks, and clients wait while it exceeds a limit.
 * While that limit is above its goal, each acknowledgement gives only half of its blocks back to
 * the clients. The lag therefore shrinks under any load, and clients are slowed but never stopped.
 */
final class MigrationChangeQueue {
  /** The usual limit: 16 MiB. */
  private static final int WINDOW = 4096;

  /** The lag that is left for the pause before the switch: 1 MiB. */
  private static final int FINAL_WINDOW = 256;

  /** The lag that a round trip adds, beyond its blocks. */
  private static final int REQUEST_COST = 16;

  /**
   * Both limits together allow about 10 MiB of heap. They are only reached while the target is
   * stalled.
   */
  private static final int MAX_OBJECTS = 65_536;

  private static final int MAX_TRUNCATES = 1024;

  /** Changed blocks of one object. */
  record Change(long object, BitSet blocks) {}

  private final Map<Long, BitSet> changed = new LinkedHashMap<>();
  private final Deque<OutgoingMigrationRequest.Truncate> truncates = new ArrayDeque<>();
  private long lag;
  private long limit = WINDOW;
  private long goal = WINDOW;

  /** Truncates that the target has acknowledged since the last one was added. */
  private int truncateCredit;

  void add(long object, int offset, int length) {
    add(object, MigrationBlockReader.blocksOf(offset, length));
  }

  private void add(long object, BitSet blocks) {
    BitSet all = changed.computeIfAbsent(object, _ -> new BitSet());
    lag -= cost(all);
    all.or(blocks);
    lag += cost(all);
  }

  void add(OutgoingMigrationRequest.Truncate truncate) {
    for (var entries = changed.entrySet().iterator(); entries.hasNext(); ) {
      Map.Entry<Long, BitSet> entry = entries.next();
      if (entry.getKey() >= truncate.firstRemovedObject()) {
        lag -= cost(entry.getValue());
        entries.remove();
      }
    }
    truncates.add(truncate);
    truncateCredit = 0;
    lag += REQUEST_COST;
  }

  private static int cost(BitSet blocks) {
    return blocks.isEmpty() ? 0 : REQUEST_COST + blocks.cardinality();
  }

  /** Takes the oldest change outside these objects. It counts as lag until it is acknowledged. */
  Optional<Change> take(Set<Long> excluded) {
    Optional<Change> next =
        changed.entrySet().stream()
            .filter(entry -> !excluded.contains(entry.getKey()))
            .findFirst()
            .map(entry -> new Change(entry.getKey(), entry.getValue()));
    next.ifPresent(change -> changed.remove(change.object()));
    return next;
  }

  void putBack(Change change) {
    lag -= cost(change.blocks());
    add(change.object(), change.blocks());
  }

  void acknowledge(Change change) {
    reduceLag(cost(change.blocks()));
  }

  Optional<OutgoingMigrationRequest.Truncate> nextTruncate() {
    return Optional.ofNullable(truncates.peek());
  }

  void acknowledgeTruncate() {
    truncates.remove();
    truncateCredit++;
    reduceLag(REQUEST_COST);
  }

  private void reduceLag(int cost) {
    limit = Math.max(goal, Math.min(limit, lag) - cost / 2);
    lag -= cost;
  }

  /** Accepts the lag that has built up during a stall, so that clients need not wait it out. */
  void raiseLimit() {
    limit = Math.max(limit, lag);
  }

  /** Starts to shrink the lag for the switch. */
  void converge() {
    goal = FINAL_WINDOW;
  }

  boolean hasConverged() {
    return lag <= FINAL_WINDOW;
  }

  boolean admitsWrite() {
    return lag <= limit;
  }

  /** No block is sent while a truncate is queued, so truncates must leave faster than they come. */
  boolean admitsTruncate() {
    return admitsWrite() && (truncates.isEmpty() || truncateCredit >= 2);
  }

  boolean hasOverflowed() {
    return changed.size() > MAX_OBJECTS || truncates.size() > MAX_TRUNCATES;
  }

  long lag() {
    return lag;
  }
}
