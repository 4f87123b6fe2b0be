package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.sharding.directory.ReplicationGroupCatalogEntry;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A partition on the command line: {@code VOLUME/NUMBER}, or {@code VOLUME} for the first
 * partition. When a node is replaced, {@code VOLUME} means all of the volume's partitions on that
 * node.
 */
record PartitionArgument(String volume, int number, boolean isNumbered) {
  PartitionArgument(String volume, int number) {
    this(volume, number, true);
  }

  PartitionArgument(String volume) {
    this(volume, 0, false);
  }

  static final class Converter implements ITypeConverter<PartitionArgument> {
    @Override
    public PartitionArgument convert(String text) {
      int slash = text.indexOf('/');
      try {
        return slash < 0
            ? new PartitionArgument(text)
            : new PartitionArgument(
                text.substring(0, slash), Integer.parseInt(text.substring(slash + 1)));
      } catch (NumberFormatException e) {
        throw new TypeConversionException("expected VOLUME or VOLUME/NUMBER, not " + text);
      }
    }
  }

  /**
   * Resolves a node by UUID, UUID prefix or address.
   *
   * @throws CommandFailedException unless exactly one node matches
   */
  static NodeId resolveNode(ClusterView view, String text) {
    return requireUnique(text, candidates(view, text));
  }

  /**
   * Resolves a node, preferring an online one, because a lost node may have had the same address.
   */
  static NodeId resolveRunningNode(ClusterView view, String text) {
    return preferred(view, text, RegisteredNode::online);
  }

  /**
   * Resolves a node, preferring an offline one, because its replacement may have the same address.
   */
  static NodeId resolveLostNode(ClusterView view, String text) {
    return preferred(view, text, s -> !s.online());
  }

  /**
   * Resolves an OSD to remove. Prefers a decommissioned OSD that is still in replica sets to the
   * node now at its address, so that a repeated command refers to the same OSD.
   */
  static NodeId resolveLeavingOsd(ClusterView view, String text) {
    List<RegisteredNode> left =
        allMatches(view, text).stream()
            .filter(s -> s.record().isGivenUp() && !view.setsOf(s.record().node()).isEmpty())
            .toList();
    return left.isEmpty() || candidates(view, text).stream().anyMatch(s -> !s.online())
        ? resolveLostNode(view, text)
        : requireUnique(text, left);
  }

  /**
   * Resolves a lost node that may already be decommissioned and whose replacement may have its
   * address. Among several offline nodes, prefers the one that is still in a group.
   */
  static NodeId resolveReplacedNode(ClusterView view, String text) {
    List<RegisteredNode> all = allMatches(view, text);
    List<RegisteredNode> offline = all.stream().filter(s -> !s.online()).toList();
    List<ReplicationGroupCatalogEntry> groups = ReplicationGroupCatalogEntry.all(view);
    List<RegisteredNode> pending =
        offline.stream()
            .filter(
                s ->
                    !s.record().isGivenUp()
                        || groups.stream()
                            .anyMatch(g -> g.record().keepers().contains(s.record().node())))
            .toList();
    return requireUnique(
        text,
        Stream.of(pending, offline).filter(found -> !found.isEmpty()).findFirst().orElse(all));
  }

  private static NodeId preferred(
      ClusterView view, String text, Predicate<RegisteredNode> preferred) {
    List<RegisteredNode> all = candidates(view, text);
    List<RegisteredNode> better = all.stream().filter(preferred).toList();
    return requireUnique(text, better.isEmpty() ? all : better);
  }

  /**
   * Returns the matching nodes. Decommissioned nodes, which may still be members, are returned only
   * if no other node matches.
   */
  private static List<RegisteredNode> candidates(ClusterView view, String text) {
    List<RegisteredNode> all = allMatches(view, text);
    List<RegisteredNode> active = all.stream().filter(s -> !s.record().isGivenUp()).toList();
    return active.isEmpty() ? all : active;
  }

  private static List<RegisteredNode> allMatches(ClusterView view, String text) {
    return view.services().stream()
        .filter(
            s -> s.record().node().toString().startsWith(text) || s.record().address().equals(text))
        .toList();
  }

  private static NodeId requireUnique(String text, List<RegisteredNode> found) {
    if (found.size() != 1) {
      throw new CommandFailedException(
          found.isEmpty()
              ? "no node matches " + text + "; troupe status lists them"
              : "several nodes match " + text + ": specify the UUID, which troupe status shows");
    }
    return found.getFirst().record().node();
  }

  @Override
  public String toString() {
    return volume + "/" + number;
  }
}
