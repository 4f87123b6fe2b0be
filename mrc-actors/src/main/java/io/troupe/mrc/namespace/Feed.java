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
 * A partition's latest change notices, stored by sequence number in {@link Table#FEED} and
 * committed with their changes. Without watchers there is no feed, and a change costs one read. Key
 * 0 holds the {@link FeedCodec.Span}.
 */
final class Feed {
  /** About 15 MB. */
  static final long KEPT = 250_000;

  /** The feed counts as unwatched after this time without a poll. */
  static final long KEPT_SECONDS = Duration.ofDays(7).toSeconds();

  private static final long NOTE_SECONDS = Duration.ofHours(1).toSeconds();

  /** About 300 KB at most. */
  private static final int PAGE = 1_000;

  private final PartitionId partition;
  private final Keys keys;
  private final Overlay overlay;
  private final FileTime now;
  private boolean hasLooked;
  private Optional<FeedCodec.Span> known = Optional.empty();

  Feed(PartitionId partition, Overlay overlay, FileTime now) {
    this.partition = partition;
    this.keys = new Keys(partition.volume());
    this.overlay = overlay;
    this.now = now;
  }

  private Optional<FeedCodec.Span> span() {
    if (!hasLooked) {
      known = overlay.get(Table.FEED, key(0)).map(FeedCodec::span);
      hasLooked = true;
    }
    return known;
  }

  private byte[] key(long number) {
    return keys.numbered(partition, number);
  }

  private void put(FeedCodec.Span span) {
    overlay.put(Table.FEED, key(0), FeedCodec.encode(span));
    known = Optional.of(span);
  }

  /** Appends a notice and deletes up to two expired ones, so that an unwatched feed drains away. */
  void add(Supplier<Notice> notice) {
    if (span().isEmpty()) {
      return;
    }
    FeedCodec.Span s = span().orElseThrow();
    boolean isWatched = now.seconds() - s.askedSecond() < KEPT_SECONDS;
    if (isWatched) {
      overlay.put(Table.FEED, key(s.next()), FeedCodec.encode(notice.get()));
    }
    long next = s.next() + 1;
    long first = isWatched ? Math.max(s.first(), next - KEPT) : next;
    long oldest = Math.min(first, s.oldest() + 2);
    for (long number = s.oldest(); number < oldest; number++) {
      overlay.delete(Table.FEED, key(number));
    }
    if (oldest == next) {
      overlay.delete(Table.FEED, key(0));
      known = Optional.empty();
    } else {
      put(new FeedCodec.Span(oldest, first, next, s.askedSecond()));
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
    FeedCodec.Span s = span().orElse(new FeedCodec.Span(begin, begin, begin, now.seconds()));
    if (span().isEmpty() || now.seconds() - s.askedSecond() > NOTE_SECONDS) {
      put(new FeedCodec.Span(s.oldest(), s.first(), s.next(), now.seconds()));
    }
    long first = from < s.first() || from > s.next() ? s.next() : from;
    List<Notice> notices = new ArrayList<>();
    long end = Math.min(s.next(), first + PAGE);
    if (first < end) {
      overlay.scan(
          Table.FEED, key(first), key(end), (key, value) -> notices.add(FeedCodec.notice(value)));
    }
    return new Notices(first, notices, end < s.next());
  }
}
