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
 * The delegations of one partition. Nothing says to a holder that it has one: it has what it has
 * read or changed, until it is recalled. A holder that does not answer a recall in time is given
 * up, when its term is over by its own clock, too. Only its {@link Claims} outlast that.
 *
 * <p>The clock stops while the MRC does, so that no holder is given up for that. One thread, no
 * I/O.
 */
public final class Grants {
  /** The interval of {@link #tick}. */
  public static final Duration TICK = Duration.ofMillis(250);

  /** Of a term, and for a recall. As long as a master's lease: after its death nothing is left. */
  private static final int TERM_MILLIS = 3_000;

  /** Who is not heard of for so long is given up, though nobody waits for it. */
  private static final int SILENT_MILLIS = 10_000;

  /** Who says that it hands over is waited for beyond its term, while it says so that often. */
  private static final int HANDING_MILLIS = 2_000;

  private static final int REPEAT_MILLIS = 400;

  /** Of all holders, about 30 MB; each has its share, and at least {@link #LEAST}. */
  private static final int MOST = 1 << 18;

  private static final int LEAST = 16;
  private static final int MAX_RECALLED = 1_024;
  private static final int MAX_REPEATED = 64;

  /** More are forgotten, and asked again. */
  private static final int MAX_PARKED = 10_000;

  /** What it has to tell. */
  public interface Port {
    void recall(ActorRef<SessionEvent> session, Recall recall);

    /** The records need not name it any more. */
    void gone(long holder);

    /** The holder has answered a recall or was evicted, and no request has gone on since. */
    void released(long holder);
  }

  private final Port port;
  private final Claims claims;
  private final LongSupplier millis;
  private final Set<Rule> rules;
  private final Map<Long, Holder> holders = new LinkedHashMap<>();
  private final Holdings holdings = new Holdings();

  /** Owes the recalls that stand for {@linkplain #block blocked} files. No client has its id. */
  private final Holder recovery = new Holder(Long.MIN_VALUE, 0, 0);

  /** By the batch under way: the records may show it before it is recalled. */
  private final Set<Long> changing = new HashSet<>();

  private final List<Runnable> parked = new ArrayList<>();
  private long numbers;

  /**
   * Nobody holds anything.
   *
   * @param millis must never run faster than real time, or terms would end early
   * @param random numbers of terms and recalls follow it, and are no other Volume's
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

  /** Whether nobody has a term or a claim, and no file is blocked. */
  public boolean isIdle() {
    return holders.isEmpty() && recovery.recalls.isEmpty() && !claims.hasAbsent();
  }

  // ---- terms

  /** An earlier Volume may have given anything to those whom the records name. */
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

  /** Whether it does not know yet that this Volume has begun. */
  public boolean isBehind(long id) {
    Holder holder = holders.get(id);
    return holder != null && holder.session.isEmpty();
  }

  /** The session of a holder that has renewed its term with this Volume. */
  public Optional<ActorRef<SessionEvent>> session(long id) {
    return Optional.ofNullable(holders.get(id)).flatMap(holder -> holder.session);
  }

  public boolean hasTerm(long id) {
    return holders.containsKey(id);
  }

  /** Whether the records name it; it is not to be told of a term before. */
  public boolean isNoted(long id) {
    Holder holder = holders.get(id);
    return holder != null && holder.isNoted;
  }

  /** They do now. False where it was given up meanwhile. */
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
      // Sent only with the term, whose new number makes the holder drop its claims first.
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

  /** Ends the terms and claims that have timed out. */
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
   * Makes requests about a file wait, as for a writer that has not answered a recall.
   *
   * @return ends that; may be run more than once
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

  // ---- what is held alone

  /**
   * Gives a holder alone those inodes of which nobody else holds anything, or is about to.
   *
   * @return which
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

  /** Whether nobody else has changed an inode since a holder has got it alone. */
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
   * Whether a look into a directory has to wait for who holds it alone.
   *
   * @param again is run when that has handed over
   */
  public boolean holdsBack(long reader, long directory, Runnable again) {
    return rules.contains(Rule.LOOKUPS_ASK_THE_WRITER)
        && (claims.holdsBack(reader, List.of(directory), true, again)
            || waitsForWriters(reader, List.of(directory), true, again));
  }

  /** The same of a change that rests on these inodes. */
  public boolean holdsBack(Author author, List<Long> inodes, Runnable again) {
    return rules.contains(Rule.CHANGES_ASK_THE_WRITER)
        && (claims.holdsBack(author.holder(), inodes, false, again)
            || waitsForWriters(
                author.holder(), inodes, author.waits() != Author.Waits.FOR_NONE, again));
  }

  /**
   * @param orUnknown also for those to whom an earlier Volume may have given anything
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
   * Whether these subjects may be shown now; the reader holds them then.
   *
   * @param reader 0 for nobody who holds anything
   * @param again is run when it may be so, if it is not now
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
   * For a read of many that was not admitted: some of them may be busy at any time. What has become
   * a writer's since is shown as it was before, and recalled from the reader at once.
   *
   * @param answer with the records as they are now
   */
  public void admitAgain(long reader, List<Long> subjects, Runnable again, Runnable answer) {
    if (claims.holdsBack(reader, subjects, true, again)) {
      return;
    }
    if (holdings.unheard(subjects).stream().anyMatch(r -> r.holder == recovery)) {
      untilHeard(subjects, again).go(); // the records of a blocked file were outdated before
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

  /** The batch that is about to be committed changes these. */
  public void changing(List<Long> subjects) {
    if (!isIdle() && rules.contains(Rule.READS_WAIT_FOR_THE_BATCH)) {
      changing.addAll(subjects);
    }
  }

  /** Whatever became of it. Returns the reads that have waited, to be run before the next one. */
  public List<Runnable> batchEnded() {
    changing.clear();
    List<Runnable> waited = List.copyOf(parked);
    parked.clear();
    return waited;
  }

  /**
   * One operation of the batch is committed.
   *
   * @param alone inodes among the subjects that its author holds alone from now on
   * @return runs its answers when they may be given; to be used at once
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
            // The author's own kernel may wait for this answer before it drops anything.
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

  /** Returns all recalls of them, earlier ones included. */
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
