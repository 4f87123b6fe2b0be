package io.troupe.mrc.delegation;

import io.troupe.actors.delegation.Recall;
import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.delegation.Term;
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
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The delegations of one partition. They are implicit: a holder may cache whatever it has read or
 * changed until that is recalled. A holder that does not answer a recall in time is dropped, once
 * its lease has also expired by its own clock. Only its entries in {@link Claims} remain.
 *
 * <p>The clock stops while the MRC is paused, so that a pause expires no lease. Single-threaded, no
 * I/O.
 */
public final class Grants {
  /** The interval of {@link #tick}. */
  public static final Duration TICK = Duration.ofMillis(250);

  /**
   * The lease duration and recall timeout. It equals the master's lease, so that no delegation
   * outlives a dead master.
   */
  private static final int TERM_MILLIS = 3_000;

  /** A holder that is silent for this long is dropped, even if no request waits for it. */
  private static final int SILENT_MILLIS = 10_000;

  /** A holder that reports a running flush at least this often is awaited beyond its lease. */
  private static final int HANDING_MILLIS = 2_000;

  private static final int REPEAT_MILLIS = 400;

  /**
   * The total for all holders, about 30 MB. Each gets an equal share, and at least {@link #LEAST}.
   */
  private static final int MOST = 1 << 18;

  private static final int LEAST = 16;
  private static final int MAX_RECALLED = 1_024;
  private static final int MAX_REPEATED = 64;

  /** Further reads are dropped, and their clients retry. */
  private static final int MAX_PARKED = 10_000;

  /** The outgoing messages and events. */
  public interface Port {
    void recall(ActorRef<SessionEvent> session, Recall recall);

    /** The holder's record can be deleted. */
    void gone(long holder);

    /**
     * The holder has answered a recall or was evicted. Called before the waiting requests resume.
     */
    void released(long holder);
  }

  private final Port port;
  private final Claims claims;
  private final LongSupplier millis;
  private final Set<Rule> rules;
  private final Map<Long, Holder> holders = new LinkedHashMap<>();
  private final Holdings holdings = new Holdings();

  /**
   * The pseudo-holder whose recalls represent {@linkplain #block blocked} files. No client has its
   * id.
   */
  private final Holder recovery = new Holder(Long.MIN_VALUE, 0, 0);

  /**
   * The cache keys of the batch in flight, whose changes may be readable before they are recalled.
   */
  private final Set<Long> changing = new HashSet<>();

  private final List<Runnable> parked = new ArrayList<>();
  private long numbers;

  /**
   * Creates an empty table.
   *
   * @param millis must never run faster than real time, or leases would end early
   * @param random start of the lease and recall numbers, which must differ from other Volumes'
   */
  public Grants(Port port, Claims claims, LongSupplier millis, long random, Set<Rule> rules) {
    this.millis = millis;
    this.claims = claims;
    this.port = port;
    this.numbers = random;
    this.rules = rules;
  }

  public Claims claims() {
    return claims;
  }

  /** Whether no holder has a lease or a claim, and no file is blocked. */
  public boolean isIdle() {
    return holders.isEmpty() && recovery.recalls.isEmpty() && !claims.hasAbsent();
  }

  // ---- delegation leases

  /** Recalls everything from the recorded holders, since an earlier Volume's grants are unknown. */
  public void begin(List<Long> noted) {
    if (rules.contains(Rule.RECALL_ALL_AT_BEGIN)) {
      for (long id : noted) {
        Holder holder = holder(id);
        holder.isNoted = true;
        recall(holder, Recall.Cause.ALL, List.of(), List.of());
      }
    }
  }

  private Holder holder(long id) {
    return holders.computeIfAbsent(id, i -> new Holder(i, ++numbers, millis.getAsLong()));
  }

  /** Whether the holder has yet to learn that this Volume has started. */
  public boolean isBehind(long id) {
    Holder holder = holders.get(id);
    return holder != null && holder.session.isEmpty();
  }

  /** Returns the session of a holder that has renewed its lease with this Volume. */
  public Optional<ActorRef<SessionEvent>> session(long id) {
    return Optional.ofNullable(holders.get(id)).flatMap(holder -> holder.session);
  }

