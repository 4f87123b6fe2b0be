package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.client.TroupeClient;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes to files with three replicas while OSDs fail: one is killed and restarts, one is lost
 * permanently, and after its replacement a third is lost.
 */
@LongTest
final class LostOsdTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir Path dir;

  @Test
  void syncedDataSurvivesWithoutManualRepair() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir, "-Dtroupe.osd.replace-after=4s")) {
      List<TroupeProcess> osds = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        osds.add(cluster.osd(OWN_PROCESS, i));
      }
      cluster.makeVolume();
      try (TroupeClient troupe = cluster.connect()) {
        SyncedWriteWorkload application = new SyncedWriteWorkload(get(troupe.openVolume("safe")));
        application.await(60);

        osds.get(0).kill();
        application.await(60);
        osds.set(0, cluster.osd(TEST_JVM, 0));
        application.await(20);

        TroupeProcess other = cluster.osd(TEST_JVM, 3);
        osds.get(1).kill();
        TestConditionPoller.holds(
            "another OSD in its place",
            LIMIT,
            () ->
                isMemberOfAllSets(OsdClusterFixture.uuid(other), osds.get(0), osds.get(2))
                    && !application.hasEnded());
        application.await(20);
        osds.get(2).kill();
        application.await(20);

        application.stopAndVerify();
        assertThat(application.failures()).as("told on the way").isEmpty();
      }
    }
  }

  /** Whether the masters' logs show the node as a member of all three sets. */
  private static boolean isMemberOfAllSets(String node, TroupeProcess... others) {
    return Arrays.stream(others)
            .flatMap(p -> p.output().lines())
            .filter(l -> l.contains("event=members") && l.contains("view=3") && l.contains(node))
            .map(l -> l.replaceAll(".*group=(group \\d+).*", "$1"))
            .distinct()
            .count()
        == 3;
  }
}
