package io.troupe.lsm.replicated;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The member that writes the log in its epoch. */
final class Master {

  private final LogState state;
  private final long epoch;
  private final long barrier;
  private final Map<MemberId, Progress> others = new TreeMap<>();
  private final Set<MemberId> learners = new TreeSet<>();
  private boolean serving;
  private @Nullable MemberId successor;
  private boolean released;

  /** When it last looked for a member that has room, since it has none itself. */
  private long soughtAt;

  private boolean seeking;

  /** When it was told to look for any other member, if it still does. */
  private Optional<Long> leavingSince = Optional.empty();

  /** When this member had room last. */
  private long hadRoomAt;

  /** How often it looks until nobody is expected to take over. */
  private static final int LOOKS = 3;

  /** How far the log was committed when it last got on, or had nothing to do. */
  private long gotTo;

  private long gotOnAt;

  /** It did not get on, and still has not committed everything. */
  private boolean stalled;

  /** An entry that was added for those in front of it. */
  private long pushed;

  Master(LogState state, long epoch, long now) {
    this.state = state;
    this.soughtAt = now; // one that has just got the lease for its room does not give it back
    this.gotOnAt = now;
    this.hadRoomAt = now;
    this.epoch = epoch;
    this.barrier = state.outline.lastIndex() + 1;
    state.append(new LogEntry(epoch, barrier, new LogEntry.Barrier()));
    follow(now);
    shipAll(now);
  }

  long epoch() {
    return epoch;
  }

  boolean isServing() {
    return serving;
  }

  /** How far a member has come; empty when it is none. */
  Optional<Long> match(MemberId member) {
    return Optional.ofNullable(others.get(member)).map(progress -> progress.match);
  }

  void onPropose(LogEntry.Content content, long now) {
    Optional<String> refusal = refusal(content);
    if (refusal.isPresent()) {
      state.effect(new LogEffect.Rejected(content, refusal.get()));
      return;
    }
    append(content, now);
  }

  private void append(LogEntry.Content content, long now) {
    long last = state.outline.lastIndex();
    for (Progress progress : others.values()) {
      progress.owesSince = progress.match == last ? now : progress.owesSince;
    }
    state.append(new LogEntry(epoch, last + 1, content));
    if (content instanceof LogEntry.Members) {
      follow(now);
    }
    shipAll(now);
  }

  void onLearner(MemberId member, boolean wanted, long now) {
    if (wanted) {
      learners.add(member);
    } else {
      learners.remove(member);
    }
    follow(now);
    shipAll(now);
  }

  /** Who could go on best without this member: it has the most, and has room if it can be. */
  Optional<MemberId> successor() {
    return successor(progress -> true);
  }

  private Optional<MemberId> successor(Predicate<Progress> counts) {
    long near = state.outline.lastIndex() - state.settings.window();
    return others.entrySet().stream()
        .filter(other -> state.outline.membership().voters().contains(other.getKey()))
        .filter(other -> other.getValue().match >= near)
        .filter(other -> counts.test(other.getValue()))
        .max(
            Comparator.comparing((Map.Entry<MemberId, Progress> other) -> other.getValue().room)
                .thenComparing(other -> other.getValue().match))
        .map(Map.Entry::getKey);
  }

  void onTransfer(MemberId to) {
    Progress progress = others.get(to);
    if (progress != null && !progress.room && state.hasRoom()) {
      return; // it would only give the lease back
    }
    seeking = false;
    successor = to.equals(state.self) ? null : to;
    released = false;
    handOver();
  }

  /** Asks all: one that died may have had everything, too. */
  void onHandOver(long now) {
    if (serving && successor == null && leavingSince.isEmpty()) {
      leavingSince = Optional.of(now);
      others.forEach((member, progress) -> tell(member, progress, now));
    }
  }

  /** Hands over to a voter that has answered since, or gives up. */
  private void leave(long now) {
    if (leavingSince.isEmpty()) {
      return;
    }
    long since = leavingSince.get();
    if (now - since >= state.settings.patienceNanos()) {
      leavingSince = Optional.empty();
      if (successor != null) {
        onTransfer(state.self);
      }
    } else if (successor == null) {
      successor(other -> has(other, since)).ifPresent(this::onTransfer);
    }
  }

  void onAppended(MemberId from, LogMessage.Appended appended, long now) {
    Progress progress = others.get(from);
    if (progress == null) {
      return;
    }
    boolean further = appended.match() > progress.match;
    if (further || appended.match() == state.outline.lastIndex()) {
      progress.owesSince = now; // one that lacks much answers, too, and gets no further
    }
    progress.matched(appended.match());
    progress.committed = Math.max(progress.committed, appended.committed());
    progress.at = now;
    progress.heardAt = now;
    progress.room = appended.room();
    advance();
    if (further || progress.room) { // else it is sent at times: the member may refuse it each time
      ship(from, progress, now);
    }
  }

