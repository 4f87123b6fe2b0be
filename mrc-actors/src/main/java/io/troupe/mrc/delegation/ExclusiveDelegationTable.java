package io.troupe.mrc.delegation;

import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.mrc.namespace.ExclusiveDelegationRecords;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * The exclusive delegations (claims): the inodes for which each holder may have buffered changes.
 * Unlike other delegations, they outlive the holder's lease and the Volume.
 *
 * <p>While the lease lasts, {@link DelegationTable} recalls claimed inodes one by one. Afterwards
 * the holder is <i>absent</i>, and requests that need one of its inodes wait here until it has
 * flushed its backlog. If a request still waits at the timeout, the holder is <i>evicted</i>: it
 * loses all its claims, and gets new ones only after it has flushed its backlog. Those changes are
 * checked against what other clients have done meanwhile.
 *
 * <p>Single-threaded, no I/O.
 */
public final class ExclusiveDelegationTable {
  private static final int CHUNK_SHIFT = 6;

  /** After a network outage, the holder may return a moment later than the other clients. */
  private static final long MIN_WAIT_MILLIS = 3_000;

  /** Further reads are dropped, and their clients retry. Retries of a change share one entry. */
  private static final int MAX_WAITING = 10_000;

  // Beyond these the oldest inactive holder is forgotten, and its backlog counts as unclaimed.
  private static final int MAX_HOLDERS = 4_096;
  private static final int MAX_ABSENT_CHUNKS = 1 << 17;

  private static final int MAX_RECORDS_PER_BATCH = 1_024;

  private enum State {
    ACTIVE,
    ABSENT,
    EVICTED
  }

  private static final class Claimant {
    final long id;

    /** A bitmap of inodes, laid out as in {@link ExclusiveDelegationRecords}. */
    final Map<Long, Long> chunks = new HashMap<>();

    /** The claims at its eviction, under which it may still have buffered changes. */
    final Map<Long, Long> revoked = new HashMap<>();

    final List<Runnable> waiting = new ArrayList<>();
    State state = State.ACTIVE;
    boolean isOverdue;
    long silentSince;

    /** When the oldest waiting request arrived. */
    long waitingSince;

    /** The highest number of its granted claim requests. */
    long lastRequest;

    Claimant(long id) {
      this.id = id;
    }

    boolean has(long inode) {
      return (chunks.getOrDefault(inode >>> CHUNK_SHIFT, 0L) & bit(inode)) != 0;
    }
  }

  private final long timeoutMillis;
  private final LongSupplier millis;
  private final Set<DelegationSafetyRule> rules;
  private final LongConsumer timedOut;
  private final Map<Long, Claimant> claimants = new LinkedHashMap<>();
  private final Map<Long, List<Claimant>> absentByChunk = new HashMap<>();
  private final SequencedMap<ExclusiveDelegationRecords.Key, Long> unsaved = new LinkedHashMap<>();
  private boolean isRecorded;
  private int revokedChunks;

  /**
   * Creates an empty table.
   *
   * @param millis the clock of {@link DelegationTable}
   * @param timedOut receives each holder that is evicted for its silence
   */
  public ExclusiveDelegationTable(
      Duration timeout,
      LongSupplier millis,
      Set<DelegationSafetyRule> rules,
      LongConsumer timedOut) {
    this.millis = millis;
    this.timeoutMillis = timeout.toMillis();
    this.rules = rules;
    this.timedOut = timedOut;
  }

  private static long bit(long inode) {
    return 1L << (inode & (Long.SIZE - 1));
  }

  // ---- queries

  public boolean has(long holder, long inode) {
    Claimant c = claimants.get(holder);
    return c != null && c.has(inode);
  }

  public boolean isEvicted(long holder) {
    Claimant c = claimants.get(holder);
    return c != null && c.state == State.EVICTED;
  }

  /** Whether another, evicted holder may have changes to the inode that it has not flushed. */
  public boolean isRevokedFromOther(long holder, long inode) {
    return claimants.values().stream()
        .anyMatch(
            c ->
                c.id != holder
                    && (c.revoked.getOrDefault(inode >>> CHUNK_SHIFT, 0L) & bit(inode)) != 0);
  }

  /** Returns the holders that still have claims. */
  List<Long> holders() {
    return claimants.values().stream()
        .filter(c -> c.state != State.EVICTED && !c.chunks.isEmpty())
        .map(c -> c.id)
        .toList();
  }

  /** Describes the holders that have claims. */
  List<DelegationUsage> usage() {
    long now = millis.getAsLong();
    return claimants.values().stream()
        .filter(c -> !c.chunks.isEmpty())
        .map(
            c ->
                new DelegationUsage(
                    c.id,
                    now - c.silentSince,
                    0,
                    c.chunks.values().stream().mapToInt(Long::bitCount).sum(),
                    c.waiting.size()))
        .toList();
  }

  /** Whether the holder has to empty its backlog before it may claim again. */
  boolean mustFlush(long holder) {
    Claimant c = claimants.get(holder);
    return c != null && c.state != State.ACTIVE;
  }

