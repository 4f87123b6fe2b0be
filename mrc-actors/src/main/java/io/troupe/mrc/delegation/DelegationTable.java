package io.troupe.mrc.delegation;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.delegation.DelegationLease;
import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The delegations of one partition. They are implicit: a holder may cache whatever it has read or
 * changed until that is recalled. A holder that does not answer a recall in time is dropped, once
 * its lease has also expired by its own clock. Only its entries in {@link ExclusiveDelegationTable}
 * remain.
 *
 * <p>The clock stops while the MRC is paused, so that a pause expires no lease. Single-threaded, no
 * I/O.
 */
public final class DelegationTable {
  /** The interval of {@link #tick}. */
  public static final Duration TICK = Duration.ofMillis(250);

  /**
   * The lease duration and recall timeout. A delegation can outlive its master, so {@link #begin}
   * recalls them all.
   */
  private static final int LEASE_MILLIS = 3_000;

  /** A holder that is silent for this long is dropped, even if no request waits for it. */
  private static final int MAX_SILENCE_MILLIS = 10_000;

  /** A holder that reports a running flush at least this often is awaited beyond its lease. */
  private static final int FLUSH_HEARTBEAT_MILLIS = 2_000;

  private static final int RESEND_MILLIS = 400;

  /**
   * The total for all holders, about 30 MB for each GiB of heap, and at most an eighth of the heap.
   * Each gets an equal share, and at least {@link #MIN_PER_HOLDER}.
   */
  private static final int MAX_DELEGATIONS = maxDelegations(Runtime.getRuntime().maxMemory());

  private static final int MIN_PER_HOLDER = 16;
  private static final int MAX_RECALLED = 1_024;
  private static final int MAX_RESENT = 64;
  private static final int MAX_RECORDS_PER_BATCH = 1_024;

  /** Further reads are dropped, and their clients retry. */
  private static final int MAX_PARKED = 10_000;

  /** The outgoing messages and events. */
  public interface DelegationEffects {
    void recall(ActorRef<SessionEvent> session, DelegationRecall recall);

    /** A holder's record is out of date, and a batch has to {@linkplain #saveHolders save} it. */
    void holderRecordChanged();

    /**
     * The holder has answered a recall or was evicted. Called before the waiting requests resume.
     */
    void released(long holder);
  }

  private final DelegationEffects effects;
  private final ExclusiveDelegationTable exclusiveDelegationTable;
  private final LongSupplier millis;
  private final Set<DelegationSafetyRule> rules;
  private final Map<Long, DelegationHolder> holders = new LinkedHashMap<>();
  private final DelegationIndex index = new DelegationIndex();

  /** The holders whose record may still name a lease that has ended, each with that lease. */
  private final Map<Long, Long> endedLeases = new LinkedHashMap<>();

  /**
   * The pseudo-holder whose recalls represent {@linkplain #block blocked} files. No client has its
   * id.
   */
  private final DelegationHolder recovery = new DelegationHolder(Long.MIN_VALUE, 0, 0);

  /**
   * The cache keys of the batch in flight, whose changes may be readable before they are recalled.
   */
  private final Set<Long> changing = new HashSet<>();

  private final List<Runnable> parked = new ArrayList<>();
  private long lastNumber;

  /**
   * Creates an empty table.
   *
   * @param millis must never run faster than real time, or leases would end early
   * @param random start of the lease and recall numbers, which must differ from other Volumes'
   */
  public DelegationTable(
      DelegationEffects effects,
      ExclusiveDelegationTable exclusiveDelegationTable,
      LongSupplier millis,
      long random,
      Set<DelegationSafetyRule> rules) {
    this.millis = millis;
    this.exclusiveDelegationTable = exclusiveDelegationTable;
    this.effects = effects;
    this.lastNumber = random;
    this.rules = rules;
  }

  public ExclusiveDelegationTable claims() {
    return exclusiveDelegationTable;
  }

  /** Whether no holder has a lease or a claim, and no file is blocked. */
  public boolean isIdle() {
    return holders.isEmpty() && recovery.recalls.isEmpty() && !exclusiveDelegationTable.hasAbsent();
  }