  public boolean hasTerm(long id) {
    return holders.containsKey(id);
  }

  /** Whether the holder is recorded. It must not be granted a lease before that. */
  public boolean isNoted(long id) {
    Holder holder = holders.get(id);
    return holder != null && holder.isNoted;
  }

  /** Marks the holder as recorded. Returns false if its lease has ended meanwhile. */
  public boolean noted(long id, long term) {
    Holder holder = holders.get(id);
    if (holder == null || holder.term != term) {
      return false;
    }
    holder.isNoted = true;
    return true;
  }

  public Term renew(VolumeCommand.RenewTerm c) {
    Holder holder = holder(c.holder());
    if (c.number() > holder.number) {
      holder.number = c.number();
      holder.session = Optional.of(c.session());
      holder.most = c.most();
    }
    long now = millis.getAsLong();
    holder.renewedMillis = now;
    if (c.handsOver()) {
      holder.handsOverUntil = now + HANDING_MILLIS;
    }
    claims.heardFrom(holder.id);
    claims.releaseUpTo(holder.id, c.releasedClaims());
    c.heard().forEach(n -> answered(holder, n, this::heard));
    c.done().forEach(n -> answered(holder, n, this::done));
    if (claims.owesFlush(holder.id)
        && holder.recalls.values().stream().noneMatch(r -> r.endsClaims() && !r.isHeard)) {
      // Sent only with the lease, whose new number makes the holder drop its claims first.
      Recall flush = new Recall(++numbers, Recall.Cause.WANTED, List.of(), OpenRecall.BACKLOG);
      holdings.begun(new OpenRecall(holder, flush, now));
    }
    long since = rules.contains(Rule.SHORTEN_TERMS) ? holder.owesSince(now) : now;
    List<Recall> repeated =
        holder.recalls.values().stream()
            .filter(r -> now - r.sentMillis > REPEAT_MILLIS || r.endsClaims())
            .limit(MAX_REPEATED)
            .map(r -> r.recall)
            .toList();
    return new Term(holder.term, (int) (since + TERM_MILLIS - now), repeated);
  }

  private void answered(Holder holder, long number, Consumer<OpenRecall> step) {
    OpenRecall r = holder.recalls.get(number);
    if (r == null) {
      return;
    }
    if (!r.isHeard && r.endsClaims()) {
      claims.release(holder.id);
    } else if (!r.isHeard) {
      claims.remove(holder.id, r.recall.alone());
    }
    step.accept(r);
  }

  public void end(VolumeCommand.EndTerm c) {
    Holder holder = holders.get(c.holder());
    if (holder == null || c.number() == VolumeCommand.EndTerm.CLAIMS_ONLY) {
      claims.release(c.holder());
    } else if (c.number() > holder.number) {
      claims.release(c.holder());
      giveUp(holder);
    }
  }

  /** Ends the leases and claims that have timed out. */
  public void tick() {
    claims.tick();
    holders.values().stream().filter(this::isOverdue).toList().forEach(this::giveUp);
  }

  private boolean isOverdue(Holder h) {
    long now = millis.getAsLong();
    return now - h.owesSince(now) > (now < h.handsOverUntil ? SILENT_MILLIS : TERM_MILLIS)
        || now - h.renewedMillis > SILENT_MILLIS;
  }

  private void giveUp(Holder holder) {
    holders.remove(holder.id);
    holdings.removeAll(holder);
    claims.expired(holder.id, holder.owesSince(millis.getAsLong()), () -> endRecalls(holder));
  }

  private void endRecalls(Holder holder) {
    port.gone(holder.id);
    List.copyOf(holder.recalls.values()).forEach(this::done);
    port.released(holder.id);
  }

  // ---- recalls

  private long recall(Holder holder, Recall.Cause cause, List<Long> subjects, List<Long> alone) {
    Recall recall = new Recall(++numbers, cause, subjects, alone);
    holdings.begun(new OpenRecall(holder, recall, millis.getAsLong()));
    holder.session.ifPresent(session -> port.recall(session, recall));
    return recall.number();
  }