  void onMismatch(MemberId from, long tryAfter, long now) {
    Progress progress = others.get(from);
    if (progress != null && tryAfter + 1 < progress.next) {
      progress.hasAtMost(tryAfter, now);
      progress.startAfter(tryAfter);
      if (progress.room) {
        ship(from, progress, now);
      }
    }
  }

  void onPersisted() {
    advance();
  }

  /** Sends again what nobody answered, and how far the log is committed. */
  void onTick(long now) {
    others.forEach(
        (member, progress) -> {
          if (now - progress.at >= state.settings.retryNanos()) {
            if (progress.match < state.outline.lastIndex()) {
              progress.again();
              if (progress.next <= state.outline.lastIndex() && takesSnapshot(progress)) {
                ship(member, progress, now);
              } else {
                // The snapshot that it was to get ended here, but it may have got none, or an
                // older one: it is asked, as nobody else would until something is proposed.
                tell(member, progress, now);
              }
            } else if (progress.committed < state.committed()) {
              tell(member, progress, now);
            }
          }
        });
    handOver();
    yieldIfStuck();
    seekRoom(now);
    leave(now);
    push(now);
    askForRest(now);
  }

  /**
   * Whether what needs room can be committed: a majority has to have some. Who says nothing counts
   * as long as nobody is known to have none: else it would be a slow disk that is taken for a full
   * one.
   *
   * @param own whether this member has
   */
  boolean hasRoom(boolean own) {
    Membership membership = state.outline.membership();
    boolean all = own;
    for (MemberId voter : membership.voters()) {
      Progress progress = others.get(voter);
      all &= progress == null || progress.room;
    }
    return all || membership.majority(voter -> takes(voter, own));
  }

  private boolean takes(MemberId voter, boolean own) {
    Progress progress = others.get(voter);
    if (progress == null) {
      return own && voter.equals(state.self);
    }
    boolean silent =
        progress.match < state.outline.lastIndex()
            && state.now() - progress.owesSince >= state.settings.patienceNanos();
    return progress.room && !silent;
  }

  /**
   * The disks of a majority have become full behind something that needs room, and do not take it
   * alone. Since no more of that is proposed now, they can afford it: they take it with an entry
   * that needs none. Else what frees room would wait behind it.
   */
  private void push(long now) {
    long last = state.outline.lastIndex();
    if (serving && state.committed() < last && pushed != last && !hasRoom(state.hasRoom())) {
      pushed = last + 1;
      append(new LogEntry.Barrier(), now);
    }
  }

  /**
   * Nothing is committed for some time: each voter that lacks something is needed, also one whose
   * disk is nearly full.
   */
  private void askForRest(long now) {
    long last = state.outline.lastIndex();
    if (state.committed() == last) {
      stalled = false;
    } else if (state.committed() == gotTo) {
      stalled |= now - gotOnAt >= state.settings.patienceNanos();
    }
    if (state.committed() == last || state.committed() > gotTo) {
      gotTo = state.committed();
      gotOnAt = now;
    }
    if (stalled) {
      for (MemberId voter : state.outline.membership().voters()) {
        if (match(voter).orElse(last) < last) {
          state.send(voter, new LogMessage.Needed(epoch));
        }
      }
    }
  }

  /** The disk does not answer, and the others have what it lacks: they go on without it. */
  private void yieldIfStuck() {
    if (!released && state.isStuck() && onMajority(0) > state.durable()) {
      released = true;
      state.effect(new LogEffect.ReleaseLease(successor()));
    }
  }

  /**
   * What needs room is refused here: a member that has some, and everything, is to be master, if a
   * majority can follow it. Members that had none are asked whether they have some now.
   */
  private void seekRoom(long now) {
    hadRoomAt = state.hasRoom() ? now : hadRoomAt;
    boolean late = now - soughtAt >= state.settings.patienceNanos();
    if (seeking && successor != null) {
      if (late) {
        onTransfer(state.self); // it has gone, and nothing could be changed meanwhile
      }
    } else if (serving && successor == null && !(state.hasRoom() && hasRoom(true))) {
      if (late) {
        soughtAt = now;
        others.forEach((member, progress) -> tell(member, progress, now));
      } else if (!state.hasRoom() && hasRoom(false)) {
        successor(other -> has(other, soughtAt))
            .ifPresent(
                to -> {
                  onTransfer(to);
                  seeking = true;
                });
      }
    }
  }