  // ---- delegation leases

  /**
   * Recalls everything from the recorded holders, since an earlier Volume's grants are unknown.
   *
   * @param recordedHolders each holder's {@link DelegationLease#origin}
   */
  public void begin(Map<Long, Long> recordedHolders) {
    if (rules.contains(DelegationSafetyRule.RECALL_ALL_AT_BEGIN)) {
      for (Map.Entry<Long, Long> recorded : recordedHolders.entrySet()) {
        DelegationHolder holder = holder(recorded.getKey());
        holder.origin = recorded.getValue();
        holder.isRecorded = true;
        recall(holder, DelegationRecall.Cause.ALL, List.of(), List.of());
      }
    }
  }

  private DelegationHolder holder(long id) {
    return holders.computeIfAbsent(
        id, i -> new DelegationHolder(i, ++lastNumber, millis.getAsLong()));
  }

  /** Whether the holder has yet to learn that this Volume has started. */
  public boolean isUnawareOfRestart(long id) {
    DelegationHolder holder = holders.get(id);
    return holder != null && holder.session.isEmpty();
  }

  /** Returns the session of a holder that has renewed its lease with this Volume. */
  public Optional<ActorRef<SessionEvent>> session(long id) {
    return Optional.ofNullable(holders.get(id)).flatMap(holder -> holder.session);
  }

  public boolean hasLease(long id) {
    return holders.containsKey(id);
  }

  /** Whether the holder still has the given lease. */
  public boolean hasLease(long id, long leaseId) {
    DelegationHolder holder = holders.get(id);
    return holder != null && holder.leaseId == leaseId;
  }

  /** Whether the holder is recorded. It must not be granted a lease before that. */
  public boolean isRecorded(long id) {
    DelegationHolder holder = holders.get(id);
    return holder != null && holder.isRecorded;
  }

  /** Marks the holder as recorded. Returns false if its lease has ended meanwhile. */
  public boolean markRecorded(long id, long leaseId) {
    if (!hasLease(id, leaseId)) {
      return false;
    }
    holder(id).isRecorded = true;
    return true;
  }

  /** Whether the records of all holders and claims are up to date. */
  public boolean isSaved() {
    return endedLeases.isEmpty() && exclusiveDelegationTable.isSaved();
  }

  /**
   * Adds the records of ended leases to a batch, up to {@link #MAX_RECORDS_PER_BATCH}. The next
   * Volume continues each recorded lease, so a removal must be durable no later than any change
   * that the expiry has unblocked.
   *
   * @param batch receives each holder with the origin of its current lease, if it has one
   * @return the action to run when that batch is committed
   */
  public Runnable saveHolders(BiConsumer<Long, OptionalLong> batch) {
    Map<Long, Long> subset = new LinkedHashMap<>();
    endedLeases.entrySet().stream()
        .limit(MAX_RECORDS_PER_BATCH)
        .forEach(e -> subset.put(e.getKey(), e.getValue()));
    for (Long id : subset.keySet()) {
      DelegationHolder current = holders.get(id);
      batch.accept(id, current == null ? OptionalLong.empty() : OptionalLong.of(current.origin));
    }
    return () -> subset.forEach(endedLeases::remove);
  }

