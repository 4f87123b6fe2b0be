package io.troupe.gateway.watch;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.notice.Notice;
import io.troupe.actors.notice.Notices;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Buffers, by partition, the notices that were fetched but not yet delivered. Its calls block. Not
 * thread-safe.
 */
final class ChangeFeedBuffer {
  /** A watch that falls further behind is restarted. */
  private static final int MAX_NOTICES = 1_000_000;

  private final ChangeFeedSource source;
  private final String root;
  private final List<Deque<Notice>> queues = new ArrayList<>();

  /** The sequence number of the first notice of each queue. */
  private final long[] positions;

  private final Map<Long, Deque<Notice.Entry>> byDirectory = new HashMap<>();
  private boolean hasGap;

  /**
   * Creates an empty buffer.
   *
   * @param cursor the start position; empty for the current end of the feeds
   * @throws FsException EINVAL if it is not a cursor of this volume
   */
  ChangeFeedBuffer(ChangeFeedSource source, long root, Optional<String> cursor) {
    this.root = Long.toUnsignedString(root, Character.MAX_RADIX);
    this.source = source;
    this.positions = new long[source.partitions()];
    Arrays.stream(positions).forEach(none -> queues.add(new ArrayDeque<>()));
    cursor.ifPresent(this::parse);
  }

  private void parse(String cursor) {
    String[] parts = cursor.split("-", -1);
    if (parts.length < 3
        || parts.length > positions.length + 2
        || !parts[0].equals(source.name())
        || !Arrays.stream(parts).skip(2).allMatch(p -> p.matches("[1-9a-z][0-9a-z]{0,11}"))) {
      throw new FsException(
          Errno.EINVAL,
          cursor + " is not a cursor of this volume; use one that a watch has reported, or none");
    }
    if (parts.length < positions.length + 2) {
      hasGap = true; // partitions were added since
      return;
    }
    Arrays.setAll(positions, p -> Long.parseLong(parts[p + 2], Character.MAX_RADIX));
    hasGap = !parts[1].equals(root); // the path now names a different directory
  }

  String cursor() {
    return Arrays.stream(positions)
        .mapToObj(n -> Long.toString(n, Character.MAX_RADIX))
        .collect(Collectors.joining("-", source.name() + "-" + root + "-", ""));
  }

  /** Returns the number of buffered notices of each partition. */
  int[] sizes() {
    return queues.stream().mapToInt(Deque::size).toArray();
  }

  /**
   * Fetches all notices up to now.
   *
   * @param waits whether to long-poll briefly, if the volume has one partition and no new notices
   */
  void fetch(boolean waits) {
    hasGap |= source.partitions() > positions.length;
    List<CompletableFuture<Result<Notices>>> replies =
        IntStream.range(0, positions.length)
            .mapToObj(p -> requestPage(p, waits && positions.length == 1))
            .toList();
    for (int p = 0; p < positions.length; p++) {
      Notices page = replies.get(p).join().orThrow();
      while (add(p, page) && page.more()) {
        page = requestPage(p, false).join().orThrow();
      }
    }
  }

  private CompletableFuture<Result<Notices>> requestPage(int partition, boolean waits) {
    return source
        .notices(partition, positions[partition] + queues.get(partition).size(), waits)
        .toCompletableFuture();
  }

  private boolean add(int partition, Notices page) {
    if (positions[partition] == 0) {
      positions[partition] = page.first();
    }
    hasGap |=
        page.first() != positions[partition] + queues.get(partition).size()
            || Arrays.stream(sizes()).sum() > MAX_NOTICES;
    if (!hasGap) {
      for (Notice notice : page.notices()) {
        queues.get(partition).add(notice);
        if (notice instanceof Notice.Entry e) {
          byDirectory.computeIfAbsent(e.directory(), d -> new ArrayDeque<>()).add(e);
        }
      }
    }
    return !hasGap;
  }

  /** Whether notices were lost, which makes this buffer unusable. */
  boolean hasGap() {
    return hasGap;
  }

  Optional<Notice> peek(int partition) {
    return Optional.ofNullable(queues.get(partition).peek());
  }

  Notice take(int partition) {
    Notice notice = queues.get(partition).remove();
    positions[partition]++;
    if (notice instanceof Notice.Entry e) {
      byDirectory.computeIfPresent(
          e.directory(), (d, all) -> all.remove(e) && all.isEmpty() ? null : all);
    }
    return notice;
  }

  /**
   * Maps each name of a directory that has changed since the cursor to its inode at the cursor, or
   * to 0 if it did not exist.
   */
  Map<Name, Long> entriesAtCursor(long directory) {
    Map<Name, Long> before = new HashMap<>();
    byDirectory
        .getOrDefault(directory, new ArrayDeque<>(0))
        .forEach(e -> before.putIfAbsent(e.name(), e.from()));
    return before;
  }
}
