package io.troupe.node.cli;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;

/** {@code troupe osd drain}. */
@Command(
    name = "drain",
    description =
        "Move all data off an OSD while the files stay in use. New files go to other"
            + " OSDs, unreplicated files are migrated, and the OSD is replaced in one"
            + " replica set after another.",
    mixinStandardHelpOptions = true)
final class OsdDrainCommand extends OsdLeavingCommand {
  /**
   * How long to wait for the OSD's file count. It takes a few seconds, but older versions never
   * report it.
   */
  private static final Duration COUNTING = Duration.ofSeconds(40);

  private long begunAt;

  @Override
  NodeId node(DirectoryView view, String called) {
    return PartitionName.running(view, called);
  }

  @Override
  void begin(Outside troupe, DirectoryView view, NodeId node) throws InterruptedException {
    troupe.ask(() -> troupe.client().drainOsd(node, true));
    begunAt = System.nanoTime();
    System.err.println("OSD " + node + " drains; troupe osd undrain cancels this");
  }

  @Override
  boolean isDone(OsdLeaving now) {
    return now.isDone()
        && (now.osd().flatMap(ServiceRecord::filesOnlyHere).isPresent()
            ? isAtRest(now.osd().orElseThrow())
            : System.nanoTime() - begunAt > COUNTING.toNanos());
  }

  /** Whether no further files will be migrated off the OSD. */
  static boolean isAtRest(ServiceRecord osd) {
    return osd.onlyHere().filter(bytes -> bytes == 0).isPresent()
        || osd.stays().isPresent()
        || osd.protocol() < Protocol.MOVES;
  }

  @Override
  String text(OsdLeaving now) {
    return now.text() + files(now).map(f -> "; " + f + " left to migrate").orElse("");
  }

  @Override
  String end(OsdLeaving now) {
    leftOver(now)
        .ifPresent(
            left -> {
              throw new CommandFailure(left);
            });
    return "OSD " + now.node() + " is empty: stop it, then run troupe osd remove";
  }

  /** Returns what the operator must still do before stopping the node, if anything. */
  static Optional<String> leftOver(OsdLeaving now) {
    Optional<Long> bytes = now.osd().flatMap(ServiceRecord::onlyHere);
    if (bytes.filter(b -> b == 0).isPresent()) {
      return now.osd()
          .filter(osd -> OsdRow.keepsMetadata(now.view(), osd))
          .map(
              osd ->
                  ("OSD %s holds no more data, but its node stores metadata. Replace the node before"
                          + " you stop it: troupe partition replace, troupe directory replace")
                      .formatted(osd.node()));
    }
    String files = files(now).orElse("unreplicated files");
    String why =
        now.osd()
            .flatMap(ServiceRecord::stays)
            .orElse("it runs an older release that cannot migrate files");
    return Optional.of(
        "OSD %s is not empty: %s remain on it: %s".formatted(now.node(), files, why));
  }

  /** Describes the unreplicated files left on the OSD, if it has counted them. */
  private static Optional<String> files(OsdLeaving now) {
    return now.osd()
        .filter(osd -> osd.onlyHere().filter(bytes -> bytes > 0).isPresent())
        .flatMap(
            osd ->
                osd.filesOnlyHere()
                    .map(
                        n ->
                            n == 0
                                ? "empty files"
                                : "%s with one copy (%s)"
                                    .formatted(
                                        Words.count(n, "file"),
                                        OsdRow.show(osd.onlyHere().orElse(0L)))));
  }
}
