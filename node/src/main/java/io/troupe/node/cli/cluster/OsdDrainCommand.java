package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.Pluralizer;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;

/** {@code troupe osd drain}. */
@Command(
    name = "drain",
    description =
        "Move all data off an OSD while the files stay in use. New files go to other OSDs,"
            + " unreplicated files and shards are migrated, and the OSD's replicas are rebuilt on other OSDs,"
            + " one replica set (placement group) at a time.",
    mixinStandardHelpOptions = true)
final class OsdDrainCommand extends AbstractOsdEvacuationCommand {
  /**
   * How long to wait for the OSD's file count. It takes a few seconds, but older versions never
   * report it.
   */
  private static final Duration FILE_COUNT_TIMEOUT = Duration.ofSeconds(40);

  private long startNanos;

  @Override
  NodeId resolveNode(ClusterView view, String nodeName) {
    return PartitionArgument.resolveRunningNode(view, nodeName);
  }

  @Override
  void submit(CliConnection troupe, ClusterView view, NodeId node) throws InterruptedException {
    troupe.awaitWithRetry(() -> troupe.client().drainOsd(node, true));
    startNanos = System.nanoTime();
    System.err.println("OSD " + node + " drains; troupe osd undrain cancels this");
  }

  @Override
  boolean isDone(OsdEvacuationStatus now) {
    return now.isDone()
        && (now.osd().flatMap(NodeRegistration::filesOnlyHere).isPresent()
            ? hasNoPendingMigrations(now.osd().orElseThrow())
            : System.nanoTime() - startNanos > FILE_COUNT_TIMEOUT.toNanos());
  }

  /** Whether no further files will be migrated off the OSD. */
  static boolean hasNoPendingMigrations(NodeRegistration osd) {
    return OsdTableRow.reportsNoFiles(osd) || osd.stays().isPresent();
  }

  @Override
  String progressText(OsdEvacuationStatus now) {
    return now.text()
        + files(now).map(f -> "; " + f + " left to migrate").orElse("")
        + offlineRemedy(now).map(remedy -> "; " + remedy).orElse("");
  }

  /**
   * Returns what to do about an OSD that went offline before its files had moved, which nothing
   * else can move.
   */
  private static Optional<String> offlineRemedy(OsdEvacuationStatus now) {
    return now.osd()
        .filter(osd -> now.isOffline() && OsdTableRow.mayHaveUnreplicatedFiles(now.view(), osd))
        .map(
            osd ->
                "its files cannot move while it is offline: restart it, or accept their loss with troupe decommission "
                    + osd.node());
  }

  @Override
  String finalMessage(OsdEvacuationStatus now) {
    remainingManualStep(now)
        .ifPresent(
            left -> {
              throw new CommandFailedException(left);
            });
    return "OSD " + now.node() + " is empty: stop it, then run troupe osd remove";
  }

  /** Returns what the operator must still do before stopping the node, if anything. */
  static Optional<String> remainingManualStep(OsdEvacuationStatus now) {
    if (now.osd().filter(OsdTableRow::reportsNoFiles).isPresent()) {
      return now.osd()
          .filter(osd -> OsdTableRow.storesMetadata(now.view(), osd))
          .map(
              osd ->
                  ("OSD %s holds no more data, but its node stores metadata. Replace the node before"
                          + " you stop it: troupe partition replace, troupe directory replace")
                      .formatted(osd.node()));
    }
    String files = files(now).orElse("unreplicated files");
    String reason =
        now.osd()
            .flatMap(NodeRegistration::stays)
            .orElse("it runs an older release that cannot migrate files");
    return Optional.of(
        "OSD %s is not empty: %s remain on it: %s".formatted(now.node(), files, reason));
  }

  /** Describes the unreplicated files left on the OSD, if it has counted them. */
  private static Optional<String> files(OsdEvacuationStatus now) {
    return now.osd()
        .filter(osd -> osd.onlyHere().isPresent() && !OsdTableRow.reportsNoFiles(osd))
        .flatMap(
            osd ->
                osd.filesOnlyHere()
                    .map(
                        n ->
                            n == 0
                                ? "empty files"
                                : "%s with one copy (%s)"
                                    .formatted(
                                        Pluralizer.count(n, "file"),
                                        OsdTableRow.formatUnreplicated(
                                            osd.onlyHere().orElse(0L)))));
  }
}
