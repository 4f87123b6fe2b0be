package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The membership of a partition or of the DIR. For a replicated group the log is authoritative; the
 * DIR's catalog follows it and holds the target membership.
 *
 * @param view incremented by each membership change; 0 for a single MRC without a replicated log
 * @param members the current members. In a replicated group a majority stores each change, and one
 *     member at a time is master
 * @param wanted the target members, which the master works towards
 */
public record PartitionRecord(int view, List<NodeId> members, List<NodeId> wanted) {
  public PartitionRecord {
    members = List.copyOf(members);
    wanted = List.copyOf(wanted);
    if (members.isEmpty() || wanted.isEmpty() || view < 0 || (view == 0 && members.size() > 1)) {
      throw new IllegalArgumentException(
          "invalid membership: view " + view + " of " + members + ", target " + wanted);
    }
  }

  /** Returns the initial membership of a new volume's partition. */
  public static PartitionRecord first(List<NodeId> members) {
    return new PartitionRecord(members.size() > 1 ? 1 : 0, members, members);
  }

  /** Whether the members share a replicated log. */
  public boolean isReplicated() {
    return view > 0;
  }

  /** Whether the current members equal the target members. */
  public boolean isSettled() {
    return members.equals(wanted) || (members.containsAll(wanted) && wanted.containsAll(members));
  }

  /** How many more members may fail while a majority remains; negative if there is none. */
  public long spare(Predicate<NodeId> isOnline) {
    return members.stream().filter(isOnline).count() - (members.size() / 2 + 1);
  }

  /** Returns the current and the target members. A master lookup must query all of them. */
  public List<NodeId> keepers() {
    return isSettled()
        ? members
        : Stream.concat(members.stream(), wanted.stream()).distinct().toList();
  }

  /** Returns a copy with other target members. */
  public PartitionRecord wanting(List<NodeId> nodes) {
    return new PartitionRecord(view, members, nodes);
  }
}
