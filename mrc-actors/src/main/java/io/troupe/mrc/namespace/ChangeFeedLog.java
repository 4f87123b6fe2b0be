package io.troupe.mrc.namespace;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.notice.Notice;
import io.troupe.actors.notice.Notices;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A partition's latest change notices, stored by sequence number in {@link MetadataTableId#FEED}
 * and committed with their changes. Without watchers there is no feed, and a change costs one read.
 * Key 0 holds the {@link ChangeFeedCodec.Span}.
 */
final class ChangeFeedLog {
  /** About 15 MB. */
  static final long MAX_NOTICES = 250_000;

  /** The feed counts as unwatched after this time without a poll. */
  static final long WATCH_EXPIRY_SECONDS = Duration.ofDays(7).toSeconds();

  private static final long POLL_RECORD_INTERVAL_SECONDS = Duration.ofHours(1).toSeconds();

  /** About 300 KB at most. */
  private static final int PAGE_NOTICES = 1_000;

  private final PartitionId partition;
  private final NamespaceKeys keys;
  private final UncommittedRecordOverlay overlay;
  private final FileTime now;
  private boolean isSpanLoaded;
  private Optional<ChangeFeedCodec.Span> cachedSpan = Optional.empty();

  ChangeFeedLog(PartitionId partition, UncommittedRecordOverlay overlay, FileTime now) {
    this.partition = partition;
    this.keys = new NamespaceKeys(partition.volume());
    this.overlay = overlay;
    this.now = now;
  }

  private Optional<ChangeFeedCodec.Span> span() {
    if (!isSpanLoaded) {
      cachedSpan = overlay.get(MetadataTableId.FEED, key(0)).map(ChangeFeedCodec::span);
      isSpanLoaded = true;
    }
    return cachedSpan;
  }

  private byte[] key(long number) {
    return keys.numbered(partition, number);
  }

  private void put(ChangeFeedCodec.Span span) {
    overlay.put(MetadataTableId.FEED, key(0), ChangeFeedCodec.encode(span));
    cachedSpan = Optional.of(span);
  }

  /** Makes every watcher find a gap. */
  void interrupt() {
    span()
        .ifPresent(
            s ->
                put(
                    new ChangeFeedCodec.Span(
                        s.oldest(), s.next() + 1, s.next() + 1, s.lastPollSecond())));
  }

  /** Appends a notice and deletes up to two expired ones, so that an unwatched feed drains away. */
  void add(Supplier<Notice> notice) {
    if (span().isEmpty()) {
      return;
    }
    ChangeFeedCodec.Span s = span().orElseThrow();
    boolean isWatched = now.seconds() - s.lastPollSecond() < WATCH_EXPIRY_SECONDS;
    if (isWatched) {
      overlay.put(MetadataTableId.FEED, key(s.next()), ChangeFeedCodec.encode(notice.get()));
    }
    long next = s.next() + 1;
    long first = isWatched ? Math.max(s.first(), next - MAX_NOTICES) : next;
    long oldest = Math.min(first, s.oldest() + 2);
    for (long number = s.oldest(); number < oldest; number++) {
      overlay.delete(MetadataTableId.FEED, key(number));
    }
    if (oldest == next) {
      overlay.delete(MetadataTableId.FEED, key(0));
      cachedSpan = Optional.empty();
    } else {
      put(new ChangeFeedCodec.Span(oldest, first, next, s.lastPollSecond()));
    }
  }

  /**
   * Returns a page of notices, and marks the feed as watched.
   *
   * @param from the first sequence number; 0 for future notices only
   */
  Notices watch(long from) {
    // Numbers are seeded from the time, so those of an earlier feed count as expired.
    long begin = Math.max(1, now.seconds()) << 24;
    ChangeFeedCodec.Span s =
        span().orElse(new ChangeFeedCodec.Span(begin, begin, begin, now.seconds()));
    if (span().isEmpty() || now.seconds() - s.lastPollSecond() > POLL_RECORD_INTERVAL_SECONDS) {
      put(new ChangeFeedCodec.Span(s.oldest(), s.first(), s.next(), now.seconds()));
    }
    long first = from < s.first() || from > s.next() ? s.next() : from;
    List<Notice> notices = new ArrayList<>();
    long end = Math.min(s.next(), first + PAGE_NOTICES);
    if (first < end) {
      overlay.scan(
          MetadataTableId.FEED,
          key(first),
          key(end),
          (key, value) -> notices.add(ChangeFeedCodec.notice(value)));
    }
    return new Notices(first, notices, end < s.next());
  }
}
