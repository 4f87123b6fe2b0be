package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Who keeps one partition of a volume, or the directory itself. With a log of its own the truth
 * about that is in the log; the catalog follows it, and says who is wanted.
 *
 * @param view raised with each change of the members; 0: one MRC keeps it alone, without a
 *     replicated log
 * @param members the nodes that keep it; with a log of its own a majority of them has each change,
 *     and one at a time is master
 * @param wanted who is to keep it; its master sees to that
 */
public record PartitionRecord(int view, List<NodeId> members, List<NodeId> wanted) {
  public PartitionRecord {
    members = List.copyOf(members);
    wanted = List.copyOf(wanted);
    if (members.isEmpty() || wanted.isEmpty() || view < 0 || (view == 0 && members.size() > 1)) {
      throw new IllegalArgumentException(
          "no partition has view " + view + " of " + members + ", wanted " + wanted);
    }
  }

  /** One of a new volume. */
  public static PartitionRecord first(List<NodeId> members) {
    return new PartitionRecord(members.size() > 1 ? 1 : 0, members, members);
  }

  /** Whether it has a log that its members keep together. */
  public boolean isReplicated() {
    return view > 0;
  }

  /** Whether those keep it who are wanted. */
  public boolean isSettled() {
    return members.containsAll(wanted) && wanted.containsAll(members);
  }

  /** How many more members may fail while a majority remains; negative if there is none. */
  public long spare(Predicate<NodeId> isOnline) {
    return members.stream().filter(isOnline).count() - (members.size() / 2 + 1);
  }

  /** Everybody who may keep it now or soon: whoever asks for its master has to ask all of them. */
  public List<NodeId> keepers() {
    return isSettled()
        ? members
        : Stream.concat(members.stream(), wanted.stream()).distinct().toList();
  }

  /** The same, to be kept by others. */
  public PartitionRecord wanting(List<NodeId> nodes) {
    return new PartitionRecord(view, members, nodes);
  }
}