  public DelegationLease renew(VolumeCommand.RenewTerm c) {
    DelegationHolder holder = holder(c.holder());
    if (c.number() > holder.lastRenewalNumber) {
      holder.lastRenewalNumber = c.number();
      holder.session = Optional.of(c.session());
      holder.maxDelegations = c.most();
    }
    long now = millis.getAsLong();
    holder.renewedMillis = now;
    if (c.handsOver()) {
      holder.flushingUntilMillis = now + FLUSH_HEARTBEAT_MILLIS;
    }
    exclusiveDelegationTable.markAlive(holder.id);
    exclusiveDelegationTable.releaseUpTo(holder.id, c.releasedClaims());
    c.heard().forEach(n -> answered(holder, n, this::acknowledged));
    c.done().forEach(n -> answered(holder, n, this::done));
    if (exclusiveDelegationTable.mustFlush(holder.id)
        && holder.recalls.values().stream().noneMatch(r -> r.endsClaims() && !r.isAcknowledged)) {
      // Sent only with the lease, whose new number makes the holder drop its claims first.
      DelegationRecall flush =
          new DelegationRecall(
              ++lastNumber, DelegationRecall.Cause.WANTED, List.of(), PendingRecall.BACKLOG);
      index.addRecall(new PendingRecall(holder, flush, now));
    }
    long since =
        rules.contains(DelegationSafetyRule.SHORTEN_TERMS) ? holder.oldestRecallMillis(now) : now;
    List<DelegationRecall> repeated =
        holder.recalls.values().stream()
            .filter(r -> now - r.sentMillis > RESEND_MILLIS || r.endsClaims())
            .limit(MAX_RESENT)
            .map(r -> r.recall)
            .toList();
    return new DelegationLease(
        holder.leaseId, (int) (since + LEASE_MILLIS - now), repeated, holder.origin);
  }

  private void answered(DelegationHolder holder, long number, Consumer<PendingRecall> step) {
    PendingRecall r = holder.recalls.get(number);
    if (r == null) {
      return;
    }
    if (!r.isAcknowledged && r.endsClaims()) {
      exclusiveDelegationTable.release(holder.id);
    } else if (!r.isAcknowledged) {
      exclusiveDelegationTable.remove(holder.id, r.recall.alone());
    }
    step.accept(r);
  }

  public void end(VolumeCommand.EndTerm c) {
    DelegationHolder holder = holders.get(c.holder());
    if (holder == null || c.number() == VolumeCommand.EndTerm.CLAIMS_ONLY) {
      exclusiveDelegationTable.release(c.holder());
    } else if (c.number() > holder.lastRenewalNumber) {
      exclusiveDelegationTable.release(c.holder());
      expire(holder);
    }
  }

  /** Ends the leases and claims that have timed out. */
  public void tick() {
    exclusiveDelegationTable.tick();
    holders.values().stream().filter(this::isOverdue).toList().forEach(this::expire);
  }

  private boolean isOverdue(DelegationHolder h) {
    long now = millis.getAsLong();
    return now - h.oldestRecallMillis(now)
            > (now < h.flushingUntilMillis ? MAX_SILENCE_MILLIS : LEASE_MILLIS)
        || now - h.renewedMillis > MAX_SILENCE_MILLIS;
  }

  private void expire(DelegationHolder holder) {
    holders.remove(holder.id);
    index.removeAll(holder);
    exclusiveDelegationTable.expired(
        holder.id, holder.oldestRecallMillis(millis.getAsLong()), () -> endRecalls(holder));
  }

  private void endRecalls(DelegationHolder holder) {
    endedLeases.put(holder.id, holder.leaseId);
    effects.holderRecordChanged();
    List.copyOf(holder.recalls.values()).forEach(this::done);
    effects.released(holder.id);
  }

  // ---- administration

  /** Describes the holders that have a lease or claims. */
  public List<DelegationUsage> usage() {
    long now = millis.getAsLong();
    Map<Long, DelegationUsage> all = new LinkedHashMap<>();
    for (DelegationHolder h : holders.values()) {
      int waiters = h.recalls.values().stream().mapToInt(PendingRecall::waiters).sum();
      all.put(
          h.id, new DelegationUsage(h.id, now - h.renewedMillis, h.cacheKeys.size(), 0, waiters));
    }
    exclusiveDelegationTable.usage().forEach(u -> all.merge(u.holder(), u, DelegationUsage::plus));
    return List.copyOf(all.values());
  }

  /**
   * Ends a holder's claims now. Its other delegations are recalled, because it may use its caches
   * until it answers or its lease expires.
   */
  public void evict(DelegationUsage usage) {
    if (usage.claims() > 0) {
      exclusiveDelegationTable.evict(usage.holder());
    }
    DelegationHolder holder = holders.get(usage.holder());
    if (holder != null) {
      recall(holder, DelegationRecall.Cause.ALL, List.of(), List.of());
    }
  }

