package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.id.NodeId;
import io.troupe.node.runtime.ListedGroup;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A partition as people write it: {@code VOLUME/NUMBER}, or {@code VOLUME} for the first one, or
 * all where a command is about a node.
 */
record PartitionName(String volume, int number, boolean isNumbered) {
  PartitionName(String volume, int number) {
    this(volume, number, true);
  }

  PartitionName(String volume) {
    this(volume, 0, false);
  }

  static final class Converter implements ITypeConverter<PartitionName> {
    @Override
    public PartitionName convert(String text) {
      int slash = text.indexOf('/');
      try {
        return slash < 0
            ? new PartitionName(text)
            : new PartitionName(
                text.substring(0, slash), Integer.parseInt(text.substring(slash + 1)));
      } catch (NumberFormatException e) {
        throw new TypeConversionException("expected VOLUME or VOLUME/NUMBER, not " + text);
      }
    }
  }

  /**
   * A node by its uuid, by the beginning of that, or by its address.
   *
   * @throws CommandFailure where none or several are called so
   */
  static NodeId node(DirectoryView view, String text) {
    return one(text, called(view, text));
  }

  /** The same, for one that is to work: who was lost may have had the same address. */
  static NodeId running(DirectoryView view, String text) {
    return preferred(view, text, ServiceStatus::online);
  }

  /** The same, for one that may be lost: who came after it may have its address. */
  static NodeId lost(DirectoryView view, String text) {
    return preferred(view, text, s -> !s.online());
  }

  /**
   * The same, for an OSD that is to go: one that was given up, and still has places in sets, comes
   * before who runs at its address now. So who asks once more is told of the same one.
   */
  static NodeId leaving(DirectoryView view, String text) {
    List<ServiceStatus> left =
        all(view, text).stream()
            .filter(s -> s.record().isGivenUp() && !view.setsOf(s.record().node()).isEmpty())
            .toList();
    return left.isEmpty() || called(view, text).stream().anyMatch(s -> !s.online())
        ? lost(view, text)
        : one(text, left);
  }

  /**
   * The same, for a lost node that may be decommissioned already, while its successor has its
   * address. Of several offline nodes, the one that is still in a group is meant.
   */
  static NodeId replaced(DirectoryView view, String text) {
    List<ServiceStatus> all = all(view, text);
    List<ServiceStatus> offline = all.stream().filter(s -> !s.online()).toList();
    List<ListedGroup> groups = ListedGroup.all(view);
    List<ServiceStatus> pending =
        offline.stream()
            .filter(
                s ->
                    !s.record().isGivenUp()
                        || groups.stream()
                            .anyMatch(g -> g.record().keepers().contains(s.record().node())))
            .toList();
    return one(
        text,
        Stream.of(pending, offline).filter(found -> !found.isEmpty()).findFirst().orElse(all));
  }

  private static NodeId preferred(
      DirectoryView view, String text, Predicate<ServiceStatus> preferred) {
    List<ServiceStatus> all = called(view, text);
    List<ServiceStatus> better = all.stream().filter(preferred).toList();
    return one(text, better.isEmpty() ? all : better);
  }

  /** Those that were given up only where there is no other: they may still count as members. */
  private static List<ServiceStatus> called(DirectoryView view, String text) {
    List<ServiceStatus> all = all(view, text);
    List<ServiceStatus> kept = all.stream().filter(s -> !s.record().isGivenUp()).toList();
    return kept.isEmpty() ? all : kept;
  }

  private static List<ServiceStatus> all(DirectoryView view, String text) {
    return view.services().stream()
        .filter(
            s -> s.record().node().toString().startsWith(text) || s.record().address().equals(text))
        .toList();
  }

  private static NodeId one(String text, List<ServiceStatus> found) {
    if (found.size() != 1) {
      throw new CommandFailure(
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
