package io.troupe.lsm.replicated;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A candidate for master of an epoch. It collects promises from a majority, and then fetches the
 * most up-to-date log among them.
 *
 * <p>The group has no master meanwhile. A candidate that lags far therefore passes the lease to a
 * member that does not. A member that does not answer fetches is ignored, since any majority will
 * do.
 */
final class Recovery {

  private static final int MAX_UNANSWERED = 2;

  private final LogState state;
  private final long epoch;
  private final long ownTicket;
  private final boolean leased;
  private final long beganAt;
  private boolean copies;
  private final Map<MemberId, LogMessage.Promised> promises = new TreeMap<>();

  /** Members that did not send entries in time, because they are down or must send a snapshot. */
  private final Set<MemberId> slow = new HashSet<>();

  private int unanswered;
  private boolean released;
  private boolean ownOnDisk;
  private @Nullable MemberId source;
  private @Nullable MemberId equalTo;
  private long equalUpTo; // this log matches that member's up to here
  private Membership asked;
  private long askedAfter;
  private long askedAt;

  /**
   * Promises the epoch locally and sends the prepare requests.
   *
   * @param leased whether the candidate holds a lease that it could pass on
   * @param copies whether it keeps the lease for a while, however far it lags
   */
  Recovery(LogState state, long epoch, boolean leased, boolean copies, long now) {
    this.state = state;
    this.leased = leased;
    this.copies = copies;
    this.beganAt = now;
    this.epoch = epoch;
    this.ownTicket = state.promise(epoch);
    this.askedAt = now;
    this.asked = state.outline.membership();
    prepare();
  }

  long epoch() {
    return epoch;
  }

  void onPersisted(long ticket) {
    ownOnDisk |= ticket >= ownTicket;
  }

  void onPromised(MemberId from, LogMessage.Promised promised) {
    promises.put(from, promised);
  }

  void onFetched(MemberId from, LogMessage.Fetched fetched) {
    if (from.equals(source) && state.outline.has(fetched.after())) {
      state.takeOver(fetched.entries());
      answered(from);
      equalTo = from;
      equalUpTo = fetched.after().index() + fetched.entries().size();
    }
  }

  void onMismatch(MemberId from, long tryAfter, long now) {
    if (from.equals(source) && tryAfter < askedAfter) {
      answered(from);
      fetch(from, Math.max(tryAfter, state.outline.base().index()), now);
    }
  }

  private void answered(MemberId from) {
    source = null;
    unanswered = 0;
    slow.remove(from);
  }

  /** Restarts fetching after a snapshot from any member was installed. */
  void onInstalled() {
    source = null;
    equalTo = null;
  }

  void onTick(long now) {
    copies &= now - beganAt < state.settings.patienceNanos();
    if (now - askedAt >= state.settings.retryNanos()) {
      askedAt = now;
      MemberId silent = source;
      if (silent != null && ++unanswered >= MAX_UNANSWERED) {
        unanswered = 0;
        slow.add(silent);
        promises.remove(silent); // counts again if it repeats its promise
      }
      source = null;
      equalTo = null;
      prepare();
    }
    if (state.isStuck() && !promises.isEmpty()) {
      release(longest(LogMessage.Promised::votes)); // only the local disk hangs
    }
  }

  /**
   * Takes the next step. Returns true once this log is as up to date as a majority's, so the member
   * may become master.
   */
  boolean isComplete(long now) {
    Membership membership = state.outline.membership();
    // The candidate's own promise must be durable even if the majority does not need it. Otherwise
    // it could reuse the epoch after a crash.
    if (!ownOnDisk || !membership.majority(member -> hasPromised(member))) {
      prepareNew(membership);
      return false;
    }
    Optional<MemberId> longest = longest(p -> true).filter(m -> isLonger(last(m)));
    if (longest.isEmpty()) {
      return true;
    }
    if (source == null && !isHandedOver()) {
      MemberId from = longest.get();
      long after =
          from.equals(equalTo)
              ? equalUpTo
              : Math.min(state.outline.lastIndex(), last(from).index());
      fetch(from, Math.max(after, state.outline.base().index()), now);
    }
    return false;
  }

  /**
   * Passes the lease to an up-to-date voter if catching up would take long. Returns whether it did.
   */
  private boolean isHandedOver() {
    if (copies) {
      return false;
    }
    Optional<MemberId> complete =
        longest(LogMessage.Promised::votes)
            .filter(m -> isLonger(last(m)))
            .filter(
                m ->
                    !slow.isEmpty()
                        || last(m).index() - state.outline.lastIndex() > state.settings.window());
    return complete.isPresent() && release(complete);
  }

  /** Releases the lease at most once. Returns whether this call did. */
  private boolean release(Optional<MemberId> to) {
    boolean now = leased && !released;
    if (now) {
      released = true;
      state.effect(new LogEffect.ReleaseLease(to));
    }
    return now;
  }

  private Optional<MemberId> longest(Predicate<LogMessage.Promised> counts) {
    return promises.entrySet().stream()
        .filter(promise -> counts.test(promise.getValue()))
        .max(Comparator.comparing(promise -> promise.getValue().last()))
        .map(Map.Entry::getKey);
  }

  private Position last(MemberId member) {
    return Objects.requireNonNull(promises.get(member)).last();
  }

  private boolean isLonger(Position last) {
    return last.compareTo(state.outline.last()) > 0;
  }

  private boolean hasPromised(MemberId member) {
    return member.equals(state.self) ? ownOnDisk : promises.containsKey(member);
  }

  private void fetch(MemberId from, long after, long now) {
    source = from;
    askedAfter = after;
    askedAt = now;
    state.send(
        from, new LogMessage.Fetch(epoch, new Position(state.outline.epochAt(after), after)));
  }

  private void prepare() {
    asked = state.outline.membership();
    for (MemberId member : asked.voters()) {
      if (!member.equals(state.self) && !promises.containsKey(member)) {
        state.send(member, new LogMessage.Prepare(epoch));
      }
    }
  }

  /** Repeats the prepare phase if the fetched entries changed the membership. */
  private void prepareNew(Membership membership) {
    if (!membership.equals(asked)) {
      prepare();
    }
  }
}