  // ---- recalls

  private long recall(
      DelegationHolder holder,
      DelegationRecall.Cause cause,
      List<Long> cacheKeys,
      List<Long> exclusive) {
    DelegationRecall recall = new DelegationRecall(++lastNumber, cause, cacheKeys, exclusive);
    index.addRecall(new PendingRecall(holder, recall, millis.getAsLong()));
    holder.session.ifPresent(session -> effects.recall(session, recall));
    return recall.number();
  }

  private void revoke(DelegationHolder holder, DelegationRecall.Cause cause, List<Long> cacheKeys) {
    List<Long> exclusive = new ArrayList<>();
    for (Long cacheKey : cacheKeys) {
      if (index.remove(holder, cacheKey)) {
        exclusive.add(cacheKey);
      }
    }
    recall(holder, cause, cacheKeys, exclusive);
  }

  /**
   * Blocks requests for a file, as if a writer had not answered a recall.
   *
   * @return an idempotent action that unblocks the file
   */
  public Runnable block(long inode) {
    if (!rules.contains(DelegationSafetyRule.WAIT_FOR_SIZE_RECOVERY)) {
      return () -> {};
    }
    long number = recall(recovery, DelegationRecall.Cause.WANTED, List.of(), List.of(inode));
    return () -> Optional.ofNullable(recovery.recalls.get(number)).ifPresent(this::done);
  }

  private void acknowledged(PendingRecall r) {
    if (!r.isAcknowledged) {
      r.isAcknowledged = true;
      effects.released(r.holder.id);
      r.whenAcknowledged.forEach(Runnable::run);
    }
  }

  private void done(PendingRecall r) {
    index.removeRecall(r);
    acknowledged(r);
    r.isDone = true;
    r.whenDone.forEach(Runnable::run);
  }

  private void grant(long id, List<Long> cacheKeys) {
    grant(id, cacheKeys, List.of());
  }

  private void grant(long id, List<Long> cacheKeys, List<Long> exclusive) {
    DelegationHolder holder = holders.get(id);
    if (holder == null || holder.session.isEmpty()) {
      return;
    }
    cacheKeys.forEach(cacheKey -> index.add(holder, cacheKey));
    exclusive.forEach(inode -> holder.cacheKeys.replace(inode, true));
    int limit =
        Math.max(MIN_PER_HOLDER, Math.min(holder.maxDelegations, MAX_DELEGATIONS / holders.size()));
    while (holder.cacheKeys.size() > limit) {
      int recallCount = Math.min(MAX_RECALLED, limit / 4);
      revoke(
          holder,
          DelegationRecall.Cause.ROOM,
          holder.cacheKeys.keySet().stream().limit(recallCount).toList());
    }
  }

  // ---- exclusive delegations

  /**
   * Grants exclusive delegations of the inodes that no other client holds or is about to hold.
   *
   * @return the granted inodes
   */
  public List<Long> claim(long id, long number, List<Long> inodes) {
    DelegationHolder holder = holders.get(id);
    if (holder == null || holder.session.isEmpty() || exclusiveDelegationTable.mustFlush(id)) {
      return List.of();
    }
    Set<Long> busy = new HashSet<>();
    Consumer<Long> note =
        cacheKey -> busy.add(DelegationCacheKeys.prefixOf(cacheKey).orElse(cacheKey));
    changing.forEach(note);
    for (PendingRecall r : index.recalls()) {
      if (r.holder != holder || !r.isAcknowledged) {
        if (r.recall.cause() == DelegationRecall.Cause.ALL) {
          return List.of();
        }
        r.affectedKeys().forEach(note);
      }
    }
    List<Long> free =
        inodes.stream()
            .filter(
                i ->
                    !busy.contains(i)
                        && !busy.contains(DelegationCacheKeys.directoryPrefix(i))
                        && isFree(holder, i))
            .filter(
                i ->
                    index.unacknowledged(List.of(i)).isEmpty()
                        && !exclusiveDelegationTable.isClaimedByAbsent(i))
            .toList();
    exclusiveDelegationTable.add(id, number, free);
    grant(id, free, free);
    return free;
  }

