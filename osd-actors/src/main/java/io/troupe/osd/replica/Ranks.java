package io.troupe.osd.replica;

import io.troupe.actors.stream.ObjectPosition;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.osd.store.Ranking;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Tracks which writes of a file are present and in what order, across all incarnations of its
 * replica. Clients replay writes that an OSD has lost ({@link ObjectRequest.Rewrite}), and a replay
 * must never overwrite newer data. Each write therefore gets an increasing sequence number, its
 * <em>rank</em>. Each commit stores {@linkplain #note this state} in the index for the next entity.
 * A replay that cannot be decided is refused.
 *
 * <pre>
 * | format 1 (u8) | incarnation (i64) | highest rank whose position is unknown (i64) |
 * | spans (u8)    | each: first rank (i64) | last committed rank (i64) |
 * | ranges (i16)  | each: begin (i64) | end (i64) | lowest, highest rank (i64, i64) | kind (u8) |
 * </pre>
 *
 * <p>The positions of the newest writes are kept for {@link #REMEMBERED_SECONDS} after the file is
 * opened, since clients replay as soon as they learn of a loss. Not thread-safe; does no I/O.
 */
final class Ranks {
  /** A file with more written ranges than this accepts no replays. */
  static final int MAX_RANGES = 1 << 16;

  /** Even a mostly idle client checks the file every few seconds. */
  static final long REMEMBERED_SECONDS = 600;

  /** Limits the state in a commit to about 1 KiB. */
  private static final int MAX_NOTED = 32;

  /** Allows about 17 KiB during a replay, because the replayed writes may be lost again. */
  private static final int MAX_NOTED_AGAIN = 512;

  /** Only reached by a file that is truncated to ever larger sizes. */
  private static final int MAX_CUTS = 32;

  /** No OSD is expected to lose power more often than this before a client replays. */
  private static final int MAX_SPANS = 8;

  private static final byte FORMAT = 1;
  private static final int HEAD_BYTES = 20;
  private static final int SPAN_BYTES = 16;
  private static final int RANGE_BYTES = 33;

  /**
   * The rules that protect newer data from replays. Only tests disable one, to check that they
   * detect the fault.
   */
  enum Rule {
    /** A replay skips ranges that have newer data. */
    KEEP_NEWER,
    /** Lost writes are ordered by their original ranks, not by the order of their replays. */
    FIRST_TIME_COUNTS,
    /** Truncated data is not replayed. */
    KEEP_CUTS,
    /** If a range was assigned to two appends, the second one to arrive is refused. */
    ONE_HAS_A_PLACE
  }

  /** The decision about the replay of an acknowledged write. */
  sealed interface Verdict {
    /** The write is fully present. */
    record There() implements Verdict {}

    /** The given parts of the write are missing. The rest has been superseded. */
    record Missing(List<Part> parts) implements Verdict {}

    /** The write's fate is unknown, or another append has taken its range. */
    record Refused(String why) implements Verdict {}
  }

  /** A byte range within an object. */
  record Part(int offset, int lengthBytes) {}

  /** The ranks of one incarnation's committed writes, inclusive. */
  private record Span(long first, long last) {
    boolean has(long rank) {
      return rank >= first && rank <= last;
    }
  }

  /** The operation that changed a range. It is stored as its ordinal. */
  private enum How {
    WRITE,
    /** The OSD chose the offset from its knowledge of the file's end. */
    APPEND,
    CUT
  }

  private static final How[] HOW = How.values();

  /**
   * A range that recent writes cover.
   *
   * @param low rank of the oldest of these writes
   * @param high rank of the newest
   */
  private record Range(long end, long low, long high, How how) {
    Range(long end, long rank, How how) {
      this(end, rank, rank, how);
    }

    Range until(long newEnd) {
      return new Range(newEnd, low, high, how);
    }

    boolean meets(long begin, Range next) {
      return end == begin && how == next.how && how != How.CUT;
    }

    Range and(Range next) {
      return new Range(next.end, Math.min(low, next.low), Math.max(high, next.high), how);
    }
  }

  private final Set<Rule> rules;
  private final Ranking ranking;
  private final long openedAt;
  private final long incarnation;

  /** Writes since this replica was opened have a higher rank than this, and earlier ones do not. */
  private final long opened;

  /** The first rank of this incarnation. */
  private final long first;

  /** The committed ranks of earlier incarnations, oldest first. */
  private final List<Span> spans;

  /** The positions of writes up to this rank are unknown. */
  private long unknownUpTo;

  /** Disjoint ranges, keyed by their starting {@link ObjectPosition}. */
  private final NavigableMap<Long, Range> ranges = new TreeMap<>();

  /** The number of ranges reserved from the budget of the {@link Ranking}. */
  private int remembered;

  /** Whether the positions of the newest writes were discarded. */
  private boolean isForgotten;

  private boolean hasRewritten;

  /**
   * The ranks of truncates, by position. Ranks increase with the position, because a truncate
   * supersedes earlier ones beyond it. May be incomplete.
   */
  private final NavigableMap<Long, Long> cuts = new TreeMap<>();

  private long last;

  /**
   * Restores the state of a replica that was just opened.
   *
   * @param note the state in the last commit; empty if there was no commit since ranks were
   *     introduced
   * @param isLast no later commit can have happened
   */
  Ranks(Optional<byte[]> note, long incarnation, boolean isLast, Ranking ranking) {
    this(note, incarnation, isLast, ranking, EnumSet.allOf(Rule.class));
  }

  Ranks(Optional<byte[]> note, long incarnation, boolean isLast, Ranking ranking, Set<Rule> rules) {
    this.rules = rules;
    this.ranking = ranking;
    this.openedAt = ranking.now();
    this.incarnation = incarnation;
    this.opened = ranking.next();
    this.last = opened;
    this.spans = new ArrayList<>();
    long unknown = 0;
    long begun = opened;
    boolean isReadable = note.isEmpty() || note.get()[0] == FORMAT;
    if (note.isPresent() && isReadable) {
      ByteBuffer in = ByteBuffer.wrap(note.get()).position(1);
      boolean goesOn = in.getLong() == incarnation;
      unknown = in.getLong();
      for (int left = in.get(); left > 0; left--) {
        spans.add(new Span(in.getLong(), in.getLong()));
      }
      for (int left = in.getShort(); left > 0; left--) {
        long begin = in.getLong();
        Range r = new Range(in.getLong(), in.getLong(), in.getLong(), HOW[in.get()]);
        ranges.put(begin, r);
        if (r.how() == How.CUT) {
          remember(begin, r.high());
        }
      }
      if (goesOn) { // nothing was lost in between
        begun = spans.removeLast().first();
      }
    }
    this.first = begun;
    this.unknownUpTo = isLast && isReadable ? Math.min(unknown, opened) : opened;
    takeRoom();
  }

  /** Encodes the state for a commit that starts now and covers all writes so far. */
  @SuppressWarnings("EnumOrdinal") // the format is the ordinal
  byte[] note() {
    if (ranking.now() - openedAt > REMEMBERED_SECONDS) {
      forget();
    }
    int most = hasRewritten ? MAX_NOTED_AGAIN : MAX_NOTED;
    Map<Long, Range> noted = ranges.size() <= most ? ranges : joined(most);
    boolean isKnown = !isForgotten && noted.size() <= most;
    if (!isKnown) {
      noted = Map.of();
    }
    int dropped = Math.max(0, spans.size() - MAX_SPANS + 1);
    long unknown = isKnown ? unknownUpTo : last;
    if (dropped > 0) {
      unknown = Math.max(unknown, spans.get(dropped - 1).last());
    }
    int kept = spans.size() - dropped + 1;
    ByteBuffer out =
        ByteBuffer.allocate(HEAD_BYTES + kept * SPAN_BYTES + noted.size() * RANGE_BYTES)
            .put(FORMAT)
            .putLong(incarnation)
            .putLong(unknown)
            .put((byte) kept);
    for (Span s : spans.subList(dropped, spans.size())) {
      out.putLong(s.first()).putLong(s.last());
    }
    out.putLong(first).putLong(last).putShort((short) noted.size());
    noted.forEach(
        (begin, r) ->
            out.putLong(begin)
                .putLong(r.end())
                .putLong(r.low())
                .putLong(r.high())
                .put((byte) r.how().ordinal()));
    return out.array();
  }

  /** Merges adjacent ranges. Stops early if the result exceeds the limit. */
  private Map<Long, Range> joined(int most) {
    NavigableMap<Long, Range> all = new TreeMap<>();
    for (Map.Entry<Long, Range> e : ranges.entrySet()) {
      Map.Entry<Long, Range> last = all.lastEntry();
      Range r = e.getValue();
      if (last != null && last.getValue().meets(e.getKey(), r)) {
        all.put(last.getKey(), last.getValue().and(r));
      } else {
        all.put(e.getKey(), r);
      }
      if (all.size() > most) {
        break;
      }
    }
    return all;
  }

  /**
   * Records a write.
   *
   * @param appended this OSD chose the offset
   * @return the write's rank
   */
  long written(long object, int offset, int lengthBytes, boolean appended) {
    last = ranking.next();
    long begin = ObjectPosition.of(object, offset);
    put(begin, new Range(begin + lengthBytes, last, appended ? How.APPEND : How.WRITE));
    return last;
  }

  /** Records a truncate, which supersedes all earlier writes beyond the new size. */
  void cut(long sizeBytes, int objectSizeBytes) {
    if (!rules.contains(Rule.KEEP_CUTS)) {
      return;
    }
    last = ranking.next();
    long begin = ObjectPosition.ofOffset(sizeBytes, objectSizeBytes);
    put(begin, new Range(Long.MAX_VALUE, last, How.CUT));
    remember(begin, last);
  }

  private void remember(long cutAt, long rank) {
    Map.Entry<Long, Long> before = cuts.floorEntry(cutAt);
    if (before == null || before.getValue() < rank) {
      cuts.tailMap(cutAt, true).values().removeIf(r -> r <= rank);
      cuts.put(cutAt, rank);
      if (cuts.size() > MAX_CUTS) {
        cuts.pollFirstEntry();
      }
    }
  }

  /** Returns the lowest position at which the file was truncated after the given rank. */
  private long cutSince(long rank) {
    for (Map.Entry<Long, Long> cut : cuts.entrySet()) {
      if (cut.getValue() > rank) {
        return cut.getKey();
      }
    }
    return Long.MAX_VALUE;
  }

  /**
   * Resets the state because the data now comes from another OSD. It may be newer than any write
   * from an earlier time when the file was here.
   */
  void anew() {
    spans.clear();
    ranges.clear();
    takeRoom();
    last = ranking.next();
    unknownUpTo = last;
  }

  /** Decides how to handle the replay of a write that may be lost. */
  Verdict look(ObjectRequest.Rewrite w, long object, int offset, int lengthBytes) {
    if (w.applied() >= first || spans.stream().anyMatch(s -> s.has(w.applied()))) {
      return new Verdict.There();
    }
    long begin = ObjectPosition.of(object, offset);
    // Appends beyond a later truncate do not conflict with this write.
    long end = Math.min(begin + lengthBytes, cutSince(w.order()));
    if (end <= begin) {
      return new Verdict.Missing(List.of());
    }
    if (isForgotten || w.order() <= unknownUpTo) {
      return new Verdict.Refused("the range may contain newer writes");
    }
    List<Part> parts = new ArrayList<>(1);
    long at = begin;
    for (Map.Entry<Long, Range> e : within(begin, end).entrySet()) {
      Range r = e.getValue();
      if (r.end() <= begin) {
        continue;
      }
      boolean isTaken =
          r.high() < w.order()
              ? w.appended() && r.how() != How.CUT && !wasNeverLost(r)
              : r.how() == How.APPEND && r.high() > w.order();
      if (isTaken && rules.contains(Rule.ONE_HAS_A_PLACE)) {
        return new Verdict.Refused("another append has used the same range");
      }
      if (r.high() < w.order() || !rules.contains(Rule.KEEP_NEWER)) {
        continue;
      }
      if (r.low() < w.order()) {
        return new Verdict.Refused("the range contains both older and newer writes");
      }
      if (e.getKey() > at) {
        parts.add(new Part(offset + (int) (at - begin), (int) (e.getKey() - at)));
      }
      at = Math.max(at, r.end());
    }
    if (at < end) {
      parts.add(new Part(offset + (int) (at - begin), (int) (end - at)));
    }
    return new Verdict.Missing(parts);
  }

  /**
   * Whether the incarnation that wrote the range also committed it. If so, the range existed when a
   * later append got the same offset, and was an earlier attempt of that append. Otherwise the
   * range had been lost.
   */
  private boolean wasNeverLost(Range r) {
    return spans.stream().anyMatch(s -> s.has(r.low()) && s.has(r.high()));
  }

  /**
   * Records that the given parts were replayed.
   *
   * @return the new rank of the whole write, or 0 if the ranks of this start are not unique
   */
  long rewritten(ObjectRequest.Rewrite w, long object, List<Part> parts) {
    hasRewritten = true;
    for (Part p : parts) {
      long begin = ObjectPosition.of(object, p.offset());
      long rank = rules.contains(Rule.FIRST_TIME_COUNTS) ? w.order() : ranking.next();
      put(begin, new Range(begin + p.lengthBytes(), rank, w.appended() ? How.APPEND : How.WRITE));
    }
    last = ranking.next();
    return ranking.counts() ? last : 0;
  }

  /** Releases the reserved ranges. */
  void close() {
    forget();
  }

  private void forget() {
    isForgotten = true;
    ranges.clear();
    takeRoom();
  }

  private void takeRoom() {
    int more = ranges.size() - remembered;
    if (more == 0) {
      return;
    }
    if (ranges.size() > MAX_RANGES || !ranking.remember(more)) {
      forget();
    } else {
      remembered += more;
    }
  }

  /** Returns the ranges that start in the interval, and the preceding one. */
  private NavigableMap<Long, Range> within(long begin, long end) {
    Long from = ranges.floorKey(begin);
    return ranges.subMap(from == null ? begin : from, true, end, false);
  }

  private void put(long begin, Range r) {
    if (isForgotten) {
      return;
    }
    long from = begin;
    Range added = r;
    Map.Entry<Long, Range> before = ranges.floorEntry(begin);
    if (before != null && before.getValue().end() >= begin) {
      Range b = before.getValue();
      if (isOne(b, r)) { // sequential writes
        from = before.getKey();
        added = new Range(Math.max(b.end(), r.end()), b.low(), r.high(), r.how());
      } else {
        ranges.remove(before.getKey());
        if (before.getKey() < begin) {
          ranges.put(before.getKey(), b.until(begin));
        }
        if (b.end() > r.end()) {
          ranges.put(r.end(), b);
        }
      }
    }
    NavigableMap<Long, Range> under = ranges.subMap(from, true, added.end(), true);
    if (!under.isEmpty()) {
      Range behind = under.lastEntry().getValue();
      under.clear();
      if (behind.end() > added.end()) {
        if (isOne(added, behind)) {
          added = added.and(behind);
        } else {
          ranges.put(added.end(), behind);
        }
      }
    }
    ranges.put(from, added);
    takeRoom();
  }

  /**
   * Whether two ranges may merge. Writes since the open cannot have been lost, so their order is
   * irrelevant.
   */
  private boolean isOne(Range a, Range b) {
    return a.low() > opened && b.low() > opened && a.how() == b.how() && a.how() != How.CUT;
  }
}
