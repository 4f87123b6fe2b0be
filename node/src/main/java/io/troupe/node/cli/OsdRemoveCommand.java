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
  /** Exceeds the time after which a silent node counts as offline. */
  private static final Duration SILENCE = Duration.ofSeconds(8);

  /** Allows for a set's new master to check the last writes of the failed master. */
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

  /**
   * Waits for the node to go offline, because the DIR notices a stop or crash only after a delay.
   */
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

  /** Returns the masters' reports once failover has finished or timed out. */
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

  /**
   * Whether the OSD is offline and its sets have a quorum, but have not yet reported another
   * complete replica.
   */
  static boolean isBeingTakenOver(DirectoryView view, List<PartitionStatus> told, NodeId node) {
    return view.service(node).filter(s -> !s.online() && !s.record().isGivenUp()).isPresent()
        && Copies.of(view, told).waitingFor(node) == 0
        && needing(view, told, node) > 0;
  }

  @Override
  String end(OsdLeaving now) {
    return "OSD " + now.node() + " is removed";
  }

  /** Returns why the OSD cannot be removed and what to do, or empty if it can. */
  static Optional<String> keeps(DirectoryView view, List<PartitionStatus> told, NodeId node) {
    ServiceStatus status = view.service(node).orElseThrow();
    if (status.record().isGivenUp()) {
      return Optional.empty(); // a repeated command shows the progress
    }
    if (!status.record().has(Role.OSD)) {
      return Optional.of("the node is not an OSD");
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

  /**
   * Detects a reused address, so that repeating the command for the old OSD does not lead the
   * operator to drain its replacement.
   */
  private static boolean cameAfterAnother(DirectoryView view, ServiceStatus status) {
    return view.services().stream()
        .map(ServiceStatus::record)
        .anyMatch(r -> r.isGivenUp() && r.address().equals(status.record().address()));
  }

  /** Counts the sets of which no other OSD is known to have a complete replica. */
  private static long needing(DirectoryView view, List<PartitionStatus> told, NodeId node) {
    return view.setsOf(node).stream().filter(s -> !isWholeWithout(s, told, node)).count();
  }

  /** Whether the set has both a master and a complete replica on OSDs other than the given one. */
  private static boolean isWholeWithout(OsdSet set, List<PartitionStatus> told, NodeId node) {
    return told.stream()
        .filter(p -> OsdSet.ofLog(p.partition()) == set.number() && !p.master().equals(node))
        .flatMap(p -> p.members().stream())
        .anyMatch(m -> m.isCompleteReplica() && !m.node().equals(node));
  }
}