  private boolean isFree(DelegationHolder holder, Long inode) {
    Long names = DelegationCacheKeys.directoryPrefix(inode);
    return (index.holdersOf(inode).stream().allMatch(h -> h == holder)
            || !rules.contains(DelegationSafetyRule.CLAIM_WHAT_IS_FREE))
        && (holders.values().stream().noneMatch(h -> h != holder && h.nameCounts.containsKey(names))
            || !rules.contains(DelegationSafetyRule.CLAIM_FREE_NAMES));
  }

  /** Whether some holder has an exclusive delegation of the inode, and may defer its changes. */
  public boolean isHeldExclusively(long inode) {
    return index.writer(inode).isPresent();
  }

  /**
   * Whether no other client has changed the inode since this holder got its exclusive delegation.
   */
  public boolean isExclusiveHolder(long id, long inode) {
    return index.writer(inode).filter(h -> h.id == id).isPresent()
        || index.recalls(List.of(inode)).stream()
            .anyMatch(
                r ->
                    r.holder.id == id
                        && !r.isAcknowledged
                        && (r.recall.cause() == DelegationRecall.Cause.ALL
                            || r.recall.alone().contains(inode)));
  }

  /**
   * Whether a read of a directory has to wait for its exclusive holder.
   *
   * @param retry runs when that holder has flushed
   */
  public boolean blocks(long reader, long directory, Runnable retry) {
    return rules.contains(DelegationSafetyRule.LOOKUPS_ASK_THE_WRITER)
        && (exclusiveDelegationTable.blocks(reader, List.of(directory), true, retry)
            || waitsForWriters(reader, List.of(directory), true, retry));
  }

  /** Whether a change that depends on these inodes has to wait for their exclusive holders. */
  public boolean blocks(ChangeRecallPolicy author, List<Long> inodes, Runnable retry) {
    return rules.contains(DelegationSafetyRule.CHANGES_ASK_THE_WRITER)
        && (exclusiveDelegationTable.blocks(author.holder(), inodes, false, retry)
            || waitsForWriters(
                author.holder(),
                inodes,
                author.waitPolicy() != ChangeRecallPolicy.RecallWaitPolicy.FOR_NONE,
                retry));
  }

  /**
   * Recalls the inodes from their exclusive holders, and returns whether the request has to wait.
   *
   * @param orUnknown whether to wait also for an earlier Volume's holders, whose grants are unknown
   */
  private boolean waitsForWriters(
      long requester, List<Long> inodes, boolean orUnknown, Runnable retry) {
    recallFromWriters(requester, inodes);
    RecallBarrier recallBarrier = new RecallBarrier(retry);
    for (PendingRecall r : index.recalls(inodes)) {
      boolean mayDefer =
          r.recall.cause() == DelegationRecall.Cause.ALL
              ? orUnknown
              : !Collections.disjoint(r.recall.alone(), inodes);
      if (mayDefer && r.holder.id != requester) {
        recallBarrier.untilAcknowledged(r);
      }
    }
    if (recallBarrier.isEmpty()) {
      return false;
    }
    recallBarrier.countDown();
    return true;
  }

  // ---- reads

  /**
   * Whether these cache keys may be read now. If so, the reader gets their delegations.
   *
   * @param reader 0 for a client without delegations
   * @param retry runs when a blocked read may be retried
   */
  public boolean admits(long reader, List<Long> cacheKeys, Runnable retry) {
    recallFromWriters(reader, cacheKeys);
    if (exclusiveDelegationTable.blocks(reader, cacheKeys, true, retry)) {
      return false;
    }
    RecallBarrier recallBarrier = untilAcknowledged(cacheKeys, retry);
    if (!recallBarrier.isEmpty()) {
      recallBarrier.countDown();
      return false;
    }
    if (parks(cacheKeys, retry)) {
      return false;
    }
    grant(reader, cacheKeys);
    return true;
  }

