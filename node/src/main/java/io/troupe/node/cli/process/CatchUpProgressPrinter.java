package io.troupe.node.cli.process;

import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.runtime.NodeCatchUpStatus;
import io.troupe.node.runtime.NodeRuntime;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Prints a node's progress in catching up with its groups. Until it has caught up, the other
 * members may be needed and should not be stopped.
 */
final class CatchUpProgressPrinter {
  private CatchUpProgressPrinter() {}

  /** Starts reporting on a background thread, until the node has caught up or ended. */
  static void start(NodeRuntime node) {
    Thread printer = Thread.ofVirtual().name("catching-up").start(() -> reportProgress(node));
    var unused = node.whenTerminated().thenRun(printer::interrupt);
  }

  private static void reportProgress(NodeRuntime node) {
    try {
      long before = 0;
      for (NodeCatchUpStatus now = node.catchUpStatus();
          now.partitions() > 0;
          now = node.catchUpStatus()) {
        if (now.partitions() != before) {
          before = now.partitions();
          System.out.printf(
              "Node %s is catching up on %s (the slowest is at %d %%)%n",
              node.node(), Pluralizer.count(before, "partition"), now.percent());
        }
        TimeUnit.SECONDS.sleep(1);
      }
      awaitBackfill(node);
      node.markCaughtUp();
      System.out.printf(
          "Node %s has everything%s%n",
          node.node(),
          node.isInReplicatedGroup() ? "" : ": it is not a member of any replicated group yet");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for the file data of replica sets, which is copied separately from their logs. */
  private static void awaitBackfill(NodeRuntime node) throws InterruptedException {
    BackfillCompletionTracker sets = new BackfillCompletionTracker();
    long before = 0;
    while (true) {
      OptionalLong lacking = sets.incompleteSets(node.assignedSets(), node.completeSets());
      if (lacking.equals(OptionalLong.of(0))) {
        return;
      }
      if (lacking.isPresent() && lacking.getAsLong() != before) {
        before = lacking.getAsLong();
        System.out.printf(
            "Node %s is backfilling %s%n", node.node(), Pluralizer.count(before, "replica set"));
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }
}
