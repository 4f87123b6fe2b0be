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

/** The notices that were fetched and not told, by partition. Its calls wait. Not thread-safe. */
final class NoticeQueue {
  /** Beyond that the watch is too slow, and begins anew. */
  private static final int MOST = 1_000_000;

  private final Source source;
  private final String root;
  private final List<Deque<Notice>> queues = new ArrayList<>();

  /** Numbers of the first of each queue. */
  private final long[] told;

  private final Map<Long, Deque<Notice.Entry>> byDirectory = new HashMap<>();
  private boolean hasGap;

  /**
   * Nothing is fetched yet.
   *
   * @param cursor empty for what comes from now on
   * @throws FsException EINVAL where it is none of this volume
   */
  NoticeQueue(Source source, long root, Optional<String> cursor) {
    this.root = Long.toUnsignedString(root, Character.MAX_RADIX);
    this.source = source;
    this.told = new long[source.partitions()];
    Arrays.stream(told).forEach(none -> queues.add(new ArrayDeque<>()));
    cursor.ifPresent(this::parse);
  }

  private void parse(String cursor) {
    String[] parts = cursor.split("-", -1);
    if (parts.length != told.length + 2
        || !parts[0].equals(source.name())
        || !Arrays.stream(parts).skip(2).allMatch(p -> p.matches("[1-9a-z][0-9a-z]{0,11}"))) {
      throw new FsException(
          Errno.EINVAL,
          cursor + " is not a cursor of this volume; use one that a watch has reported, or none");
    }
    Arrays.setAll(told, p -> Long.parseLong(parts[p + 2], Character.MAX_RADIX));
    hasGap = !parts[1].equals(root); // another directory has its path by now
  }

  String cursor() {
    return Arrays.stream(told)
        .mapToObj(n -> Long.toString(n, Character.MAX_RADIX))
        .collect(Collectors.joining("-", source.name() + "-" + root + "-", ""));
  }

  /** How many each partition has. */
  int[] sizes() {
    return queues.stream().mapToInt(Deque::size).toArray();
  }

  /**
   * Fetches all that has happened by now.
   *
   * @param waits a little, where the volume has one partition and that has nothing
   */
  void fetch(boolean waits) {
    List<CompletableFuture<Result<Notices>>> asked =
        IntStream.range(0, told.length).mapToObj(p -> ask(p, waits && told.length == 1)).toList();
    for (int p = 0; p < told.length; p++) {
      Notices page = asked.get(p).join().orThrow();
      while (add(p, page) && page.more()) {
        page = ask(p, false).join().orThrow();
      }
    }
  }

  private CompletableFuture<Result<Notices>> ask(int partition, boolean waits) {
    return source
        .notices(partition, told[partition] + queues.get(partition).size(), waits)
        .toCompletableFuture();
  }

  private boolean add(int partition, Notices page) {
    if (told[partition] == 0) {
      told[partition] = page.first();
    }
    hasGap |=
        page.first() != told[partition] + queues.get(partition).size()
            || Arrays.stream(sizes()).sum() > MOST;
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

  /** Whether some are lost; it is of no use any more then. */
  boolean hasGap() {
    return hasGap;
  }

  Optional<Notice> first(int partition) {
    return Optional.ofNullable(queues.get(partition).peek());
  }

  Notice take(int partition) {
    Notice notice = queues.get(partition).remove();
    told[partition]++;
    if (notice instanceof Notice.Entry e) {
      byDirectory.computeIfPresent(
          e.directory(), (d, all) -> all.remove(e) && all.isEmpty() ? null : all);
    }
    return notice;
  }

  /** Where the names of a directory led that have changed since; 0 for nowhere. */
  Map<Name, Long> before(long directory) {
    Map<Name, Long> before = new HashMap<>();
    byDirectory
        .getOrDefault(directory, new ArrayDeque<>(0))
        .forEach(e -> before.putIfAbsent(e.name(), e.from()));
    return before;
  }
}