  boolean hasAbsent() {
    return !absentByChunk.isEmpty();
  }

  boolean isClaimedByAbsent(long inode) {
    return hasAbsent() && absentOwner(inode).isPresent();
  }

  private Optional<Claimant> absentOwner(long inode) {
    List<Claimant> subset = absentByChunk.get(inode >>> CHUNK_SHIFT);
    return subset == null
        ? Optional.empty()
        : subset.stream().filter(c -> c.has(inode)).findFirst();
  }

  // ---- claiming and releasing

  void add(long holder, long request, List<Long> inodes) {
    if (!inodes.isEmpty()) {
      Claimant c = claimants.computeIfAbsent(holder, Claimant::new);
      // Older clients and gateways send no number, so no release is known to be later.
      c.lastRequest = Math.max(c.lastRequest, request == 0 ? Long.MAX_VALUE : request);
      inodes.forEach(inode -> set(c, inode, true));
    }
    markAlive(holder);
  }

  /** Releases the claims of an idle holder, unless it has claimed again after that request. */
  void releaseUpTo(long holder, long request) {
    Claimant c = claimants.get(holder);
    if (c != null && c.state == State.ACTIVE && request >= c.lastRequest) {
      release(holder);
    }
  }

  /** A holder keeps a claim on each inode that its backlog creates. */
  public void created(long holder, long inode) {
    Claimant c = claimants.get(holder);
    if (c != null && c.state != State.EVICTED) {
      set(c, inode, true);
    }
  }

  /** The holder has answered a recall of these inodes. */
  void remove(long holder, List<Long> inodes) {
    Claimant c = claimants.get(holder);
    if (c != null && c.state == State.ACTIVE) {
      inodes.forEach(inode -> set(c, inode, false));
    }
  }

  private void set(Claimant c, long inode, boolean isClaimed) {
    long chunk = inode >>> CHUNK_SHIFT;
    long before = c.chunks.getOrDefault(chunk, 0L);
    long bits = isClaimed ? before | bit(inode) : before & ~bit(inode);
    if (bits == before) {
      return;
    }
    if (bits == 0) {
      c.chunks.remove(chunk);
    } else if (c.chunks.put(chunk, bits) == null && c.state == State.ABSENT) {
      index(c, chunk);
    }
    record(c, chunk, bits);
  }

  private void index(Claimant c, long chunk) {
    absentByChunk.computeIfAbsent(chunk, none -> new ArrayList<>(1)).add(c);
  }

  /**
   * Releases all claims of a holder whose backlog is empty and that no longer buffers under them.
   */
  void release(long holder) {
    Claimant c = claimants.remove(holder);
    if (c != null) {
      c.chunks.keySet().forEach(chunk -> record(c, chunk, 0));
      c.revoked.keySet().forEach(chunk -> record(c, chunk, 0));
      revokedChunks -= c.revoked.size();
      clear(c);
      record(c, ExclusiveDelegationRecords.STATE, 0);
      resume(c);
    }
  }

  /** The records of the claims stay, so that the next Volume knows what was revoked. */
  private void revoke(Claimant c) {
    c.state = State.EVICTED;
    c.silentSince = millis.getAsLong();
    c.revoked.putAll(c.chunks);
    revokedChunks += c.chunks.size();
    clear(c);
  }

  private void clear(Claimant c) {
    for (Long chunk : c.chunks.keySet()) {
      absentByChunk.computeIfPresent(
          chunk, (k, all) -> all.remove(c) && all.isEmpty() ? null : all);
    }
    c.chunks.clear();
  }

  private static void resume(Claimant c) {
    List<Runnable> waited = List.copyOf(c.waiting);
    c.waiting.clear();
    waited.forEach(Runnable::run);
  }

  // ---- absent holders

  /**
   * Handles the expiry of a holder's delegation lease.
   *
   * @param recalled when its oldest unanswered recall was sent
   * @param retry retries the requests that have waited for its recalls
   */
  void expired(long holder, long recalled, Runnable retry) {
    Claimant c = claimants.get(holder);
    if (c == null || c.state != State.ACTIVE) {
      retry.run();
    } else if (c.chunks.isEmpty()) {
      claimants.remove(holder);
      retry.run();
    } else {
      becomeAbsent(c, Math.min(c.silentSince, recalled));
      retry.run();
      c.waitingSince = recalled;
    }
  }

  private void becomeAbsent(Claimant c, long silentSince) {
    c.state = State.ABSENT;
    c.silentSince = silentSince;
    c.chunks.keySet().forEach(chunk -> index(c, chunk));
  }

  /** A sign of life restarts the timeout, but no request waits for longer than one timeout. */
  public void markAlive(long holder) {
    Claimant c = claimants.get(holder);
    if (c != null && c.state != State.EVICTED) {
      c.silentSince = c.waiting.isEmpty() ? millis.getAsLong() : c.waitingSince;
      setOverdue(c, false);
    }
  }

