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
 * What was written to one file, and is not known to be on the disks of its OSDs: where one of them
 * began anew, and has lost it, it is written again. Thread-safe; no I/O.
 */
final class KeptWrites {
  /** By then most OSDs have synced by themselves. */
  private static final Duration LONGEST = Duration.ofSeconds(5);

  /** A part of a write that one OSD has acknowledged. */
  static final class Write {
    private final OsdId osd;
    private final ObjectRequest request;
    private final KeptMemory.Copy copy;
    private final StripedIo.Parts attempt;
    private final long order;
    private final boolean appended;

    // Under the lock of all.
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

  /** All of one OSD. */
  private static final class Lane {
    final List<Write> writes = new ArrayList<>();

    /** Of all of them, unless they are mixed. */
    long incarnation;

    boolean isMixed;

    void add(Write w) {
      isMixed |= !writes.isEmpty() && w.incarnation != incarnation;
      incarnation = w.incarnation;
      writes.add(w);
    }

    /** Looks at all of them only where the OSD has begun anew, and not all are written again. */
    boolean isBehind(long now) {
      if (isMixed) {
        incarnation = writes.getFirst().incarnation;
        isMixed = writes.stream().anyMatch(w -> w.incarnation != incarnation);
      }
      return isMixed || incarnation != now;
    }
  }

  /** Something to be sent, which stays in memory until {@link #ended}. */
  record Again(Write write, ObjectRequest request) {}

  private final Map<OsdId, Lane> lanes = new HashMap<>(0);
  private volatile boolean isEmpty = true;

  /** Where something could not be written again, and no flush has told so. */
  private final Set<OsdId> lost = new HashSet<>(0);

  /** Up to which number those had to go that their OSDs may still lose. */
  private final Map<OsdId, Long> dropped = new HashMap<>(0);

  /** Since when others need room, and {@link #last} then. */
  private @Nullable Instant markedAt;

  private long marked;
  private long bytes;

  /** When {@link #isDue} has found some for the first time. */
  private @Nullable Instant since;

  private boolean closed;
  private long last;
  private long rewritten;

  boolean isEmpty() {
    return isEmpty;
  }

  /**
   * Whether its OSDs are to be asked for it, though nobody flushes the file: others see what was
   * there before until it is written again.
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

  /** In memory. */
  synchronized long bytes() {
    return bytes;
  }

  /**
   * Lets those go that an OSD has not taken for long though it was asked for them all the time, and
   * others need room: where it loses them the next flush tells. To be asked now and then.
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

  /** Whether an OSD that has begun anew may have lost some that are not kept any more. */
  synchronized boolean takeDropped(OsdId osd) {
    return dropped.remove(osd) != null;
  }

  /** What was acknowledged until now has this number, or a lower one. */
  synchronized long last() {
    return last;
  }

  /** How many were written again. */
  synchronized long rewritten() {
    return rewritten;
  }

  /**
   * An OSD has carried out a write.
   *
   * @param attempt that it is a part of; {@link #failed} may follow
   * @return whether it is kept; then the copy belongs to this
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

  /** Whether an OSD that answers as that incarnation has lost some of it, or may have. */
  synchronized boolean isBehind(OsdId osd, long incarnation) {
    Lane lane = lanes.get(osd);
    return lane != null && lane.isBehind(incarnation);
  }

  /**
   * An OSD has synced what it had acknowledged as that incarnation.
   *
   * @param until {@link #last} when it was asked
   */
  void synced(OsdId osd, long until, long incarnation) {
    over(osd, w -> w.number <= until && w.incarnation == incarnation);
    synchronized (this) {
      dropped.computeIfPresent(osd, (o, number) -> number <= until ? null : number);
    }
  }

  /** An OSD that is that incarnation now takes nothing again: the rest is lost. */
  void lost(OsdId osd, long incarnation) {
    over(osd, w -> w.incarnation != incarnation);
  }

  /**
   * Others parts of it could not be written, or belong elsewhere. Whoever wrote it was told so, or
   * writes it anew: to that it may have left its place.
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

  /** Those that are being sent are closed when that ends. */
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

  /** What is to be written again to an OSD that is another incarnation now. */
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

  /** It is there again, as if it was written just now. */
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
            lane.isMixed = true; // or was, until this one
          }
        });
  }

  /** It is still to be done. */
  void notRewritten(Write w) {
    ended(w, () -> {});
  }

  /**
   * It is not to be written again.
   *
   * @param isLost somebody would need it
   * @return whether it is the first one that the next flush tells of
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

  /** Whether something is lost for good of what an OSD had: who asks tells it. */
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

  /** Nobody flushes the file any more. */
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
