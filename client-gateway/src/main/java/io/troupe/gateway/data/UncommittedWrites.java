package io.troupe.gateway.data;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.journal.WriteJournalEntry;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps copies of one file's writes that are not known to be durable, so that they can be replayed
 * if an OSD restarts and loses them. Confined to the gateway actor, except for {@link #bytes()}; no
 * I/O.
 */
final class UncommittedWrites {
  /** Most OSDs sync on their own within this time. */
  private static final Duration SYNC_INTERVAL = Duration.ofSeconds(5);

  /** A part of a write that one OSD has acknowledged. */
  static final class Write {
    private final OsdId osd;
    private final ObjectRequest request;
    private final WriteMemoryBudget.Copy copy;
    private final StripedIo.PartObserver attempt;
    private final long order;
    private final boolean appended;

    private long incarnation;
    private long applied;
    private long number;
    private boolean isReplaying;
    private boolean isRemoved;

    private Write(
        OsdId osd,
        ObjectRequest request,
        WriteMemoryBudget.Copy copy,
        StripedIo.PartObserver attempt,
        long incarnation,
        ObjectRequest.Rewrite ranks,
        long number) {
      this.osd = osd;
      this.request = request;
      this.copy = copy;
      this.attempt = attempt;
      this.order = ranks.order();
      this.appended = ranks.appended();
      this.incarnation = incarnation;
      this.applied = ranks.applied();
      this.number = number;
    }

    MemorySegment bytes() {
      return request.kind() == ObjectRequest.Kind.PUNCH
          ? ZeroBuffer.of(request.lengthBytes())
          : copy.entry().data();
    }

    private ObjectRequest replayRequest() {
      return request.again(new ObjectRequest.Rewrite(applied, order, appended));
    }
  }

  /** The writes to one OSD. */
  private static final class OsdWrites {
    final List<Write> writes = new ArrayList<>();

    /** The incarnation of all writes, unless they are mixed. */
    long incarnation;

    boolean isMixed;

    void add(Write w) {
      isMixed |= !writes.isEmpty() && w.incarnation != incarnation;
      incarnation = w.incarnation;
      writes.add(w);
    }

    /** Scans the writes only while the replay after an OSD restart is incomplete. */
    boolean needsReplay(long now) {
      if (isMixed) {
        incarnation = writes.getFirst().incarnation;
        isMixed = writes.stream().anyMatch(w -> w.incarnation != incarnation);
      }
      return isMixed || incarnation != now;
    }
  }

  /** A write to resend. Its copy stays in memory until {@link #endReplay}. */
  record Replay(Write write, ObjectRequest request) {}

  private final Map<OsdId, OsdWrites> byOsd = new HashMap<>(0);

  /** The OSDs with a failed replay that no flush has reported yet. */
  private final Set<OsdId> lost = new HashSet<>(0);

  /**
   * For each OSD, the number up to which copies are missing although it may still lose the writes.
   */
  private final Map<OsdId, Long> evictedUpTo = new HashMap<>(0);

  /**
   * When memory pressure was noticed; {@link #marked} is the value of {@link #lastNumber} at that
   * time.
   */
  private @Nullable Instant markedAt;

  private long marked;

  /** The memory budget reads this from timer threads and from the actors of other volumes. */
  private final AtomicLong bytes = new AtomicLong();

  /** When {@link #isSyncDue} first found uncommitted writes. */
  private @Nullable Instant since;

  private boolean closed;
  private long lastNumber;
  private long replayed;

  boolean isEmpty() {
    return byOsd.isEmpty();
  }

  /**
   * Whether to sync the OSDs although no caller flushes the file. Other clients read old data until
   * a lost write is detected and replayed.
   */
  boolean isSyncDue(Instant now) {
    if (isEmpty()) {
      since = null;
    } else if (since == null) {
      since = now;
    } else if (Duration.between(since, now).compareTo(SYNC_INTERVAL) >= 0) {
      since = now;
      return true;
    }
    return false;
  }

  /** Returns the total length of the retained writes. */
  long bytes() {
    return bytes.get();
  }

  /**
   * Under memory pressure, evicts the copies that an OSD has failed to sync for a long time. If the
   * OSD then loses those writes, the next flush reports it. To be called periodically.
   */
  void evictStalled(
      Instant now, boolean isNeeded, Duration maxWait, UnjournaledWriteTracker logged) {
    Map<OsdId, Long> old = new HashMap<>(0);
    if (!isNeeded || isEmpty()) {
      markedAt = null;
      return;
    }
    if (markedAt != null && Duration.between(markedAt, now).compareTo(maxWait) < 0) {
      return;
    }
    if (markedAt != null) {
      for (Map.Entry<OsdId, OsdWrites> osdWrites : byOsd.entrySet()) {
        for (Write w : osdWrites.getValue().writes) {
          if (w.number <= marked) {
            old.put(osdWrites.getKey(), marked);
            logged.add(w.osd, w.incarnation);
          }
        }
      }
      evictedUpTo.putAll(old);
    }
    markedAt = now;
    marked = lastNumber;
    old.forEach((osd, until) -> removeIf(osd, w -> w.number <= until));
  }

  /** An OSD has acknowledged a write for whose copy there was no space. */
  void notCopied(OsdId osd) {
    evictedUpTo.put(osd, ++lastNumber);
  }

  /** Whether copies are missing because memory was short. */
  boolean lacksCopies(OsdId osd) {
    return evictedUpTo.containsKey(osd);
  }

  /** Returns and clears whether a restarted OSD may have lost writes whose copies were evicted. */
  boolean takeEvicted(OsdId osd) {
    return evictedUpTo.remove(osd) != null;
  }

  /** Returns the highest number of the writes acknowledged so far. */
  long lastNumber() {
    return lastNumber;
  }

  /** Returns the number of replayed writes. */
  long replayed() {
    return replayed;
  }

  /**
   * Records a write that an OSD has acknowledged.
   *
   * @param attempt the attempt that the write is part of; {@link #failed} may follow
   * @return whether the write is retained, in which case this object owns the copy
   */
  boolean add(
      OsdId osd,
      ObjectRequest request,
      WriteMemoryBudget.Copy copy,
      StripedIo.PartObserver attempt,
      ObjectIoResult t) {
    if (closed || t.sequence() == 0) {
      return false;
    }
    copy.entry().setRequest(osd, request);
    copy.entry().acknowledged(t.incarnation(), t.sequence(), t.sequence());
    addAcknowledged(request, copy, attempt);
    return true;
  }

  /**
   * Keeps a write whose journal entry has its OSD and sequence numbers, perhaps from a dead
   * process.
   */
  void addAcknowledged(
      ObjectRequest request, WriteMemoryBudget.Copy copy, StripedIo.PartObserver attempt) {
    WriteJournalEntry entry = copy.entry();
    OsdId osd = entry.osd();
    byOsd
        .computeIfAbsent(osd, o -> new OsdWrites())
        .add(
            new Write(
                osd, request, copy, attempt, entry.incarnation(), entry.ranks(), ++lastNumber));
    bytes.addAndGet(request.lengthBytes());
  }

  /** Whether an OSD that replies with that incarnation may have lost some of the writes. */
  boolean needsReplay(OsdId osd, long incarnation) {
    OsdWrites osdWrites = byOsd.get(osd);
    return osdWrites != null && osdWrites.needsReplay(incarnation);
  }

  /**
   * Releases the writes that this incarnation of an OSD has acknowledged and now synced.
   *
   * @param until the value of {@link #lastNumber} when the sync was sent
   */
  void synced(OsdId osd, long until, long incarnation) {
    removeIf(osd, w -> w.number <= until && w.incarnation == incarnation);
    evictedUpTo.computeIfPresent(osd, (o, number) -> number <= until ? null : number);
  }

  /** Whether the OSD has lost none of the writes, and has applied them all before another. */
  boolean allPrecede(OsdId osd, ObjectIoResult other) {
    OsdWrites osdWrites = byOsd.get(osd);
    return !lost.contains(osd)
        && (osdWrites == null
            || osdWrites.writes.stream()
                .allMatch(
                    w -> w.incarnation == other.incarnation() && w.applied < other.sequence()));
  }

  /** Releases the writes up to that number, which have survived a restart of their OSD. */
  void survived(OsdId osd, long until) {
    removeIf(osd, w -> w.number <= until);
  }

  /** Discards the writes to other incarnations of an OSD that accepts no replay. */
  void discardLost(OsdId osd, long incarnation) {
    removeIf(osd, w -> w.incarnation != incarnation);
  }

  /**
   * Discards an attempt whose other parts failed or belong at another offset. The writer got an
   * error or retries, and a later write may use the range.
   */
  void failed(StripedIo.PartObserver attempt) {
    removeIf(w -> w.attempt == attempt);
  }

  private void removeIf(Predicate<Write> filter) {
    List.copyOf(byOsd.keySet()).forEach(osd -> removeIf(osd, filter));
  }

  private void removeIf(OsdId osd, Predicate<Write> filter) {
    OsdWrites osdWrites = byOsd.get(osd);
    if (osdWrites == null) {
      return;
    }
    List<Write> removed = new ArrayList<>();
    osdWrites.writes.removeIf(w -> filter.test(w) && removed.add(w));
    if (osdWrites.writes.isEmpty()) {
      byOsd.remove(osd);
    }
    removed.forEach(this::release);
  }

  /** A copy that is being replayed is closed when its replay ends. */
  private void release(Write w) {
    bytes.addAndGet(-w.request.lengthBytes());
    w.isRemoved = true;
    if (!w.isReplaying) {
      w.copy.close();
    }
  }

  /** Returns the writes to replay to a new incarnation of an OSD. */
  List<Replay> takeForReplay(OsdId osd, long incarnation, int maxWrites) {
    List<Replay> lost = new ArrayList<>();
    OsdWrites osdWrites = byOsd.get(osd);
    for (Write w : osdWrites == null ? List.<Write>of() : osdWrites.writes) {
      if (w.incarnation != incarnation && !w.isReplaying && lost.size() < maxWrites) {
        w.isReplaying = true;
        lost.add(new Replay(w, w.replayRequest()));
      }
    }
    return lost;
  }

  /** Records a successful replay. The write counts as newly acknowledged. */
  void replayed(Write w, ObjectIoResult t) {
    w.incarnation = t.incarnation();
    w.applied = t.sequence();
    w.copy.entry().acknowledged(t.incarnation(), t.sequence(), w.order);
    w.number = ++lastNumber;
    replayed++;
    OsdWrites osdWrites = byOsd.get(w.osd);
    if (osdWrites != null) {
      osdWrites.isMixed = true; // the next check finds out whether this was the last one
    }
    endReplay(w);
  }

  /** Records a failed replay that must be retried. */
  void replayFailed(Write w) {
    endReplay(w);
  }

  /**
   * Gives up replaying a write.
   *
   * @param isLost whether the data is still needed
   * @return whether this is the OSD's first loss that the next flush will report
   */
  boolean abandonReplay(Write w, boolean isLost) {
    OsdWrites osdWrites = byOsd.get(w.osd);
    if (osdWrites != null && osdWrites.writes.remove(w)) {
      if (osdWrites.writes.isEmpty()) {
        byOsd.remove(w.osd);
      }
      release(w);
    }
    endReplay(w);
    return isLost && lost.add(w.osd);
  }

  /**
   * Returns and clears whether writes to an OSD are permanently lost. The caller reports the loss.
   */
  boolean takeLoss(OsdId osd) {
    return lost.remove(osd);
  }

  private static void endReplay(Write w) {
    w.isReplaying = false;
    if (w.isRemoved) {
      w.copy.close();
    }
  }

  /** Releases all copies once the file will not be flushed again. */
  void close() {
    closed = true;
    removeIf(w -> true);
  }
}
