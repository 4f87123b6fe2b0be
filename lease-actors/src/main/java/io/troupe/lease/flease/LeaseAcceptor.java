package io.troupe.lease.flease;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.Lease;
import io.troupe.actors.lease.LeaseMessage;
import io.troupe.actors.lease.PaxosBallot;
import io.troupe.lease.flease.LeaseSafetyRules.Rule;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The promises and votes of one participant in one cell. They are kept only in memory. To make up
 * for state lost by a restart or eviction, the acceptor ignores rounds that began before {@code
 * muteUntil}.
 */
final class LeaseAcceptor {
  private final LeasedResourceId cell;
  private final LeaseTimingParameters timing;
  private final LeaseSafetyRules rules;
  private final LeaseExpiryChecker expiry;
  private final long muteUntil;
  private long view;
  private PaxosBallot promised = PaxosBallot.NONE;
  private PaxosBallot votedIn = PaxosBallot.NONE;
  private @Nullable Lease vote;

  /** A lease that this participant knows a majority has voted for. */
  private @Nullable Lease chosen;

  private MasterEpoch epoch;
  private long touched;

  /**
   * Creates an acceptor without promises or votes.
   *
   * @param view all older views are closed
   * @param muteUntil rounds that began earlier get no reply
   * @param epoch the highest known lease epoch
   */
  LeaseAcceptor(
      LeasedResourceId cell,
      LeaseExpiryChecker expiry,
      long view,
      MasterEpoch epoch,
      long muteUntil,
      long now) {
    this.cell = cell;
    this.timing = expiry.timing();
    this.rules = expiry.rules();
    this.expiry = expiry;
    this.view = view;
    this.epoch = epoch;
    this.muteUntil = muteUntil;
    this.touched = now;
  }

  Optional<LeaseMessage> prepare(
      NodeId from, LeaseMessage.Prepare m, boolean isSoleMember, long now) {
    if (isStaleView(m.view())) {
      return wrongView(m.ballot());
    }
    if (isMuteFor(m.began(), isSoleMember)) {
      return Optional.empty();
    }
    if (m.ballot().isBelow(promised)) {
      return Optional.of(new LeaseMessage.Outbid(cell, m.ballot(), promised));
    }
    Lease known = chosen;
    if (known != null && !known.holder().equals(from) && !expiry.isExpired(known, now)) {
      // A promise would needlessly prevent the holder from renewing in one round trip.
      return Optional.of(new LeaseMessage.Held(cell, m.ballot(), known));
    }
    promised = m.ballot();
    touched = now;
    Optional<LeaseMessage.Vote> voted =
        vote == null ? Optional.empty() : Optional.of(new LeaseMessage.Vote(votedIn, vote));
    return Optional.of(new LeaseMessage.Promise(cell, m.ballot(), voted, epoch));
  }

  Optional<LeaseMessage> accept(LeaseMessage.Accept m, boolean isSoleMember, long now) {
    if (isStaleView(m.view())) {
      return wrongView(m.ballot());
    }
    if (isMuteFor(m.began(), isSoleMember) || !isVotable(m.lease(), now)) {
      return Optional.empty();
    }
    if (rules.isEnabled(Rule.PROMISE) && m.ballot().isBelow(promised)) {
      return Optional.of(new LeaseMessage.Outbid(cell, m.ballot(), promised));
    }
    return vote(m.ballot(), m.lease(), now);
  }

  Optional<LeaseMessage> renew(LeaseMessage.Renew m, long now) {
    if (isStaleView(m.view())) {
      return wrongView(m.ballot());
    }
    if (!isVotable(m.lease(), now)) {
      return Optional.empty();
    }
    if (rules.isEnabled(Rule.PROMISE) && m.ballot().isBelow(promised)) {
      return Optional.of(new LeaseMessage.Outbid(cell, m.ballot(), promised));
    }
    if (!m.ballot().equals(votedIn)) {
      return Optional.of(new LeaseMessage.Forgotten(cell, m.ballot()));
    }
    Optional<LeaseMessage> answer = vote(m.ballot(), m.lease(), now);
    if (answer.isPresent()) {
      // Only a holder renews.
      chosen = vote;
    }
    return answer;
  }

