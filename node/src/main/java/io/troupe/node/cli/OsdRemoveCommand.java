package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;

/** {@code troupe osd remove}. */
@Command(
    name = "remove",
    description =
        "Remove an OSD that is permanently lost, or drained and stopped. Its replicas are"
            + " recreated on other OSDs immediately. Refuses if data would be lost.",
    mixinStandardHelpOptions = true)
final class OsdRemoveCommand extends OsdLeavingCommand {
  /** More than a node is silent before it counts as offline. */
  private static final Duration SILENCE = Duration.ofSeconds(8);

  /** Who takes a set over from one that has died first looks through its last writes. */
  private static final Duration TAKE_OVER = Duration.ofSeconds(30);

  @Override
  NodeId node(DirectoryView view, String called) {
    return PartitionName.leaving(view, called);
  }

  @Override
  void begin(Outside troupe, DirectoryView view, NodeId node) throws InterruptedException {
    DirectoryView now = whenStopped(troupe, view, node);
    keeps(now, whenTakenOver(troupe, now, node), node)
        .ifPresent(
            why -> {
              throw new CommandFailure("OSD " + node + " was not removed: " + why);
            });
    troupe.ask(() -> troupe.client().giveUpNode(node));
  }

  /** Who has just been stopped, or has died, is told apart from who runs only after a while. */
  private static DirectoryView whenStopped(Outside troupe, DirectoryView view, NodeId node)
      throws InterruptedException {
    DirectoryView now = view;
    long begun = System.nanoTime();
    while (now.isOnline(node) && System.nanoTime() - begun < SILENCE.toNanos()) {
      TimeUnit.MILLISECONDS.sleep(500);
      now = troupe.ask(troupe.client()::status);
    }
    return now;
  }

  /** What the masters tell, when there is no reason to wait for more. */
  private static List<PartitionStatus> whenTakenOver(
      Outside troupe, DirectoryView view, NodeId node) throws InterruptedException {
    long begun = System.nanoTime();
    List<PartitionStatus> told = troupe.ask(troupe.client()::partitions);
    while (isBeingTakenOver(view, told, node) && System.nanoTime() - begun < TAKE_OVER.toNanos()) {
      TimeUnit.MILLISECONDS.sleep(500);
      told = troupe.ask(troupe.client()::partitions);
    }
    return told;
  }

  /** It is away, and others of its sets can go on, but have not told yet that they have all. */
  static boolean isBeingTakenOver(DirectoryView view, List<PartitionStatus> told, NodeId node) {
    return view.service(node).filter(s -> !s.online() && !s.record().isGivenUp()).isPresent()
        && Copies.of(view, told).waitingFor(node) == 0
        && needing(view, told, node) > 0;
  }

  @Override
  String end(OsdLeaving now) {
    return "OSD " + now.node() + " is removed";
  }

  /** Why it has to stay, and what to do. */
  static Optional<String> keeps(DirectoryView view, List<PartitionStatus> told, NodeId node) {
    ServiceStatus status = view.service(node).orElseThrow();
    if (status.record().isGivenUp()) {
      return Optional.empty(); // once more, to see how far it is
    }
    if (!status.record().has(Role.OSD)) {
      return Optional.of("the node has no role osd");
    }
    if (status.online() && !OsdRow.of(view, told, status).isEmpty()) {
      return Optional.of(
          (cameAfterAnother(view, status)
                  ? "the previous OSD at this address is already removed; this one is running and"
                      + " holds data. To remove it too, first run troupe osd drain "
                  : "it is running and holds data: first run troupe osd drain ")
              + node);
    }
    if (OsdRow.keepsMetadata(view, status.record())) {
      return Optional.of(
          "its node also stores metadata: first run troupe partition replace or troupe"
              + " directory replace");
    }
    if (status.online()) {
      return Optional.of("it is empty but still running: stop its node first");
    }
    long waiting = Copies.of(view, told).waitingFor(node);
    if (waiting > 0) {
      return Optional.of(
          ("without it there is no quorum in %s: restart it. The data cannot be read or"
                  + " backfilled until then, even after troupe decommission."
                  + " If it is permanently lost, see troupe recover --help")
              .formatted(Words.count(waiting, "replica set")));
    }
    if (OsdRow.mayHaveOnlyCopies(view, status.record())) {
      return Optional.of(
          "it holds unreplicated files: restart it, or accept their loss with troupe"
              + " decommission "
              + node);
    }
    long needed = needing(view, told, node);
    return needed == 0
        ? Optional.empty()
        : Optional.of(
            ("no other OSD is known to have a complete replica of %s: wait for the other OSDs,"
                    + " or accept the loss with troupe decommission %s")
                .formatted(Words.count(needed, "replica set"), node));
  }

  /** Who asks once more for the old one by its address is not to drain the new one. */
  private static boolean cameAfterAnother(DirectoryView view, ServiceStatus status) {
    return view.services().stream()
        .map(ServiceStatus::record)
        .anyMatch(r -> r.isGivenUp() && r.address().equals(status.record().address()));
  }

  /** Sets of which no other OSD is known to have everything. */
  private static long needing(DirectoryView view, List<PartitionStatus> told, NodeId node) {
    return view.setsOf(node).stream().filter(s -> !isWholeWithout(s, told, node)).count();
  }

  /** Another one serves, and has all of it. */
  private static boolean isWholeWithout(OsdSet set, List<PartitionStatus> told, NodeId node) {
    return told.stream()
        .filter(p -> OsdSet.ofLog(p.partition()) == set.number() && !p.master().equals(node))
        .flatMap(p -> p.members().stream())
        .anyMatch(m -> m.isCompleteReplica() && !m.node().equals(node));
  }
}
