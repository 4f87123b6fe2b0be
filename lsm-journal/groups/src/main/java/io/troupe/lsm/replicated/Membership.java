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
public record Membership(int view, Set<MemberId> voters) {

  public Membership {
    if (voters.isEmpty() || view < 0) {
      throw new IllegalArgumentException("invalid membership: view " + view + " of " + voters);
    }
    voters = Collections.unmodifiableSet(new TreeSet<>(voters)); // in the same order everywhere
  }

  /** Creates a group's initial membership. */
  public Membership(Set<MemberId> voters) {
    this(1, voters);
  }

  /** Returns a group's initial membership. */
  public static Membership of(MemberId... voters) {
    return new Membership(Set.of(voters));
  }

  /** Returns the next membership, with a voter added. */
  public Membership with(MemberId voter) {
    var more = new TreeSet<MemberId>(voters);
    more.add(voter);
    return new Membership(view + 1, more);
  }

  /** Returns the next membership, with a voter removed. At least one must remain. */
  public Membership without(MemberId voter) {
    var fewer = new TreeSet<MemberId>(voters);
    fewer.remove(voter);
    return new Membership(view + 1, fewer);
  }

  /**
   * Returns the next membership with the same voters, which rules out promoting a learner under
   * that number.
   */
  public Membership withNextView() {
    return new Membership(view + 1, voters);
  }

  /** Whether a majority of the voters satisfies the predicate. */
  public boolean majority(Predicate<MemberId> test) {
    return 2 * voters.stream().filter(test).count() > voters.size();
  }

  /** Whether this membership directly follows the other and differs by at most one voter. */
  boolean isSuccessorOf(Membership other) {
    var difference = new TreeSet<MemberId>(voters);
    difference.addAll(other.voters);
    difference.removeIf(member -> voters.contains(member) && other.voters.contains(member));
    return view == other.view + 1 && difference.size() <= 1;
  }
}
