package io.troupe.gateway.content;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Transfer;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.journal.JournalEntry;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps copies of one file's writes that are not known to be durable, so that they can be replayed
 * if an OSD restarts and loses them. Thread-safe; no I/O.
 */
final class KeptWrites {
  /** Most OSDs sync on their own within this time. */
  private static final Duration LONGEST = Duration.ofSeconds(5);

  /** A part of a write that one OSD has acknowledged. */
  static final class Write {
    private final OsdId osd;
    private final ObjectRequest request;
    private final KeptMemory.Copy copy;
    private final StripedIo.Parts attempt;
    private final long order;
    private final boolean appended;

    // Guarded by the enclosing collection's monitor.
    private long incarnation;
    private long applied;
    private long number;
    private boolean isSent;
    private boolean isOver;

    private Write(
        OsdId osd,
        ObjectRequest request,
        KeptMemory.Copy copy,
        StripedIo.Parts attempt,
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
          ? Zeros.of(request.lengthBytes())
          : copy.entry().data();
    }

    private ObjectRequest again() {
      return request.again(new ObjectRequest.Rewrite(applied, order, appended));
    }
  }

  /** The writes to one OSD. */
  private static final class Lane {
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
    boolean isBehind(long now) {
      if (isMixed) {
        incarnation = writes.getFirst().incarnation;
        isMixed = writes.stream().anyMatch(w -> w.incarnation != incarnation);
      }
      return isMixed || incarnation != now;
    }
  }

  /** A write to resend. Its copy stays in memory until {@link #ended}. */
  record Again(Write write, ObjectRequest request) {}

  private final Map<OsdId, Lane> lanes = new HashMap<>(0);
  private volatile boolean isEmpty = true;

  /** The OSDs with a failed replay that no flush has reported yet. */
  private final Set<OsdId> lost = new HashSet<>(0);

  /**
   * For each OSD, the number up to which copies were evicted although it may still lose the writes.
   */
  private final Map<OsdId, Long> dropped = new HashMap<>(0);

  /**
   * When memory pressure was noticed; {@link #marked} is the value of {@link #last} at that time.
   */
  private @Nullable Instant markedAt;

  private long marked;
  private long bytes;

  /** When {@link #isDue} first found uncommitted writes. */
  private @Nullable Instant since;

  private boolean closed;
  private long last;
  private long rewritten;

  boolean isEmpty() {
    return isEmpty;
  }

  /**
   * Whether to sync the OSDs although no caller flushes the file. Other clients read old data until
   * a lost write is detected and replayed.
   */
  synchronized boolean isDue(Instant now) {
    if (isEmpty) {
      since = null;
    } else if (since == null) {
      since = now;
    } else if (Duration.between(since, now).compareTo(LONGEST) >= 0) {
      since = now;
      return true;
    }
    return false;
  }

  /** Returns the total length of the retained writes. */
  synchronized long bytes() {
    return bytes;
  }

  /**
   * Under memory pressure, evicts the copies that an OSD has failed to sync for a long time. If the
   * OSD then loses those writes, the next flush reports it. To be called periodically.
   */
  void makeRoom(Instant now, boolean isNeeded, Duration patience, LoggedWrites logged) {
    Map<OsdId, Long> old = new HashMap<>(0);
    synchronized (this) {
      if (!isNeeded || isEmpty) {
        markedAt = null;
        return;
      }
      if (markedAt != null && Duration.between(markedAt, now).compareTo(patience) < 0) {
        return;
      }
      if (markedAt != null) {
        for (Map.Entry<OsdId, Lane> lane : lanes.entrySet()) {
          for (Write w : lane.getValue().writes) {
            if (w.number <= marked) {
              old.put(lane.getKey(), marked);
              logged.add(w.osd, w.incarnation);
            }
          }
        }
        dropped.putAll(old);
      }
      markedAt = now;
      marked = last;
    }
    old.forEach((osd, until) -> over(osd, w -> w.number <= until));
  }

  /** Returns and clears whether a restarted OSD may have lost writes whose copies were evicted. */
  synchronized boolean takeDropped(OsdId osd) {
    return dropped.remove(osd) != null;
  }

  /** Returns the highest number of the writes acknowledged so far. */
  synchronized long last() {
    return last;
  }

  /** Returns the number of replayed writes. */
  synchronized long rewritten() {
    return rewritten;
  }

  /**
   * Records a write that an OSD has acknowledged.
   *
   * @param attempt the attempt that the write is part of; {@link #failed} may follow
   * @return whether the write is retained, in which case this object owns the copy
   */
  synchronized boolean add(
      OsdId osd, ObjectRequest request, KeptMemory.Copy copy, StripedIo.Parts attempt, Transfer t) {
    if (closed || t.rank() == 0) {
      return false;
    }
    copy.entry().setRequest(osd, request);
    copy.entry().acknowledged(t.incarnation(), t.rank(), t.rank());
    addAcknowledged(request, copy, attempt);
    return true;
  }

