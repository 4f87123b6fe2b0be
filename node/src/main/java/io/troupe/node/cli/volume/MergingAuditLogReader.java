package io.troupe.node.cli.volume;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.audit.AuditPage;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.output.CommandFailedException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Merges the audit logs of a volume's partitions in time order. */
final class MergingAuditLogReader {
  /** See {@link VolumeFileSystem#audit}. */
  interface PageSource {
    AuditPage read(int partition, long from) throws InterruptedException;
  }

  private final PageSource pageSource;
  private final LongConsumer onDropped;

  /** The number of the next entry of each partition. */
  private long[] next = new long[0];

  private final List<Deque<AuditEntry>> fetched = new ArrayList<>();
  private final BitSet ended = new BitSet();

  /**
   * Creates a reader that starts at the oldest entries.
   *
   * @param onDropped receives the number of entries that were dropped before they were read
   */
  MergingAuditLogReader(int partitions, PageSource pageSource, LongConsumer onDropped) {
    this.pageSource = pageSource;
    this.onDropped = onDropped;
    extendTo(partitions);
  }

  /** Includes added partitions, from their oldest entries on. */
  void extendTo(int partitions) {
    while (next.length < partitions) {
      next = Arrays.copyOf(next, next.length + 1);
      next[next.length - 1] = 1;
      fetched.add(new ArrayDeque<>());
    }
  }

  /** Returns the position after the last entry returned. */
  String cursor() {
    return Arrays.stream(next).mapToObj(Long::toString).collect(Collectors.joining("."));
  }

  /** Moves to a cursor. Must be called before the first read. */
  void seek(String cursor) {
    String[] parts = cursor.split("\\.", -1);
    if (parts.length > next.length
        || !Arrays.stream(parts).allMatch(part -> part.matches("[0-9]{1,18}"))) {
      throw new CommandFailedException(
          cursor + " is not a cursor of this volume; --json prints a cursor with each entry");
    }
    Arrays.setAll(
        next, partition -> partition < parts.length ? Long.parseLong(parts[partition]) : 1);
  }

  /**
   * Returns the next entry, or empty at the end. A later call returns entries appended since then.
   */
  Optional<AuditEntry> next() throws InterruptedException {
    for (int partition = 0; partition < next.length; partition++) {
      if (fetched.get(partition).isEmpty() && !ended.get(partition)) {
        fetch(partition);
      }
    }
    Optional<Integer> first =
        IntStream.range(0, next.length)
            .boxed()
            .filter(p -> !fetched.get(p).isEmpty())
            .min(Comparator.comparing(p -> fetched.get(p).element().at()));
    if (first.isEmpty()) {
      ended.clear();
      return Optional.empty();
    }
    next[first.get()]++;
    return Optional.of(fetched.get(first.get()).remove());
  }

  private void fetch(int partition) throws InterruptedException {
    AuditPage page = pageSource.read(partition, next[partition]);
    if (page.first() > next[partition]) {
      onDropped.accept(page.first() - next[partition]);
    }
    next[partition] = page.first();
    fetched.get(partition).addAll(page.entries());
    ended.set(partition, page.first() + page.entries().size() >= page.end());
  }
}
