package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that writes succeed while a replica set's master changes: first because its OSD is stopped,
 * then because the restarted OSD has less load than the others.
 */
@LongTest
final class ReplicaSetMasterTransferTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int DELETED_FILES = 6;
  private static final int FILE_MIB = 16;

  /**
   * The leases are long, because after an unplanned failover on a busy machine the balancer
   * deliberately tolerates an uneven spread for minutes.
   */
  private static final String[] SETTINGS = {
    "-Dtroupe.directory.balance-interval=1s",
    "-Dtroupe.lease.duration=10s",
    "-Dtroupe.lease.hand-over-limit=5s",
    "-Dtroupe.osd.lease-duration=10s"
  };

  @TempDir Path dir;

  @Test
  void masterTransferOnlyPausesWriters() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir, SETTINGS)) {
      List<TroupeProcess> osds = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        osds.add(cluster.osd(TEST_JVM, i, SETTINGS));
      }
      cluster.makeVolume();
      try (TroupeClient troupe = cluster.connect()) {
        TroupeVolume volume = troupe.openVolume("safe").toCompletableFuture().join();
        awaitOrShowLogs(
            "every set has a master",
            osds,
            () -> osds.stream().mapToLong(o -> currentMasterships(o)).sum() == osds.size());
        SyncedWriteWorkload application = new SyncedWriteWorkload(volume);
        awaitOrShowLogs(
            "each serves one set",
            osds,
            () -> osds.stream().allMatch(o -> currentMasterships(o) == 1));
        application.await(40);

        TroupeProcess first = osds.getFirst();
        int status = first.terminate();
        assertThat(first.output()).as("status %d", status).contains("event=closed unbroken=true");
        application.await(40);
        TroupeProcess back = cluster.osd(TEST_JVM, 0, SETTINGS);
        osds.add(back);
        awaitOrShowLogs(
            "the restarted OSD serves a set",
            osds,
            () -> currentMasterships(back) == 1 || application.hasEnded());
        application.await(40);

        application.stopAndVerify();
        assertThat(application.failures()).isEmpty();

        deletesFreeTheirSpaceInEverySet(volume);
      }
    }
  }

  private static void awaitOrShowLogs(
      String what, List<TroupeProcess> osds, BooleanSupplier condition) {
    try {
      TestConditionPoller.holds(what, LIMIT, condition::getAsBoolean);
    } catch (AssertionError e) {
      throw new AssertionError("logs: " + osds.stream().map(TroupeProcess::output).toList(), e);
    }
  }

  /** Some sets have a new master by now, which the MRC has not yet had to locate. */
  private void deletesFreeTheirSpaceInEverySet(TroupeVolume volume) {
    for (int i = 0; i < DELETED_FILES; i++) {
      try (TroupeFile file = volume.create("/deleted" + i).toCompletableFuture().join()) {
        file.write(ByteBuffer.allocate(FILE_MIB << 20), 0).toCompletableFuture().join();
        file.flush().toCompletableFuture().join();
      }
    }
    long allMib = (long) DELETED_FILES * FILE_MIB;
    TestConditionPoller.holds("the OSD has the files", LIMIT, () -> storedMib() >= allMib);
    for (int i = 0; i < DELETED_FILES; i++) {
      volume.delete("/deleted" + i).toCompletableFuture().join();
    }
    TestConditionPoller.holds("their space is free", LIMIT, () -> storedMib() < FILE_MIB);
  }

  private long storedMib() {
    return Long.parseLong(ShellRunner.run(dir, "du -sm osd0/objects | cut -f1").strip());
  }

  private static long mastershipsStarted(TroupeProcess osd) {
    return osd.output()
        .lines()
        .filter(l -> l.contains("ReplicaSetHost") && l.contains("event=serves"))
        .count();
  }

  /** Counts the sets of which an OSD is master, according to its log. */
  private static long currentMasterships(TroupeProcess osd) {
    return mastershipsStarted(osd)
        - osd.output()
            .lines()
            .filter(l -> l.contains("ReplicaSetMaster") && l.contains("event=closed"))
            .count();
  }
}