  /** Whether one that has room is likely to take over soon. */
  boolean handsOverForRoom() {
    return serving
        && state.now() - hadRoomAt < LOOKS * state.settings.patienceNanos()
        && hasRoom(false);
  }

  private static boolean has(Progress progress, long since) {
    return progress.room && progress.heardAt > since;
  }

  /** Tells somebody who asked that this member leads. */
  void answer(MemberId asker) {
    shipTo(asker, state.outline.last(), state.outline.lastIndex());
  }

  private Optional<String> refusal(LogEntry.Content content) {
    if (!serving) {
      return Optional.of("not serving yet");
    }
    if (successor != null) {
      return Optional.of("the lease is being handed over");
    }
    if (!(content instanceof LogEntry.Members(Membership membership))) {
      return Optional.empty();
    }
    if (state.outline.membershipIndex() > state.committed()) {
      return Optional.of("another change of the membership is under way");
    }
    if (!membership.isNextTo(state.outline.membership())) {
      return Optional.of("a membership changes by one voter at a time");
    }
    for (MemberId voter : membership.voters()) {
      boolean known = state.outline.membership().voters().contains(voter);
      if (!known && match(voter).orElse(0L) + state.settings.window() < state.outline.lastIndex()) {
        return Optional.of(voter + " lags behind: it has to be a learner first");
      }
    }
    return Optional.empty();
  }

  /** Whoever has to get the log does. */
  private void follow(long now) {
    Set<MemberId> wanted = new TreeSet<>(state.outline.membership().voters());
    wanted.addAll(learners);
    wanted.remove(state.self);
    others.keySet().retainAll(wanted);
    long after = Math.max(state.outline.base().index(), state.outline.lastIndex() - 1);
    for (MemberId member : wanted) {
      others.computeIfAbsent(member, m -> new Progress(after, now));
    }
  }

  private void shipAll(long now) {
    others.forEach((member, progress) -> ship(member, progress, now));
  }

  private void ship(MemberId to, Progress progress, long now) {
    long base = state.outline.base().index();
    if (!takesSnapshot(progress)) {
      return;
    }
    if (progress.next <= base) {
      progress.at = now;
      progress.startAfter(base);
      state.effect(new LogEffect.ShipSnapshot(to, epoch));
      return;
    }
    long upTo = Math.min(state.outline.lastIndex(), progress.limit(state.settings.window()));
    if (progress.next <= upTo) {
      long after = progress.next - 1;
      progress.at = now;
      progress.next = upTo + 1;
      shipTo(to, new Position(state.outline.epochAt(after), after), upTo);
    }
  }

  /**
   * Whether it needs none, or has room for one. Else a snapshot would be kept here for as long as
   * its disk is full, until this one is full, too.
   */
  private boolean takesSnapshot(Progress progress) {
    return progress.next > state.outline.base().index() || progress.room || stalled;
  }

  /** Sends no entry, but where the log ends and how far it is committed. */
  private void tell(MemberId to, Progress progress, long now) {
    progress.at = now;
    shipTo(to, state.outline.last(), state.outline.lastIndex());
  }

  private void shipTo(MemberId to, Position after, long upTo) {
    state.effect(new LogEffect.Ship(to, epoch, after, upTo, state.committed(), false));
  }

  /**
   * Commits what a majority of the voters has on disk, from the barrier on: that an older entry is
   * on a majority does not mean yet that no other can take its place.
   */
  private void advance() {
    Membership membership = state.outline.membership();
    long onMajority = onMajority(state.durable());
    if (onMajority >= barrier) {
      state.commit(onMajority);
    }
    if (!serving && state.committed() >= barrier) {
      serving = true;
      state.effect(new LogEffect.Serve(epoch));
    }
    boolean removed = !membership.voters().contains(state.self);
    if (removed && !released && state.outline.membershipIndex() <= state.committed()) {
      released = true;
      state.effect(new LogEffect.ReleaseLease(Optional.empty()));
    }
    handOver();
  }

  /** Up to where a majority of the voters has the log, if this member has it up to an index. */
  private long onMajority(long own) {
    long[] matches =
        state.outline.membership().voters().stream()
            .mapToLong(voter -> voter.equals(state.self) ? own : match(voter).orElse(0L))
            .sorted()
            .toArray();
    return matches[(matches.length - 1) / 2];
  }

  private void handOver() {
    MemberId to = successor;
    long last = state.outline.lastIndex();
    if (to != null && !released && state.committed() == last && match(to).orElse(0L) == last) {
      released = true;
      state.effect(new LogEffect.ReleaseLease(Optional.of(to)));
    }
  }
}
