package io.troupe.lease.flease;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.lease.Lease;
import io.troupe.actors.lease.LeaseMessage;
import io.troupe.actors.lease.PaxosBallot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One Paxos round of a proposer: its phase and the replies so far. */
final class LeasePaxosRound {
  enum Phase {
    PREPARE,
    ACCEPT,
    RENEW
  }

  final PaxosBallot ballot;
  final long began;
  private final int quorum;
  private final int members;
  private Phase phase;
  private long deadline;
  private long yes;
  private long no;
  private final List<LeaseMessage.Vote> votes = new ArrayList<>(3);
  private @Nullable Lease proposal;
  private @Nullable LeaseMessage request;
  private MasterEpoch epoch = MasterEpoch.NONE;

  private LeasePaxosRound(PaxosBallot ballot, long began, int members, int quorum, Phase phase) {
    this.ballot = ballot;
    this.began = began;
    this.members = members;
    this.quorum = quorum;
    this.phase = phase;
  }

  static LeasePaxosRound full(PaxosBallot ballot, long began, int members, int quorum) {
    return new LeasePaxosRound(ballot, began, members, quorum, Phase.PREPARE);
  }

  static LeasePaxosRound renewal(
      PaxosBallot ballot, long began, int members, int quorum, Lease lease) {
    LeasePaxosRound r = new LeasePaxosRound(ballot, began, members, quorum, Phase.RENEW);
    r.proposal = lease;
    return r;
  }

  Phase phase() {
    return phase;
  }

  long deadline() {
    return deadline;
  }

  /** Records the request of this phase, and until when it awaits replies. */
  void sent(LeaseMessage message, long newDeadline) {
    request = message;
    deadline = newDeadline;
  }

  /**
   * Returns the request of this phase, unless a participant has rejected it or may do so silently:
   * after its mute period, it answers only the Prepare of a new round.
   */
  Optional<LeaseMessage> repeatableRequest() {
    return no == 0 && phase != Phase.PREPARE ? Optional.ofNullable(request) : Optional.empty();
  }

  Optional<Lease> proposal() {
    return Optional.ofNullable(proposal);
  }

  /**
   * Selects the unexpired vote with the highest ballot from the promises, and within a ballot the
   * latest renewal.
   *
   * <p>Expired votes are discarded first so that they cannot hide a valid one. If a participant has
   * lost a promise, a lease may have been won in a lower ballot than that of an expired vote.
   */
  Optional<Lease> highestUnexpiredLease(Predicate<Lease> ignored) {
    return votes.stream()
        .filter(v -> !isReleased(v.lease()) && !ignored.test(v.lease()))
        .max(
            Comparator.comparing(LeaseMessage.Vote::ballot)
                .thenComparingLong(v -> v.lease().until()))
        .map(LeaseMessage.Vote::lease);
  }

  /** Whether any vote marks the lease as released. One suffices, since only the holder releases. */
  private boolean isReleased(Lease lease) {
    for (LeaseMessage.Vote v : votes) {
      if (v.lease().isReleased() && v.lease().isSameAs(lease)) {
        return true;
      }
    }
    return false;
  }

  MasterEpoch epoch() {
    return epoch;
  }

  /** Records a promise, and returns true if it completes a majority. */
  boolean recordPromise(int member, LeaseMessage.Promise p) {
    p.vote().ifPresent(votes::add);
    if (p.epoch().compareTo(epoch) > 0) {
      epoch = p.epoch();
    }
    return recordAgreement(member);
  }

  void propose(Lease lease) {
    proposal = lease;
    phase = Phase.ACCEPT;
    yes = 0;
    no = 0;
  }

  /** Records agreement to this phase, and returns true if it completes a majority. */
  boolean recordAgreement(int member) {
    boolean before = Long.bitCount(yes) >= quorum;
    yes |= 1L << member;
    return !before && Long.bitCount(yes) >= quorum;
  }

  /** Records a rejection, and returns true if it is the one that makes a majority impossible. */
  boolean recordRejection(int member) {
    boolean before = Long.bitCount(no) > members - quorum;
    no |= 1L << member;
    return !before && Long.bitCount(no) > members - quorum;
  }
}
