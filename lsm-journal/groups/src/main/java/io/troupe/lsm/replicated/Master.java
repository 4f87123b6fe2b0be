package io.troupe.lsm.replicated;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The master role of the log protocol: appends, replicates and commits entries in one epoch. */
final class Master {

  private final LogState state;
  private final long epoch;
  private final long barrier;
  private final Map<MemberId, Progress> others = new TreeMap<>();
  private final Set<MemberId> learners = new TreeSet<>();
  private boolean serving;
  private @Nullable MemberId successor;
  private boolean released;

  /** When the followers were last probed for free space. */
  private long soughtAt;

  private boolean seeking;

  /** The start of a pending hand-over to any other member. */
  private Optional<Long> leavingSince = Optional.empty();

  /** When this member last had free space. */
  private long hadRoomAt;

  /** The number of probes after which no member is expected to take over. */
  private static final int LOOKS = 3;

  /** The commit index when the log last made progress or was idle. */
  private long gotTo;

  private long gotOnAt;

  /** Whether commits stalled and some entries are still uncommitted. */
  private boolean stalled;

  /** The index of the barrier last appended by {@link #push}. */
  private long pushed;

  Master(LogState state, long epoch, long now) {
    this.state = state;
    // a member that just got the lease for its space must not return it at once
    this.soughtAt = now;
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

  /** The index up to which a member's log matches; empty if it is not a follower. */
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

  /**
   * The best successor: a nearly up-to-date voter, preferably with space, and then with the most
   * entries.
   */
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

  /** Starts a hand-over by probing all followers, since an up-to-date one may be dead. */
  void onHandOver(long now) {
    if (serving && successor == null && leavingSince.isEmpty()) {
      leavingSince = Optional.of(now);
      others.forEach((member, progress) -> tell(member, progress, now));
    }
  }

  /** Hands over to a voter that has replied since the probe, or cancels after the timeout. */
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
      progress.owesSince = now; // a member that lags far also replies, but without progress
    }
    progress.matched(appended.match());
    progress.committed = Math.max(progress.committed, appended.committed());
    progress.at = now;
    progress.heardAt = now;
    progress.room = appended.room();
    advance();
    if (further || progress.room) {
      // otherwise retry on ticks, since a full member may refuse every time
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

  /** Retransmits unacknowledged entries and the commit index. */
  void onTick(long now) {
    others.forEach(
        (member, progress) -> {
          if (now - progress.at >= state.settings.retryNanos()) {
            if (progress.match < state.outline.lastIndex()) {
              progress.again();
              if (progress.next <= state.outline.lastIndex() && takesSnapshot(progress)) {
                ship(member, progress, now);
              } else {
                // The follower's snapshot should have reached the end of the log, but it may have
                // received an older one or none. Probe it, since nothing else would before the next
                // proposal.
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
   * Whether a majority has space for new data. Silent members count unless some member is known to
   * be full, so that a slow disk is not mistaken for a full one.
   *
   * @param own whether this member has space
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
   * Appends a barrier if a majority became full while entries that need space were in flight. Full
   * followers accept those only together with an entry that needs none, and can afford them since
   * no more are proposed. Without the barrier, deletes would wait behind them.
   */
  private void push(long now) {
    long last = state.outline.lastIndex();
    if (serving && state.committed() < last && pushed != last && !hasRoom(state.hasRoom())) {
      pushed = last + 1;
      append(new LogEntry.Barrier(), now);
    }
  }

  /** Asks all lagging voters, even nearly full ones, to catch up if commits have stalled. */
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

  /** Releases the lease if the local disk hangs and a majority has entries that it lacks. */
  private void yieldIfStuck() {
    if (!released && state.isStuck() && onMajority(0) > state.durable()) {
      released = true;
      state.effect(new LogEffect.ReleaseLease(successor()));
    }
  }

  /**
   * Hands over to an up-to-date member with space if this one is full and a majority is not. Also
   * probes whether full members have space again.
   */
  private void seekRoom(long now) {
    hadRoomAt = state.hasRoom() ? now : hadRoomAt;
    boolean late = now - soughtAt >= state.settings.patienceNanos();
    if (seeking && successor != null) {
      if (late) {
        // cancel: the successor is unresponsive, and the transfer blocks proposals
        onTransfer(state.self);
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

  /** Whether a member with space is likely to take over soon. */
  boolean handsOverForRoom() {
    return serving
        && state.now() - hadRoomAt < LOOKS * state.settings.patienceNanos()
        && hasRoom(false);
  }

  private static boolean has(Progress progress, long since) {
    return progress.room && progress.heardAt > since;
  }

  /** Replies to a pre-vote request with a heartbeat. */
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
      return Optional.of("another membership change is in progress");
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

  /** Sets the followers to the other voters and the learners. */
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
   * Whether the follower needs no snapshot, has space for one, or is needed for progress. A full
   * follower would otherwise pin a snapshot here until this disk fills up too.
   */
  private boolean takesSnapshot(Progress progress) {
    return progress.next > state.outline.base().index() || progress.room || stalled;
  }

  /** Sends an empty append with the last position and the commit index. */
  private void tell(MemberId to, Progress progress, long now) {
    progress.at = now;
    shipTo(to, state.outline.last(), state.outline.lastIndex());
  }

  private void shipTo(MemberId to, Position after, long upTo) {
    state.effect(new LogEffect.Ship(to, epoch, after, upTo, state.committed(), false));
  }

  /**
   * Commits the entries that are durable on a majority, once that includes the barrier. An entry of
   * an older epoch can be overwritten even if a majority has it.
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

  /** The highest index on a majority of the voters, given this member's own index. */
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
