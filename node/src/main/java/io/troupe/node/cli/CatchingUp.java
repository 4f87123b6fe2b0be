package io.troupe.node.cli;

import io.troupe.node.runtime.Behind;
import io.troupe.node.runtime.NodeRuntime;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Prints a node's progress in catching up with its groups. Until it has caught up, the other
 * members may be needed and should not be stopped.
 */
final class CatchingUp {
  private CatchingUp() {}

  /** Starts reporting on a background thread. */
  static void tell(NodeRuntime node) {
    var unused = Thread.ofVirtual().name("catching-up").start(() -> follow(node));
  }

  private static void follow(NodeRuntime node) {
    try {
      long before = 0;
      for (Behind now = node.behind(); now.partitions() > 0; now = node.behind()) {
        if (now.partitions() != before) {
          before = now.partitions();
          System.out.printf(
              "Node %s is catching up on %s (the slowest is at %d %%)%n",
              node.node(), Words.count(before, "partition"), now.percent());
        }
        TimeUnit.SECONDS.sleep(1);
      }
      awaitContent(node);
      System.out.printf(
          "Node %s has everything%s%n",
          node.node(),
          node.keepsWithOthers() ? "" : ": it is not a member of any replicated group yet");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for the file data of replica sets, which is copied separately from their logs. */
  private static void awaitContent(NodeRuntime node) throws InterruptedException {
    FilledSets sets = new FilledSets();
    long before = 0;
    while (true) {
      OptionalLong lacking = sets.lacking(node.sets(), node.wholeSets());
      if (lacking.equals(OptionalLong.of(0))) {
        return;
      }
      if (lacking.isPresent() && lacking.getAsLong() != before) {
        before = lacking.getAsLong();
        System.out.printf(
            "Node %s is backfilling %s%n", node.node(), Words.count(before, "replica set"));
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }
}