  private void setOverdue(Claimant c, boolean isOverdue) {
    if (c.isOverdue != isOverdue) {
      c.isOverdue = isOverdue;
      recordState(c);
    }
  }

  /**
   * Whether a request has to wait for an absent holder.
   *
   * @param retry is run when that holder has flushed its backlog or is evicted
   */
  boolean blocks(long requester, List<Long> cacheKeys, boolean isRead, Runnable retry) {
    if (!hasAbsent() || !rules.contains(DelegationSafetyRule.WAIT_FOR_CLAIMS)) {
      return false;
    }
    for (long cacheKey : cacheKeys) {
      Optional<Claimant> owner = absentOwner(cacheKey);
      if (owner.isPresent() && !has(requester, cacheKey)) {
        Claimant c = owner.get();
        if (c.waiting.isEmpty()) {
          c.waitingSince = millis.getAsLong();
        }
        if (!isRead || c.waiting.size() < MAX_WAITING) {
          c.waiting.add(retry);
        }
        return true;
      }
    }
    return false;
  }

  /** Revokes all claims of a holder. Waiting requests resume at the next tick. */
  public void evict(long holder) {
    Claimant c = claimants.computeIfAbsent(holder, Claimant::new);
    if (c.state != State.EVICTED) {
      revoke(c);
      recordState(c);
    }
  }

  void tick() {
    long now = millis.getAsLong();
    for (Claimant c : List.copyOf(claimants.values())) {
      if (c.state == State.ABSENT && (c.isOverdue || now - c.silentSince > timeoutMillis)) {
        setOverdue(c, true);
        if (!c.waiting.isEmpty() && now - c.waitingSince > MIN_WAIT_MILLIS) {
          evict(c.id);
          timedOut.accept(c.id);
        }
      }
      if (c.state == State.EVICTED) {
        resume(c);
      }
      boolean hasExpiredBacklog =
          c.state == State.EVICTED && now - c.silentSince > BufferedMetadataChange.KEPT.toMillis();
      if (hasExpiredBacklog || ((c.state == State.EVICTED || c.isOverdue) && isFull())) {
        release(c.id);
      }
    }
  }

  private boolean isFull() {
    return claimants.size() > MAX_HOLDERS
        || absentByChunk.size() + revokedChunks > MAX_ABSENT_CHUNKS;
  }

  // ---- records

  /** Takes over the claims that an earlier Volume has recorded. Their holders are absent. */
  public void load(Map<ExclusiveDelegationRecords.Key, Long> records) {
    isRecorded |= !records.isEmpty();
    records.forEach(
        (key, bits) ->
            claimants.computeIfAbsent(key.holder(), Claimant::new).chunks.put(key.chunk(), bits));
    for (Claimant c : claimants.values()) {
      long state =
          Objects.requireNonNullElse(c.chunks.remove(ExclusiveDelegationRecords.STATE), 0L);
      if (state == ExclusiveDelegationRecords.EVICTED) {
        revoke(c);
      } else {
        c.isOverdue = state == ExclusiveDelegationRecords.OVERDUE;
        becomeAbsent(c, millis.getAsLong());
      }
    }
  }

  /** Starts persisting the claims. Call once all nodes can maintain the records. */
  public void startRecording() {
    if (!isRecorded && rules.contains(DelegationSafetyRule.RECORD_CLAIMS)) {
      isRecorded = true;
      for (Claimant c : claimants.values()) {
        c.chunks.forEach((chunk, bits) -> record(c, chunk, bits));
        c.revoked.forEach((chunk, bits) -> record(c, chunk, bits));
        recordState(c);
      }
    }
  }

  private void record(Claimant c, long chunk, long bits) {
    if (isRecorded) {
      unsaved.put(new ExclusiveDelegationRecords.Key(c.id, chunk), bits);
    }
  }

  /**
   * Queues the record first, so that an eviction commits no later than the changes that it admits.
   */
  private void recordState(Claimant c) {
    if (isRecorded) {
      unsaved.putFirst(
          new ExclusiveDelegationRecords.Key(c.id, ExclusiveDelegationRecords.STATE),
          c.state == State.EVICTED
              ? ExclusiveDelegationRecords.EVICTED
              : c.isOverdue ? ExclusiveDelegationRecords.OVERDUE : 0);
    }
  }

  public boolean isSaved() {
    return unsaved.isEmpty();
  }

  /** Adds changed records to a batch; the result is to be run when that batch is committed. */
  public Runnable save(Consumer<Map<ExclusiveDelegationRecords.Key, Long>> batch) {
    Map<ExclusiveDelegationRecords.Key, Long> subset = new LinkedHashMap<>();
    unsaved.entrySet().stream()
        .limit(MAX_RECORDS_PER_BATCH)
        .forEach(e -> subset.put(e.getKey(), e.getValue()));
    batch.accept(subset);
    return () -> subset.forEach(unsaved::remove);
  }
}
