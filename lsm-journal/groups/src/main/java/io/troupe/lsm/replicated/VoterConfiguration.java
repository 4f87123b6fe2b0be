package io.troupe.lsm.replicated;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The voters of a group. They change one at a time, so that majorities of consecutive memberships
 * overlap.
 *
 * @param view the membership's number, starting at 1; 0 on a joining member that has not yet
 *     learned the voters
 */
public record VoterConfiguration(int view, Set<GroupMemberId> voters) {

  public VoterConfiguration {
    if (voters.isEmpty() || view < 0) {
      throw new IllegalArgumentException("invalid membership: view " + view + " of " + voters);
    }
    voters = Collections.unmodifiableSet(new TreeSet<>(voters)); // in the same order everywhere
  }

  /** Creates a group's initial membership. */
  public VoterConfiguration(Set<GroupMemberId> voters) {
    this(1, voters);
  }

  /** Returns a group's initial membership. */
  public static VoterConfiguration of(GroupMemberId... voters) {
    return new VoterConfiguration(Set.of(voters));
  }

  /** Returns the next membership, with a voter added. */
  public VoterConfiguration with(GroupMemberId voter) {
    var more = new TreeSet<GroupMemberId>(voters);
    more.add(voter);
    return new VoterConfiguration(view + 1, more);
  }

  /** Returns the next membership, with a voter removed. At least one must remain. */
  public VoterConfiguration without(GroupMemberId voter) {
    var remaining = new TreeSet<GroupMemberId>(voters);
    remaining.remove(voter);
    return new VoterConfiguration(view + 1, remaining);
  }

  /**
   * Returns the next membership with the same voters, which rules out promoting a learner under
   * that number.
   */
  public VoterConfiguration withNextView() {
    return new VoterConfiguration(view + 1, voters);
  }

  /** Whether a majority of the voters satisfies the predicate. */
  public boolean majority(Predicate<GroupMemberId> test) {
    return 2 * voters.stream().filter(test).count() > voters.size();
  }

  /** Whether this membership directly follows the other and differs by at most one voter. */
  boolean isSuccessorOf(VoterConfiguration other) {
    var difference = new TreeSet<GroupMemberId>(voters);
    difference.addAll(other.voters);
    difference.removeIf(member -> voters.contains(member) && other.voters.contains(member));
    return view == other.view + 1 && difference.size() <= 1;
  }
}