  /**
   * Admits the retry of a bulk read, which could starve because some of its items may always be
   * busy. Items that a writer has acquired since are returned in their earlier state and recalled
   * from the reader immediately.
   *
   * @param answer sends the reply, based on the current records
   */
  public void admitAgain(long reader, List<Long> cacheKeys, Runnable retry, Runnable answer) {
    if (exclusiveDelegationTable.blocks(reader, cacheKeys, true, retry)) {
      return;
    }
    if (index.unacknowledged(cacheKeys).stream().anyMatch(r -> r.holder == recovery)) {
      // a blocked file's records were already stale before this read
      untilAcknowledged(cacheKeys, retry).countDown();
      return;
    }
    if (parks(cacheKeys, retry)) {
      return;
    }
    Set<Long> uncertainKeys = new LinkedHashSet<>();
    for (Long cacheKey : cacheKeys) {
      if (otherWriter(reader, cacheKey).isPresent()) {
        uncertainKeys.add(cacheKey);
      }
    }
    for (PendingRecall r : index.recalls(cacheKeys)) {
      if (!r.isAcknowledged) {
        uncertainKeys.addAll(r.recall.alone());
      }
    }
    grant(reader, cacheKeys.stream().filter(s -> !uncertainKeys.contains(s)).toList());
    DelegationHolder holder = holders.get(reader);
    if (holder != null && !uncertainKeys.isEmpty()) {
      recall(holder, DelegationRecall.Cause.CHANGED, List.copyOf(uncertainKeys), List.of());
    }
    untilAcknowledged(cacheKeys, answer).countDown();
  }

  private Optional<DelegationHolder> otherWriter(long reader, Long cacheKey) {
    return index.writer(cacheKey).filter(h -> h.id != reader);
  }

  private void recallFromWriters(long reader, List<Long> cacheKeys) {
    if (!rules.contains(DelegationSafetyRule.ASK_THE_WRITER)) {
      return;
    }
    Map<DelegationHolder, List<Long>> keysByHolder = new LinkedHashMap<>();
    for (Long cacheKey : cacheKeys) {
      otherWriter(reader, cacheKey)
          .ifPresent(
              writer -> {
                writer.cacheKeys.put(cacheKey, false);
                keysByHolder.computeIfAbsent(writer, h -> new ArrayList<>()).add(cacheKey);
              });
    }
    keysByHolder.forEach(
        (writer, files) -> recall(writer, DelegationRecall.Cause.WANTED, List.of(), files));
  }

  private RecallBarrier untilAcknowledged(List<Long> cacheKeys, Runnable action) {
    RecallBarrier recallBarrier = new RecallBarrier(action);
    for (PendingRecall r : index.unacknowledged(cacheKeys)) {
      if (rules.contains(DelegationSafetyRule.READS_WAIT) || !r.recall.alone().isEmpty()) {
        recallBarrier.untilAcknowledged(r);
      }
    }
    return recallBarrier;
  }

  private boolean parks(List<Long> cacheKeys, Runnable retry) {
    boolean parks = !changing.isEmpty() && cacheKeys.stream().anyMatch(changing::contains);
    if (parks && parked.size() < MAX_PARKED) {
      parked.add(retry);
    }
    return parks;
  }

  // ---- changes

  /** Registers the cache keys that the next commit changes. */
  public void changing(List<Long> cacheKeys) {
    if (!isIdle() && rules.contains(DelegationSafetyRule.READS_WAIT_FOR_THE_BATCH)) {
      changing.addAll(cacheKeys);
    }
  }

  /**
   * Ends the batch, whatever its outcome. Returns the parked reads, to run before the next batch.
   */
  public List<Runnable> batchEnded() {
    changing.clear();
    List<Runnable> waited = List.copyOf(parked);
    parked.clear();
    return waited;
  }