  private void takeBack(Holder holder, Recall.Cause cause, List<Long> subjects) {
    List<Long> alone = new ArrayList<>();
    for (Long subject : subjects) {
      if (holdings.remove(holder, subject)) {
        alone.add(subject);
      }
    }
    recall(holder, cause, subjects, alone);
  }

  /**
   * Blocks requests for a file, as if a writer had not answered a recall.
   *
   * @return an idempotent action that unblocks the file
   */
  public Runnable block(long inode) {
    if (!rules.contains(Rule.WAIT_FOR_SIZE_RECOVERY)) {
      return () -> {};
    }
    long number = recall(recovery, Recall.Cause.WANTED, List.of(), List.of(inode));
    return () -> Optional.ofNullable(recovery.recalls.get(number)).ifPresent(this::done);
  }

  private void heard(OpenRecall r) {
    if (!r.isHeard) {
      r.isHeard = true;
      port.released(r.holder.id);
      r.whenHeard.forEach(Runnable::run);
    }
  }

  private void done(OpenRecall r) {
    holdings.ended(r);
    heard(r);
    r.isDone = true;
    r.whenDone.forEach(Runnable::run);
  }

  private void grant(long id, List<Long> subjects) {
    grant(id, subjects, List.of());
  }

  private void grant(long id, List<Long> subjects, List<Long> alone) {
    Holder holder = holders.get(id);
    if (holder == null || holder.session.isEmpty()) {
      return;
    }
    subjects.forEach(subject -> holdings.add(holder, subject));
    alone.forEach(inode -> holder.subjects.replace(inode, true));
    int most = Math.max(LEAST, Math.min(holder.most, MOST / holders.size()));
    while (holder.subjects.size() > most) {
      int some = Math.min(MAX_RECALLED, most / 4);
      takeBack(holder, Recall.Cause.ROOM, holder.subjects.keySet().stream().limit(some).toList());
    }
  }

  // ---- exclusive delegations

  /**
   * Grants exclusive delegations of the inodes that no other client holds or is about to hold.
   *
   * @return the granted inodes
   */
  public List<Long> claim(long id, long number, List<Long> inodes) {
    Holder holder = holders.get(id);
    if (holder == null || holder.session.isEmpty() || claims.owesFlush(id)) {
      return List.of();
    }
    Set<Long> busy = new HashSet<>();
    Consumer<Long> note = subject -> busy.add(Subjects.firstBeside(subject).orElse(subject));
    changing.forEach(note);
    for (OpenRecall r : holdings.recalls()) {
      if (r.holder != holder || !r.isHeard) {
        if (r.recall.cause() == Recall.Cause.ALL) {
          return List.of();
        }
        r.concerned().forEach(note);
      }
    }
    List<Long> free =
        inodes.stream()
            .filter(
                i -> !busy.contains(i) && !busy.contains(Subjects.firstIn(i)) && isFree(holder, i))
            .filter(i -> holdings.unheard(List.of(i)).isEmpty() && !claims.isOfAbsent(i))
            .toList();
    claims.add(id, number, free);
    grant(id, free, free);
    return free;
  }

  private boolean isFree(Holder holder, Long inode) {
    Long names = Subjects.firstIn(inode);
    return (holdings.of(inode).stream().allMatch(h -> h == holder)
            || !rules.contains(Rule.CLAIM_WHAT_IS_FREE))
        && (holders.values().stream().noneMatch(h -> h != holder && h.names.containsKey(names))
            || !rules.contains(Rule.CLAIM_FREE_NAMES));
  }

  /** Whether some holder has an exclusive delegation of the inode, and may defer its changes. */
  public boolean isHeldAlone(long inode) {
    return holdings.writer(inode).isPresent();
  }

  /**
   * Whether no other client has changed the inode since this holder got its exclusive delegation.
   */
  public boolean isAlone(long id, long inode) {
    return holdings.writer(inode).filter(h -> h.id == id).isPresent()
        || holdings.recalls(List.of(inode)).stream()
            .anyMatch(
                r ->
                    r.holder.id == id
                        && !r.isHeard
                        && (r.recall.cause() == Recall.Cause.ALL
                            || r.recall.alone().contains(inode)));
  }