  private Optional<LeaseMessage> vote(PaxosBallot ballot, Lease lease, long now) {
    Lease before = vote;
    if (isReleased(lease)) {
      // A late message: the holder has already released this lease.
      return Optional.empty();
    }
    boolean repeated = ballot.equals(votedIn) && before != null && before.until() > lease.until();
    if (!repeated) {
      vote = lease;
    }
    votedIn = ballot;
    promised = ballot;
    touched = now;
    raiseEpoch(lease.epoch());
    if (chosen != null && chosen.epoch().compareTo(lease.epoch()) < 0) {
      chosen = null;
    }
    return Optional.of(new LeaseMessage.Accepted(cell, ballot, lease.until()));
  }

  /** Whether the lease is still valid and has an expiry that a correct proposer could have set. */
  private boolean isVotable(Lease lease, long now) {
    return expiry.isValid(lease, now) && expiry.isPlausible(lease, now);
  }

  /**
   * Whether a round falls in the mute period. A cell's only participant is never mute, because its
   * leases ended with its previous process.
   */
  private boolean isMuteFor(long roundStart, boolean isSoleMember) {
    return !isSoleMember && roundStart < muteUntil;
  }

  /** Whether this participant has voted for the lease, and knows that it has been released. */
  boolean isReleased(Lease lease) {
    return vote != null && vote.isSameAs(lease) && vote.isReleased();
  }

  void learn(Lease lease, long now) {
    raiseEpoch(lease.epoch());
    if (!expiry.isPlausible(lease, now)) {
      return;
    }
    boolean older =
        chosen != null
            && (chosen.epoch().compareTo(lease.epoch()) > 0
                || (chosen.isSameAs(lease) && chosen.until() >= lease.until()));
    if (!isReleased(lease) && !older) {
      chosen = lease;
    }
  }

  /**
   * Handles a release by the holder, after which no node acts under that lease, whatever the votes.
   */
  void onReleased(NodeId holder, MasterEpoch ended) {
    if (vote != null && vote.epoch().equals(ended) && vote.holder().equals(holder)) {
      vote = vote.released();
    }
    if (chosen != null && chosen.epoch().equals(ended) && chosen.holder().equals(holder)) {
      chosen = null;
    }
    raiseEpoch(ended);
  }

  /** The unreleased lease that this participant voted for, if that incarnation is its holder. */
  Optional<Lease> voteFor(long incarnation) {
    return Optional.ofNullable(vote)
        .filter(lease -> !lease.isReleased() && votedIn.incarnation() == incarnation)
        .filter(
            lease ->
                lease.holder().equals(votedIn.node())
                    || !rules.isEnabled(Rule.EXIT_ENDS_ONLY_OWN_LEASES));
  }

  private void raiseEpoch(MasterEpoch seen) {
    if (seen.compareTo(epoch) > 0) {
      epoch = seen;
    }
  }

  private boolean isStaleView(long proposerView) {
    if (proposerView > view) {
      view = proposerView;
    }
    return proposerView < view && rules.isEnabled(Rule.VIEW);
  }

  private Optional<LeaseMessage> wrongView(PaxosBallot ballot) {
    return Optional.of(new LeaseMessage.WrongView(cell, ballot, view));
  }

  /**
   * Stops voting in all views up to and including the given one.
   *
   * @return the true time by which all leases have expired that this participant voted for,
   *     including forgotten votes
   */
  long close(long closed, long now) {
    view = Math.max(view, closed + 1);
    long free = vote == null ? Lease.RELEASED : vote.until();
    return Math.max(free, muteUntil < now ? Lease.RELEASED : muteUntil - timing.drift());
  }

  long view() {
    return view;
  }

  MasterEpoch epoch() {
    return epoch;
  }

  /** Another node's chosen lease, unless it has certainly expired. */
  Optional<Lease> heldByOther(NodeId self, long now) {
    Lease known = chosen;
    return known != null && !known.holder().equals(self) && !expiry.isExpired(known, now)
        ? Optional.of(known)
        : Optional.empty();
  }

  /** The time of the last promise or vote. */
  long touched() {
    return touched;
  }
}