  /**
   * Issues the recalls for one committed operation of the batch.
   *
   * @param exclusive the changed inodes that the author now holds exclusively
   * @return an executor that delays replies until they may be sent; use it immediately
   */
  public Executor changed(
      ChangeRecallPolicy author, List<Long> cacheKeys, List<Long> exclusive, boolean succeeded) {
    if (isIdle()) {
      return Runnable::run;
    }
    List<PendingRecall> awaited =
        cacheKeys.isEmpty() ? pendingRecalls(author) : recallFromOthers(author, cacheKeys);
    List<PendingRecall> unacknowledged =
        cacheKeys.isEmpty() ? List.of() : index.unacknowledged(cacheKeys);
    if (rules.contains(DelegationSafetyRule.SHOW_CHANGES_WHOLE)) {
      unacknowledged.stream()
          .filter(r -> r.recall.cause() != DelegationRecall.Cause.ALL)
          .forEach(r -> index.addDependentKeys(r, cacheKeys));
    }
    grant(author.holder(), cacheKeys, cacheKeys.isEmpty() ? List.of() : exclusive);
    boolean untilDone =
        succeeded
            && rules.contains(
                cacheKeys.isEmpty()
                    ? DelegationSafetyRule.REPEATS_WAIT
                    : DelegationSafetyRule.CHANGES_WAIT);
    return (awaited.isEmpty() && unacknowledged.isEmpty())
            || author.waitPolicy() == ChangeRecallPolicy.RecallWaitPolicy.FOR_NONE
        ? Runnable::run
        : answer -> {
          RecallBarrier recallBarrier = new RecallBarrier(answer);
          unacknowledged.forEach(recallBarrier::untilAcknowledged);
          for (PendingRecall r : awaited) {
            // The author's own kernel may wait for this reply before it invalidates its cache.
            if (untilDone && r.holder.id != author.holder()) {
              recallBarrier.untilDone(r);
            } else {
              recallBarrier.untilAcknowledged(r);
            }
          }
          recallBarrier.countDown();
        };
  }

  private List<PendingRecall> pendingRecalls(ChangeRecallPolicy author) {
    return author.waitPolicy() == ChangeRecallPolicy.RecallWaitPolicy.FOR_ANY
        ? index.recalls().stream().filter(r -> r.isOutdated).toList()
        : List.of();
  }

  /**
   * Recalls the keys from other holders, and returns all their pending recalls, even earlier ones.
   */
  private List<PendingRecall> recallFromOthers(ChangeRecallPolicy author, List<Long> cacheKeys) {
    long before = lastNumber;
    Map<DelegationHolder, List<Long>> others = new LinkedHashMap<>();
    for (Long cacheKey : cacheKeys) {
      for (DelegationHolder holder : index.holdersOf(cacheKey)) {
        if (holder.id != author.holder()) {
          others.computeIfAbsent(holder, h -> new ArrayList<>()).add(cacheKey);
        }
      }
    }
    others.forEach(
        (h, changedKeys) ->
            revoke(h, DelegationRecall.Cause.CHANGED, changedKeys.stream().distinct().toList()));
    List<PendingRecall> all = new ArrayList<>();
    for (PendingRecall r : index.recalls(cacheKeys)) {
      r.isOutdated = true;
      if (r.recall.number() - before > 0
          || rules.contains(DelegationSafetyRule.WAIT_FOR_EARLIER_RECALLS)) {
        all.add(r);
      }
    }
    return all;
  }

  /** Returns the holders, apart from the given ones, that may have buffered changes. */
  public Set<Long> writersExcept(Set<Long> others) {
    Set<Long> writers = new HashSet<>(exclusiveDelegationTable.holders());
    holders.values().stream()
        .filter(
            h ->
                !others.contains(h.id)
                    && (h.cacheKeys.containsValue(true)
                        || h.recalls.values().stream()
                            .anyMatch(
                                r ->
                                    !r.isAcknowledged
                                        && (r.recall.cause() == DelegationRecall.Cause.ALL
                                            || !r.recall.alone().isEmpty()))))
        .forEach(h -> writers.add(h.id));
    writers.removeAll(others);
    return writers;
  }

  /** The sessions of the holders, including those of idle mounts. */
  public Stream<ActorRef<SessionEvent>> sessions() {
    return holders.values().stream().flatMap(holder -> holder.session.stream());
  }

  private static int maxDelegations(long heapBytes) {
    return (int) Math.min(heapBytes >> 10, Math.max(1 << 18, heapBytes >> 12));
  }
}