  /**
   * Whether a read of a directory has to wait for its exclusive holder.
   *
   * @param again runs when that holder has flushed
   */
  public boolean holdsBack(long reader, long directory, Runnable again) {
    return rules.contains(Rule.LOOKUPS_ASK_THE_WRITER)
        && (claims.holdsBack(reader, List.of(directory), true, again)
            || waitsForWriters(reader, List.of(directory), true, again));
  }

  /** Whether a change that depends on these inodes has to wait for their exclusive holders. */
  public boolean holdsBack(Author author, List<Long> inodes, Runnable again) {
    return rules.contains(Rule.CHANGES_ASK_THE_WRITER)
        && (claims.holdsBack(author.holder(), inodes, false, again)
            || waitsForWriters(
                author.holder(), inodes, author.waits() != Author.Waits.FOR_NONE, again));
  }

  /**
   * Recalls the inodes from their exclusive holders, and returns whether the request has to wait.
   *
   * @param orUnknown whether to wait also for an earlier Volume's holders, whose grants are unknown
   */
  private boolean waitsForWriters(
      long asker, List<Long> inodes, boolean orUnknown, Runnable again) {
    askWriters(asker, inodes);
    Wait wait = new Wait(again);
    for (OpenRecall r : holdings.recalls(inodes)) {
      boolean mayDefer =
          r.recall.cause() == Recall.Cause.ALL
              ? orUnknown
              : !Collections.disjoint(r.recall.alone(), inodes);
      if (mayDefer && r.holder.id != asker) {
        wait.untilHeard(r);
      }
    }
    if (wait.isForNothing()) {
      return false;
    }
    wait.go();
    return true;
  }

  // ---- reads

  /**
   * Whether these cache keys may be read now. If so, the reader gets their delegations.
   *
   * @param reader 0 for a client without delegations
   * @param again runs when a blocked read may be retried
   */
  public boolean admits(long reader, List<Long> subjects, Runnable again) {
    askWriters(reader, subjects);
    if (claims.holdsBack(reader, subjects, true, again)) {
      return false;
    }
    Wait wait = untilHeard(subjects, again);
    if (!wait.isForNothing()) {
      wait.go();
      return false;
    }
    if (parks(subjects, again)) {
      return false;
    }
    grant(reader, subjects);
    return true;
  }

  /**
   * Admits the retry of a bulk read, which could starve because some of its items may always be
   * busy. Items that a writer has acquired since are returned in their earlier state and recalled
   * from the reader immediately.
   *
   * @param answer sends the reply, based on the current records
   */
  public void admitAgain(long reader, List<Long> subjects, Runnable again, Runnable answer) {
    if (claims.holdsBack(reader, subjects, true, again)) {
      return;
    }
    if (holdings.unheard(subjects).stream().anyMatch(r -> r.holder == recovery)) {
      // a blocked file's records were already stale before this read
      untilHeard(subjects, again).go();
      return;
    }
    if (parks(subjects, again)) {
      return;
    }
    Set<Long> unsure = new LinkedHashSet<>();
    for (Long subject : subjects) {
      if (otherWriter(reader, subject).isPresent()) {
        unsure.add(subject);
      }
    }
    for (OpenRecall r : holdings.recalls(subjects)) {
      if (!r.isHeard) {
        unsure.addAll(r.recall.alone());
      }
    }
    grant(reader, subjects.stream().filter(s -> !unsure.contains(s)).toList());
    Holder holder = holders.get(reader);
    if (holder != null && !unsure.isEmpty()) {
      recall(holder, Recall.Cause.CHANGED, List.copyOf(unsure), List.of());
    }
    untilHeard(subjects, answer).go();
  }

  private Optional<Holder> otherWriter(long reader, Long subject) {
    return holdings.writer(subject).filter(h -> h.id != reader);
  }

  private void askWriters(long reader, List<Long> subjects) {
    if (!rules.contains(Rule.ASK_THE_WRITER)) {
      return;
    }
    Map<Holder, List<Long>> asked = new LinkedHashMap<>();
    for (Long subject : subjects) {
      otherWriter(reader, subject)
          .ifPresent(
              writer -> {
                writer.subjects.put(subject, false);
                asked.computeIfAbsent(writer, h -> new ArrayList<>()).add(subject);
              });
    }
    asked.forEach((writer, files) -> recall(writer, Recall.Cause.WANTED, List.of(), files));
  }

