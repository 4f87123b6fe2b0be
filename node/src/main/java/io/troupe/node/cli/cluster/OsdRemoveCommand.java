package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.time.Deadline;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.Pluralizer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;

/** {@code troupe osd remove}. */
@Command(
    name = "remove",
    description =
        "Remove an OSD that is permanently lost, or drained and stopped. Its replicas and shards are"
            + " recreated on other OSDs immediately. Refuses if data would be lost.",
    mixinStandardHelpOptions = true)
final class OsdRemoveCommand extends AbstractOsdEvacuationCommand {
  /** Exceeds the time after which a silent node counts as offline. */
  private static final Duration OFFLINE_TIMEOUT = Duration.ofSeconds(8);

  /** Allows for a set's new master to check the last writes of the failed master. */
  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(30);

  @Override
  NodeId resolveNode(ClusterView view, String nodeName) {
    return PartitionArgument.resolveLeavingOsd(view, nodeName);
  }

  @Override
  void submit(CliConnection troupe, ClusterView view, NodeId node) throws InterruptedException {
    ClusterView now = awaitOffline(troupe, view, node);
    refusalReason(now, awaitFailover(troupe, now, node), awaitShardReports(troupe, now), node)
        .ifPresent(
            reason -> {
              throw new CommandFailedException("OSD " + node + " was not removed: " + reason);
            });
    troupe.awaitWithRetry(() -> troupe.client().giveUpNode(node));
  }

  /**
   * Waits for the node to go offline, because the DIR notices a stop or crash only after a delay.
   */
  private static ClusterView awaitOffline(CliConnection troupe, ClusterView view, NodeId node)
      throws InterruptedException {
    ClusterView now = view;
    Deadline deadline = Deadline.after(OFFLINE_TIMEOUT);
    while (now.isOnline(node) && !deadline.hasExpired()) {
      TimeUnit.MILLISECONDS.sleep(500);
      now = troupe.awaitWithRetry(troupe.client()::clusterView);
    }
    return now;
  }

  /** Returns the masters' reports once failover has finished or timed out. */
  private static List<PartitionStatus> awaitFailover(
      CliConnection troupe, ClusterView view, NodeId node) throws InterruptedException {
    Deadline deadline = Deadline.after(FAILOVER_TIMEOUT);
    List<PartitionStatus> reports = troupe.awaitWithRetry(troupe.client()::partitions);
    while (isFailingOver(view, reports, node) && !deadline.hasExpired()) {
      TimeUnit.MILLISECONDS.sleep(500);
      reports = troupe.awaitWithRetry(troupe.client()::partitions);
    }
    return reports;
  }

  /**
   * Returns the state of the shards once every coded set with a quorum has answered, or failover
   * has timed out.
   */
  private static CodedSetsReport awaitShardReports(CliConnection troupe, ClusterView view)
      throws InterruptedException {
    Deadline deadline = Deadline.after(FAILOVER_TIMEOUT);
    CodedSetsReport coding = CodedSetsReport.fetch(troupe, view);
    while (coding.unanswered().keySet().stream().anyMatch(set -> view.canServe(OsdId.ofSet(set)))
        && !deadline.hasExpired()) {
      TimeUnit.MILLISECONDS.sleep(500);
      coding = CodedSetsReport.fetch(troupe, view);
    }
    return coding;
  }

  /**
   * Whether the OSD is offline and its sets have a quorum, but have not yet reported another
   * complete replica.
   */
  static boolean isFailingOver(ClusterView view, List<PartitionStatus> reports, NodeId node) {
    return view.service(node).filter(s -> !s.online() && !s.record().isGivenUp()).isPresent()
        && ReplicaSetHealth.of(view, reports).unavailableSetsOf(node) == 0
        && setsDependingOn(view, reports, node) > 0;
  }

  @Override
  String finalMessage(OsdEvacuationStatus now) {
    return "OSD " + now.node() + " is removed";
  }

