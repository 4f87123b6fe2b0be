package io.troupe.osd.replica;

import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.PackedFileOffsetCodec;
import io.troupe.osd.store.WriteSequenceNumberGenerator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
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
 * <em>rank</em>. Each commit stores {@linkplain #encode this state} in the index for the next
 * entity. A replay that cannot be decided is refused.
 *
 * <pre>
 * | format 1 (u8) | incarnation (i64) | highest rank whose position is unknown (i64) |
 * | spans (u8)    | each: first rank (i64) | last committed rank (i64) |
 * | ranges (i16)  | each: begin (i64) | end (i64) | lowest, highest rank (i64, i64) | kind (u8) |
 * | truncates (u8) | each: position (i64) | rank (i64) |
 *   | {@link UnwrittenBytes} |
 * </pre>
 *
 * <p>Release 0.3 ignores the last row, and 0.2 the last two. They drop them at their next commit,
 * which can only cause a replay to be refused, or a loss to go undetected. The rows have no format
 * number of their own, because 0.2 refuses all replays after it reads an unknown number.
 *
 * <p>The positions of the newest writes are kept for {@link #RETENTION_SECONDS} after the file is
 * opened, since clients replay as soon as they learn of a loss. Not thread-safe; does no I/O.
 */
final class WriteSequenceTracker {
  /** A file with more written ranges than this accepts no replays. */
  static final int MAX_RANGES = 1 << 16;

  /** Even a mostly idle client checks the file every few seconds. */
  static final long RETENTION_SECONDS = 600;

  /** Limits the ranges in a commit to about 1 KiB. */
  private static final int MAX_PERSISTED_RANGES = 32;

  /** Allows about 17 KiB during a replay, because the replayed writes may be lost again. */
  private static final int MAX_PERSISTED_RANGES_IN_REPLAY = 512;

  /** Only reached by a file that is truncated to ever larger sizes. About 0.5 KiB in a commit. */
  private static final int MAX_TRUNCATES = 32;

  /** No OSD is expected to lose power more often than this before a client replays. */
  private static final int MAX_SPANS = 8;

  private static final byte FORMAT = 1;
  private static final int HEAD_BYTES = 21;
  private static final int SPAN_BYTES = 16;
  private static final int RANGE_BYTES = 33;
  private static final int TRUNCATE_BYTES = 16;

  /**
   * The rules that protect newer data from replays. Only tests disable one, to check that they
   * detect the fault.
   */
  enum ReplaySafetyRule {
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
  sealed interface ReplayDecision {
    /** The write is fully present. */
    record AlreadyApplied() implements ReplayDecision {}

    /** The given parts of the write are missing. The rest has been superseded. */
    record Missing(List<MissingPart> parts) implements ReplayDecision {}

    /** The write's fate is unknown, or another append has taken its range. */
    record Refused(String why) implements ReplayDecision {}
  }

  /** A byte range within an object. */
  record MissingPart(int offset, int lengthBytes) {}

  /** The ranks of one incarnation's committed writes, inclusive. */
  private record CommittedSpan(long first, long last) {
    boolean has(long rank) {
      return rank >= first && rank <= last;
    }
  }

  /** The operation that changed a range. It is stored as its ordinal. */
  private enum ChangeKind {
    WRITE,
    /** The OSD chose the offset from its knowledge of the file's end. */
    APPEND,
    CUT
  }

  private static final ChangeKind[] CHANGE_KINDS = ChangeKind.values();

  /**
   * A range that recent writes cover.
   *
   * @param low rank of the oldest of these writes
   * @param high rank of the newest
   */
  private record WrittenRange(long end, long low, long high, ChangeKind kind) {
    WrittenRange(long end, long rank, ChangeKind kind) {
      this(end, rank, rank, kind);
    }

    WrittenRange until(long newEnd) {
      return new WrittenRange(newEnd, low, high, kind);
    }

    boolean adjoins(long begin, WrittenRange next) {
      return end == begin && kind == next.kind && kind != ChangeKind.CUT;
    }

    WrittenRange merge(WrittenRange next) {
      return new WrittenRange(next.end, Math.min(low, next.low), Math.max(high, next.high), kind);
    }
  }

  private final Set<ReplaySafetyRule> rules;
  private final WriteSequenceNumberGenerator writeSequencer;
  private final long openedAt;
  private final long incarnation;

  /** Writes since this replica was opened have a higher rank than this, and earlier ones do not. */
  private final long rankAtOpen;

  /** The first rank of this incarnation. */
  private final long first;

  /** The committed ranks of earlier incarnations, oldest first. */
  private final List<CommittedSpan> spans;

  /** The positions of writes up to this rank are unknown. */
  private long unknownUpTo;

  /** Disjoint ranges, keyed by their starting {@link PackedFileOffsetCodec}. */
  private final NavigableMap<Long, WrittenRange> ranges = new TreeMap<>();

  /** The number of ranges reserved from the budget of the {@link WriteSequenceNumberGenerator}. */
  private int reservedRanges;

  /** Whether the positions of the newest writes were discarded. */
  private boolean areRangesDiscarded;

  private boolean hasReplayed;

  /**
   * The ranks of truncates, by position. Ranks increase with the position, because a truncate
   * supersedes earlier ones beyond it. Unlike its range, a truncate's entry survives later writes.
   * May be incomplete.
   */
  private final NavigableMap<Long, Long> truncates = new TreeMap<>();

  private long last;

  private UnwrittenBytes unwritten;

  /**
   * Restores the state of a replica that was just opened.
   *
   * @param note the state in the last commit; empty if there is none
   * @param isLast no later commit can have happened
   */
  WriteSequenceTracker(
      Optional<byte[]> note,
      long incarnation,
      boolean isLast,
      WriteSequenceNumberGenerator writeSequencer,
      Set<ReplaySafetyRule> rules) {
    this.rules = rules;
    this.writeSequencer = writeSequencer;
    this.openedAt = writeSequencer.now();
    this.incarnation = incarnation;
    this.rankAtOpen = writeSequencer.next();
    this.last = rankAtOpen;
    StoredState stored = decode(note, isLast);
    this.spans = new ArrayList<>(stored.spans());
    this.unwritten = stored.unwritten();
    for (Map.Entry<Long, WrittenRange> e : stored.ranges()) {
      ranges.put(e.getKey(), e.getValue());
      if (e.getValue().kind() == ChangeKind.CUT) { // release 0.2 stores a truncate only as a range
        recordTruncate(e.getKey(), e.getValue().high());
      }
    }
    stored.truncates().forEach(t -> recordTruncate(t.getKey(), t.getValue()));
    boolean lostNothing = !spans.isEmpty() && stored.incarnation() == incarnation;
    this.first = lostNothing ? spans.removeLast().first() : rankAtOpen;
    this.unknownUpTo = Math.min(stored.unknownUpTo(), rankAtOpen);
    updateReservation();
  }

  /** Returns the last row of a commit's state. The parameters are those of the constructor. */
  static UnwrittenBytes unwrittenIn(Optional<byte[]> note, boolean isLast) {
    return decode(note, isLast).unwritten();
  }

  /** What is known from the last commit. It has no spans if the record is absent or unreadable. */
  private record StoredState(
      long incarnation,
      long unknownUpTo,
      List<CommittedSpan> spans,
      List<Map.Entry<Long, WrittenRange>> ranges,
      List<Map.Entry<Long, Long>> truncates,
      UnwrittenBytes unwritten) {}

  private static StoredState decode(Optional<byte[]> note, boolean isLast) {
    if (note.isEmpty() || note.get()[0] != FORMAT) {
      return note.isEmpty() && isLast
          ? new StoredState(0, 0, List.of(), List.of(), List.of(), UnwrittenBytes.ofNewFile())
          : new StoredState(
              0, Long.MAX_VALUE, List.of(), List.of(), List.of(), UnwrittenBytes.unknown());
    }
    ByteBuffer in = ByteBuffer.wrap(note.get()).position(1);
    long incarnation = in.getLong();
    long unknownUpTo = in.getLong();
    List<CommittedSpan> spans = new ArrayList<>();
    for (int left = in.get(); left > 0; left--) {
      spans.add(new CommittedSpan(in.getLong(), in.getLong()));
    }
    List<Map.Entry<Long, WrittenRange>> ranges = new ArrayList<>();
    for (int left = in.getShort(); left > 0; left--) {
      long begin = in.getLong();
      var range =
          new WrittenRange(in.getLong(), in.getLong(), in.getLong(), CHANGE_KINDS[in.get()]);
      ranges.add(Map.entry(begin, range));
    }
    List<Map.Entry<Long, Long>> truncates = new ArrayList<>();
    for (int left = in.hasRemaining() ? in.get() : 0; left > 0; left--) {
      truncates.add(Map.entry(in.getLong(), in.getLong()));
    }
    UnwrittenBytes unwritten =
        isLast && in.hasRemaining() ? UnwrittenBytes.decode(in) : UnwrittenBytes.unknown();
    return new StoredState(
        incarnation, isLast ? unknownUpTo : Long.MAX_VALUE, spans, ranges, truncates, unwritten);
  }

  /** Encodes the state for a commit that starts now and covers all writes so far. */
  @SuppressWarnings("EnumOrdinal") // the format is the ordinal
  byte[] encode() {
    if (writeSequencer.now() - openedAt > RETENTION_SECONDS) {
      discardRanges();
    }
    int limit = hasReplayed ? MAX_PERSISTED_RANGES_IN_REPLAY : MAX_PERSISTED_RANGES;
    Map<Long, WrittenRange> persisted = ranges.size() <= limit ? ranges : joined(limit);
    boolean isKnown = !areRangesDiscarded && persisted.size() <= limit;
    if (!isKnown) {
      persisted = Map.of();
    }
    int dropped = Math.max(0, spans.size() - MAX_SPANS + 1);
    long unknown = isKnown ? unknownUpTo : last;
    if (dropped > 0) {
      unknown = Math.max(unknown, spans.get(dropped - 1).last());
    }
    int kept = spans.size() - dropped + 1;
    // Truncates expire with the ranges, so that they do not enlarge every later commit.
    Map<Long, Long> persistedTruncates = isKnown ? truncates : Map.of();
    ByteBuffer out =
        ByteBuffer.allocate(
                HEAD_BYTES
                    + kept * SPAN_BYTES
                    + persisted.size() * RANGE_BYTES
                    + persistedTruncates.size() * TRUNCATE_BYTES
                    + unwritten.encodedBytes())
            .put(FORMAT)
            .putLong(incarnation)
            .putLong(unknown)
            .put((byte) kept);
    for (CommittedSpan s : spans.subList(dropped, spans.size())) {
      out.putLong(s.first()).putLong(s.last());
    }
    out.putLong(first).putLong(last).putShort((short) persisted.size());
    persisted.forEach(
        (begin, r) ->
            out.putLong(begin)
                .putLong(r.end())
                .putLong(r.low())
                .putLong(r.high())
                .put((byte) r.kind().ordinal()));
    out.put((byte) persistedTruncates.size());
    persistedTruncates.forEach((position, rank) -> out.putLong(position).putLong(rank));
    unwritten.encode(out);
    return out.array();
  }

  /** Merges adjacent ranges. Stops early if the result exceeds the limit. */
  private Map<Long, WrittenRange> joined(int limit) {
    NavigableMap<Long, WrittenRange> all = new TreeMap<>();
    for (Map.Entry<Long, WrittenRange> e : ranges.entrySet()) {
      Map.Entry<Long, WrittenRange> last = all.lastEntry();
      WrittenRange r = e.getValue();
      if (last != null && last.getValue().adjoins(e.getKey(), r)) {
        all.put(last.getKey(), last.getValue().merge(r));
      } else {
        all.put(e.getKey(), r);
      }
      if (all.size() > limit) {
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
    last = writeSequencer.next();
    long begin = PackedFileOffsetCodec.of(object, offset);
    unwritten.written(begin, begin + lengthBytes);
    put(
        begin,
        new WrittenRange(
            begin + lengthBytes, last, appended ? ChangeKind.APPEND : ChangeKind.WRITE));
    return last;
  }

  /** Records a truncate, which supersedes all earlier writes beyond the new size. */
  void truncated(long sizeBytes, int objectSizeBytes) {
    long begin = PackedFileOffsetCodec.ofOffset(sizeBytes, objectSizeBytes);
    unwritten.truncated(begin);
    if (!rules.contains(ReplaySafetyRule.KEEP_CUTS)) {
      return;
    }
    last = writeSequencer.next();
    put(begin, new WrittenRange(Long.MAX_VALUE, last, ChangeKind.CUT));
    recordTruncate(begin, last);
  }

  private void recordTruncate(long position, long rank) {
    Map.Entry<Long, Long> before = truncates.floorEntry(position);
    if (before == null || before.getValue() < rank) {
      truncates.tailMap(position, true).values().removeIf(r -> r <= rank);
      truncates.put(position, rank);
      if (truncates.size() > MAX_TRUNCATES) {
        truncates.pollFirstEntry();
      }
    }
  }

  /** Returns the lowest position at which the file was truncated after the given rank. */
  private long lowestTruncateSince(long rank) {
    for (Map.Entry<Long, Long> cut : truncates.entrySet()) {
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
  void resetForMigration() {
    unwritten = UnwrittenBytes.unknown();
    spans.clear();
    ranges.clear();
    updateReservation();
    last = writeSequencer.next();
    unknownUpTo = last;
  }

  /** See {@link UnwrittenBytes#blockAllocated}. */
  void blockAllocated(long object, int offset) {
    unwritten.blockAllocated(PackedFileOffsetCodec.of(object, offset));
  }

  UnwrittenBytes unwritten() {
    return unwritten;
  }

  /** Decides how to handle the replay of a write that may be lost. */
  ReplayDecision checkReplay(ObjectRequest.Rewrite w, long object, int offset, int lengthBytes) {
    if (w.applied() > last) { // the start counter was set back, for example by a restore
      return new ReplayDecision.Refused("the write is newer than this OSD's data directory");
    }
    if (w.applied() >= first || spans.stream().anyMatch(s -> s.has(w.applied()))) {
      return new ReplayDecision.AlreadyApplied();
    }
    long begin = PackedFileOffsetCodec.of(object, offset);
    // Appends beyond a later truncate do not conflict with this write.
    long end = Math.min(begin + lengthBytes, lowestTruncateSince(w.order()));
    if (end <= begin) {
      return new ReplayDecision.Missing(List.of());
    }
    if (areRangesDiscarded || w.order() <= unknownUpTo) {
      return new ReplayDecision.Refused("cannot replay the write: it might overwrite newer data");
    }
    List<MissingPart> parts = new ArrayList<>(1);
    long at = begin;
    for (Map.Entry<Long, WrittenRange> e : within(begin, end).entrySet()) {
      WrittenRange r = e.getValue();
      if (r.end() <= begin) {
        continue;
      }
      boolean isTaken =
          r.high() < w.order()
              ? w.appended() && r.kind() != ChangeKind.CUT && !wasNeverLost(r)
              : r.kind() == ChangeKind.APPEND && r.high() > w.order();
      if (isTaken && rules.contains(ReplaySafetyRule.ONE_HAS_A_PLACE)) {
        return new ReplayDecision.Refused(
            "cannot replay the write: an append has reused its byte range");
      }
      if (r.high() < w.order() || !rules.contains(ReplaySafetyRule.KEEP_NEWER)) {
        continue;
      }
      if (r.low() < w.order()) {
        return new ReplayDecision.Refused(
            "cannot replay the write: its byte range has both older and newer data");
      }
      if (e.getKey() > at) {
        parts.add(new MissingPart(offset + (int) (at - begin), (int) (e.getKey() - at)));
      }
      at = Math.max(at, r.end());
    }
    if (at < end) {
      parts.add(new MissingPart(offset + (int) (at - begin), (int) (end - at)));
    }
    return new ReplayDecision.Missing(parts);
  }

  /**
   * Whether the incarnation that wrote the range also committed it. If so, the range existed when a
   * later append got the same offset, and was an earlier attempt of that append. Otherwise the
   * range had been lost.
   */
  private boolean wasNeverLost(WrittenRange r) {
    return spans.stream().anyMatch(s -> s.has(r.low()) && s.has(r.high()));
  }

  /**
   * Records that the given parts were replayed.
   *
   * @return the new rank of the whole write. If the ranks of this start are not unique, the write
   *     keeps its rank, so that another replay is decided as if this reply had been lost
   */
  long replayed(ObjectRequest.Rewrite w, long object, List<MissingPart> parts) {
    hasReplayed = true;
    for (MissingPart p : parts) {
      long begin = PackedFileOffsetCodec.of(object, p.offset());
      unwritten.written(begin, begin + p.lengthBytes());
      long rank =
          rules.contains(ReplaySafetyRule.FIRST_TIME_COUNTS) ? w.order() : writeSequencer.next();
      put(
          begin,
          new WrittenRange(
              begin + p.lengthBytes(), rank, w.appended() ? ChangeKind.APPEND : ChangeKind.WRITE));
    }
    last = writeSequencer.next();
    return writeSequencer.isUnique(last) ? last : w.applied();
  }

  /** Releases the reserved ranges. */
  void close() {
    discardRanges();
  }

  private void discardRanges() {
    areRangesDiscarded = true;
    ranges.clear();
    updateReservation();
  }

  private void updateReservation() {
    int more = ranges.size() - reservedRanges;
    if (more == 0) {
      return;
    }
    if (ranges.size() > MAX_RANGES || !writeSequencer.reserveRanges(more)) {
      discardRanges();
    } else {
      reservedRanges += more;
    }
  }

  /** Returns the ranges that start in the interval, and the preceding one. */
  private NavigableMap<Long, WrittenRange> within(long begin, long end) {
    Long from = ranges.floorKey(begin);
    return ranges.subMap(from == null ? begin : from, true, end, false);
  }

  private void put(long begin, WrittenRange r) {
    if (areRangesDiscarded) {
      return;
    }
    long from = begin;
    WrittenRange added = r;
    Map.Entry<Long, WrittenRange> before = ranges.lowerEntry(begin);
    if (before != null && before.getValue().end() >= begin) {
      WrittenRange b = before.getValue();
      if (canMerge(b, r)) { // sequential writes
        from = before.getKey();
        added = new WrittenRange(Math.max(b.end(), r.end()), b.low(), r.high(), r.kind());
      } else {
        ranges.put(before.getKey(), b.until(begin));
        if (b.end() > r.end()) {
          ranges.put(r.end(), b);
        }
      }
    }
    NavigableMap<Long, WrittenRange> under = ranges.subMap(from, true, added.end(), true);
    if (!under.isEmpty()) {
      WrittenRange following = under.lastEntry().getValue();
      under.clear();
      if (following.end() > added.end()) {
        if (canMerge(added, following)) {
          added = added.merge(following);
        } else {
          ranges.put(added.end(), following);
        }
      }
    }
    ranges.put(from, added);
    updateReservation();
  }

  /**
   * Whether two ranges may merge. Writes since the open cannot have been lost, so their order is
   * irrelevant.
   */
  private boolean canMerge(WrittenRange a, WrittenRange b) {
    return a.low() > rankAtOpen
        && b.low() > rankAtOpen
        && a.kind() == b.kind()
        && a.kind() != ChangeKind.CUT;
  }

  /** Returns the last committed rank of a commit's state; 0 if its format is unknown. */
  static long lastCommittedIn(byte[] note) {
    List<CommittedSpan> committed = decode(Optional.of(note), true).spans();
    return committed.isEmpty() ? 0 : committed.getLast().last();
  }
}