  private Wait untilHeard(List<Long> subjects, Runnable action) {
    Wait wait = new Wait(action);
    for (OpenRecall r : holdings.unheard(subjects)) {
      if (rules.contains(Rule.READS_WAIT) || !r.recall.alone().isEmpty()) {
        wait.untilHeard(r);
      }
    }
    return wait;
  }

  private boolean parks(List<Long> subjects, Runnable again) {
    boolean parks = !changing.isEmpty() && subjects.stream().anyMatch(changing::contains);
    if (parks && parked.size() < MAX_PARKED) {
      parked.add(again);
    }
    return parks;
  }

  // ---- changes

  /** Registers the cache keys that the next commit changes. */
  public void changing(List<Long> subjects) {
    if (!isIdle() && rules.contains(Rule.READS_WAIT_FOR_THE_BATCH)) {
      changing.addAll(subjects);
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
   * @param alone the changed inodes that the author now holds exclusively
   * @return an executor that delays replies until they may be sent; use it immediately
   */
  public Executor changed(Author author, List<Long> subjects, List<Long> alone, boolean succeeded) {
    if (isIdle()) {
      return Runnable::run;
    }
    List<OpenRecall> awaited =
        subjects.isEmpty() ? underWay(author) : recallFromOthers(author, subjects);
    List<OpenRecall> unheard = subjects.isEmpty() ? List.of() : holdings.unheard(subjects);
    if (rules.contains(Rule.SHOW_CHANGES_WHOLE)) {
      unheard.stream()
          .filter(r -> r.recall.cause() != Recall.Cause.ALL)
          .forEach(r -> holdings.tellOf(r, subjects));
    }
    grant(author.holder(), subjects, subjects.isEmpty() ? List.of() : alone);
    boolean untilDone =
        succeeded && rules.contains(subjects.isEmpty() ? Rule.REPEATS_WAIT : Rule.CHANGES_WAIT);
    return (awaited.isEmpty() && unheard.isEmpty()) || author.waits() == Author.Waits.FOR_NONE
        ? Runnable::run
        : answer -> {
          Wait wait = new Wait(answer);
          unheard.forEach(wait::untilHeard);
          for (OpenRecall r : awaited) {
            // The author's own kernel may wait for this reply before it invalidates its cache.
            if (untilDone && r.holder.id != author.holder()) {
              wait.untilDone(r);
            } else {
              wait.untilHeard(r);
            }
          }
          wait.go();
        };
  }

  private List<OpenRecall> underWay(Author author) {
    return author.waits() == Author.Waits.FOR_ANY
        ? holdings.recalls().stream().filter(r -> r.isOutdated).toList()
        : List.of();
  }

  /**
   * Recalls the keys from other holders, and returns all their pending recalls, even earlier ones.
   */
  private List<OpenRecall> recallFromOthers(Author author, List<Long> subjects) {
    long before = numbers;
    Map<Holder, List<Long>> others = new LinkedHashMap<>();
    for (Long subject : subjects) {
      for (Holder holder : holdings.of(subject)) {
        if (holder.id != author.holder()) {
          others.computeIfAbsent(holder, h -> new ArrayList<>()).add(subject);
        }
      }
    }
    others.forEach(
        (h, some) -> takeBack(h, Recall.Cause.CHANGED, some.stream().distinct().toList()));
    List<OpenRecall> all = new ArrayList<>();
    for (OpenRecall r : holdings.recalls(subjects)) {
      r.isOutdated = true;
      if (r.recall.number() - before > 0 || rules.contains(Rule.WAIT_FOR_EARLIER_RECALLS)) {
        all.add(r);
      }
    }
    return all;
  }

  /** The sessions of the holders, including those of idle mounts. */
  public Stream<ActorRef<SessionEvent>> sessions() {
    return holders.values().stream().flatMap(holder -> holder.session.stream());
  }
}