  /** Returns why the OSD cannot be removed and what to do, or empty if it can. */
  static Optional<String> refusalReason(
      ClusterView view, List<PartitionStatus> reports, CodedSetsReport coding, NodeId node) {
    RegisteredNode status = view.service(node).orElseThrow();
    if (status.record().isGivenUp()) {
      return Optional.empty(); // a repeated command shows the progress
    }
    if (!status.record().has(Role.OSD)) {
      return Optional.of("the node is not an OSD");
    }
    if (status.online() && !OsdTableRow.of(view, reports, coding, status).isEmpty()) {
      return Optional.of(
          (reusesDecommissionedAddress(view, status)
                  ? "the previous OSD at this address is already removed; this one is running and"
                      + " holds data. To remove it too, first run troupe osd drain "
                  : "it is running and holds data: first run troupe osd drain ")
              + node);
    }
    if (OsdTableRow.storesMetadata(view, status.record())) {
      return Optional.of(
          "its node also stores metadata: first run troupe partition replace or troupe"
              + " directory replace");
    }
    if (status.online()) {
      return Optional.of("it is empty but still running: stop its node first");
    }
    long waiting = ReplicaSetHealth.of(view, reports).unavailableSetsOf(node);
    if (waiting > 0) {
      return Optional.of(
          ("without it there is no quorum in %s: restart it. The data cannot be read or"
                  + " backfilled until then, even after troupe decommission."
                  + " If it is permanently lost, see troupe recover --help")
              .formatted(Pluralizer.count(waiting, "replica set")));
    }
    if (status.drains()
        && status.record().filesOnlyHere().equals(Optional.of(0L))
        && OsdTableRow.mayHaveUnreplicatedFiles(view, status.record())
        && !coding.mayNeed(node)
        && coding.unanswered().isEmpty()) {
      return Optional.of(
          "its drain had not finished, although it last reported no unreplicated file data: restart it, or run troupe decommission "
              + node);
    }
    if (OsdTableRow.mayHaveUnreplicatedFiles(view, status.record())) {
      return Optional.of(
          "it holds unreplicated files: restart it, or accept their loss with troupe"
              + " decommission "
              + node);
    }
    if (coding.mayNeed(node)) {
      return Optional.of(
          "it holds shards of data that is unreadable without an offline OSD: restart it, or"
              + " accept the loss with troupe decommission "
              + node);
    }
    if (!coding.unanswered().isEmpty()) {
      return Optional.of(
          ("%s did not report whether data depends on its shards: see troupe status, or accept"
                  + " a possible loss with troupe decommission %s")
              .formatted(Pluralizer.count(coding.unanswered().size(), "coded replica set"), node));
    }
    long needed = setsDependingOn(view, reports, node);
    return needed == 0
        ? Optional.empty()
        : Optional.of(
            ("no other OSD is known to have a complete replica of %s: wait for the other OSDs,"
                    + " or accept the loss with troupe decommission %s")
                .formatted(Pluralizer.count(needed, "replica set"), node));
  }

  /**
   * Detects a reused address, so that repeating the command for the old OSD does not lead the
   * operator to drain its replacement.
   */
  private static boolean reusesDecommissionedAddress(ClusterView view, RegisteredNode status) {
    return view.services().stream()
        .map(RegisteredNode::record)
        .anyMatch(r -> r.isGivenUp() && r.address().equals(status.record().address()));
  }

  /** Counts the sets of which no other OSD is known to have a complete replica. */
  private static long setsDependingOn(
      ClusterView view, List<PartitionStatus> reports, NodeId node) {
    return view.setsOf(node).stream()
        .filter(s -> !hasOtherCompleteReplica(s, reports, node))
        .count();
  }

  /** Whether the set has both a master and a complete replica on OSDs other than the given one. */
  private static boolean hasOtherCompleteReplica(
      ReplicaSet set, List<PartitionStatus> reports, NodeId node) {
    return reports.stream()
        .filter(p -> ReplicaSet.ofLog(p.partition()) == set.number() && !p.master().equals(node))
        .flatMap(p -> p.members().stream())
        .anyMatch(m -> m.isCompleteReplica() && !m.node().equals(node));
  }
}