  /** Keeps a write whose journal entry has its OSD and ranks, perhaps from a dead process. */
  synchronized void addAcknowledged(
      ObjectRequest request, KeptMemory.Copy copy, StripedIo.Parts attempt) {
    JournalEntry entry = copy.entry();
    OsdId osd = entry.osd();
    lanes
        .computeIfAbsent(osd, o -> new Lane())
        .add(new Write(osd, request, copy, attempt, entry.incarnation(), entry.ranks(), ++last));
    bytes += request.lengthBytes();
    isEmpty = false;
  }

  /** Whether an OSD that replies with that incarnation may have lost some of the writes. */
  synchronized boolean isBehind(OsdId osd, long incarnation) {
    Lane lane = lanes.get(osd);
    return lane != null && lane.isBehind(incarnation);
  }

  /**
   * Releases the writes that this incarnation of an OSD has acknowledged and now synced.
   *
   * @param until the value of {@link #last} when the sync was sent
   */
  void synced(OsdId osd, long until, long incarnation) {
    over(osd, w -> w.number <= until && w.incarnation == incarnation);
    synchronized (this) {
      dropped.computeIfPresent(osd, (o, number) -> number <= until ? null : number);
    }
  }

  /** Discards the writes to other incarnations of an OSD that accepts no replay. */
  void lost(OsdId osd, long incarnation) {
    over(osd, w -> w.incarnation != incarnation);
  }

  /**
   * Discards an attempt whose other parts failed or belong at another offset. The writer got an
   * error or retries, and a later write may use the range.
   */
  void failed(StripedIo.Parts attempt) {
    List<OsdId> osds;
    synchronized (this) {
      osds = List.copyOf(lanes.keySet());
    }
    osds.forEach(osd -> over(osd, w -> w.attempt == attempt));
  }

  private void over(OsdId osd, Predicate<Write> which) {
    List<Write> over = new ArrayList<>();
    synchronized (this) {
      Lane lane = lanes.get(osd);
      if (lane == null) {
        return;
      }
      lane.writes.removeIf(
          w -> {
            boolean is = which.test(w);
            if (is) {
              over.add(w);
            }
            return is;
          });
      removed(osd, lane, over);
    }
    over.forEach(w -> w.copy.close());
  }

  /** Accounts for removed writes. A copy that is being replayed is closed when its replay ends. */
  private void removed(OsdId osd, Lane left, List<Write> over) {
    if (left.writes.isEmpty()) {
      lanes.remove(osd);
      isEmpty = lanes.isEmpty();
    }
    for (Iterator<Write> i = over.iterator(); i.hasNext(); ) {
      Write w = i.next();
      bytes -= w.request.lengthBytes();
      w.isOver = true;
      if (w.isSent) {
        i.remove();
      }
    }
  }

  /** Returns the writes to replay to a new incarnation of an OSD. */
  synchronized List<Again> lostTo(OsdId osd, long incarnation, int most) {
    List<Again> lost = new ArrayList<>();
    Lane lane = lanes.get(osd);
    for (Write w : lane == null ? List.<Write>of() : lane.writes) {
      if (w.incarnation != incarnation && !w.isSent && lost.size() < most) {
        w.isSent = true;
        lost.add(new Again(w, w.again()));
      }
    }
    return lost;
  }

  /** Records a successful replay. The write counts as newly acknowledged. */
  void rewritten(Write w, Transfer t) {
    ended(
        w,
        () -> {
          w.incarnation = t.incarnation();
          w.applied = t.rank();
          w.copy.entry().acknowledged(t.incarnation(), t.rank(), w.order);
          w.number = ++last;
          rewritten++;
          Lane lane = lanes.get(w.osd);
          if (lane != null) {
            lane.isMixed = true; // the next check finds out whether this was the last one
          }
        });
  }

  /** Records a failed replay that must be retried. */
  void notRewritten(Write w) {
    ended(w, () -> {});
  }

  /**
   * Gives up replaying a write.
   *
   * @param isLost whether the data is still needed
   * @return whether this is the OSD's first loss that the next flush will report
   */
  boolean givenUp(Write w, boolean isLost) {
    boolean[] isFirst = {false};
    ended(
        w,
        () -> {
          if (isLost) {
            isFirst[0] = lost.add(w.osd);
          }
          Lane lane = lanes.get(w.osd);
          if (lane != null && lane.writes.remove(w)) {
            removed(w.osd, lane, new ArrayList<>(List.of(w)));
          }
        });
    return isFirst[0];
  }

  /**
   * Returns and clears whether writes to an OSD are permanently lost. The caller reports the loss.
   */
  synchronized boolean takeLoss(OsdId osd) {
    return lost.remove(osd);
  }

  private void ended(Write w, Runnable how) {
    boolean isOver;
    synchronized (this) {
      how.run();
      w.isSent = false;
      isOver = w.isOver;
    }
    if (isOver) {
      w.copy.close();
    }
  }

  /** Releases all copies once the file will not be flushed again. */
  void close() {
    List<Write> over = new ArrayList<>();
    synchronized (this) {
      closed = true;
      for (OsdId osd : List.copyOf(lanes.keySet())) {
        Lane lane = lanes.getOrDefault(osd, new Lane());
        List<Write> all = new ArrayList<>(lane.writes);
        lane.writes.clear();
        removed(osd, lane, all);
        over.addAll(all);
      }
    }
    over.forEach(w -> w.copy.close());
  }
}
