package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.InputStream;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows a file that only a snapshot has through a secured cluster with two sites. */
@LongTest
final class DataLocationTest {
  private static final String CONTENT = "kept".repeat(50_000);
  private static final String NEEDS_B = "or b (data)";
  private static final String SURVIVES_B = "survives the loss of site b";

  @TempDir Path dir;

  @Test
  void statusCountsASnapshotUntilReplicasSetHasMovedIt() throws Exception {
    try (MultiTenantClusterFixture tenants =
        new MultiTenantClusterFixture(dir, NodeLaunchMode.TEST_JVM, "-Dtroupe.node.site=a")) {
      Path key = tenants.key("admin", "");
      String admin = " --key " + key;
      TroupeProcess inB =
          tenants.cluster.node(
              "b", "--port 0 -Dtroupe.node.site=b --join " + tenants.cluster.invite("osd"));
      // The MRC learns of the policy a moment later, so migrations are repeated.
      get(
          tenants
              .operator
              .admin()
              .changePolicy("home", PolicyKind.PLACEMENT, "label:troupe.site=b"));
      MultiTenantClusterFixture.write(tenants.home, "/old", CONTENT);
      ClusterPolicies policies = get(tenants.operator.admin().policies());
      OsdId osdInB =
          get(tenants.operator.admin().clusterView()).stores().stream()
              .filter(osd -> policies.siteOf(osd.node()).equals("b"))
              .findAny()
              .orElseThrow();
      TestConditionPoller.holds(
          "the file is in site b",
          MultiTenantClusterFixture.LIMIT,
          () -> {
            get(tenants.home.setReplicas("/old", 1, progress -> {}));
            return get(tenants.operator.admin().volumesIn(osdInB)).contains(tenants.home.id());
          });
      get(tenants.home.createSnapshot("before"));
      get(tenants.home.delete("/old"));
      get(
          tenants
              .operator
              .admin()
              .changePolicy("home", PolicyKind.PLACEMENT, "label:troupe.site=a"));
      awaitStatus(tenants, admin, NEEDS_B);

      String setReplicas = "replicas set -r " + tenants.mount(key) + " 1" + admin;
      TestConditionPoller.holds(
          "site b has no data",
          MultiTenantClusterFixture.LIMIT,
          () ->
              tenants
                      .output("new files in", setReplicas)
                      .contains("and 1 deleted file in snapshots")
                  && get(tenants.operator.admin().volumesIn(osdInB)).isEmpty());
      awaitStatus(tenants, admin, SURVIVES_B);
      inB.terminate();
      try (TroupeFile file = get(tenants.home.open("/.snapshots/before/old"));
          InputStream in = file.inputStream(0)) {
        assertThat(new String(in.readAllBytes(), UTF_8).equals(CONTENT)).isTrue();
      }
    }
  }

  private static void awaitStatus(MultiTenantClusterFixture tenants, String key, String expected) {
    TestConditionPoller.holds(
        expected,
        MultiTenantClusterFixture.LIMIT,
        () ->
            tenants
                .output("volume home", "status" + key)
                .lines()
                .anyMatch(line -> line.startsWith("volume home") && line.contains(expected)));
  }
}
