package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.id.OsdId;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a cluster with two nodes in site a and one in site b. */
@LongTest
final class SitesTest {
  private static final Duration LIMIT = Duration.ofSeconds(90);

  @TempDir Path dir;
  private final List<TroupeProcess> nodes = new ArrayList<>();
  private final int port;
  private final int metricsOfB;
  private final String head;

  SitesTest() throws IOException {
    port = FreePortFinder.find();
    metricsOfB = FreePortFinder.find();
    head = "127.0.0.1:" + port;
  }

  @AfterEach
  void stop() {
    TroupeProcess.closeAll(nodes);
  }

  @Test
  void copiesMastersAndReadsFollowTheSites() throws Exception {
    start("a", "--roles dir,mrc,osd --port " + port);
    start("a", "--roles mrc,osd --port 0 --seed " + head);
    start(
        "b",
        "--roles mrc,osd --port 0 --seed "
            + head
            + " -Dtroupe.node.metrics=127.0.0.1:"
            + metricsOfB);
    try (TroupeClient client =
        TroupeClient.connect(
            head,
            ConfigurationLoader.load(
                Optional.empty(), Map.of("troupe.gateway.site", "b"), ConfigFactory.empty()))) {
      TestConditionPoller.holds(
          "the round trip is measured",
          LIMIT,
          () -> !await(client.admin().sites()).distances().roundTrip("a", "b").isZero());

      troupe("no node is in site x", "mkvol v --sites a,x");
      troupe("is not a site name", "mkvol v --sites a,,b");
      troupe("needs 2 OSDs in site b, which has 1", "mkvol v --sites b,b,a");
      troupe(
          "survives the loss of site b, but stops without site a (data, metadata, DIR)",
          "mkvol v --sites a,a,b");
      awaitMasters(client, "a");
      troupe("site a: 2 of 2 nodes online; round trip to b", "status");
      // Status promises nothing about an OSD that answers late.
      TestConditionPoller.holds(
          "the volume survives site b",
          LIMIT,
          () -> {
            try (TroupeProcess status =
                TroupeProcess.start(
                    "survivesLossOfSites", List.of("status", "--json", "--node", head))) {
              return status.readyLine().contains("\"survivesLossOfSites\":[\"b\"]");
            }
          });
      readsFromSiteB(client);
      TestConditionPoller.holds(
          "one store reports the volume's only file",
          LIMIT,
          () -> {
            int volumes = 0;
            for (OsdId store : await(client.admin().clusterView()).stores()) {
              volumes += await(client.admin().volumesIn(store)).size();
            }
            return volumes == 1;
          });

      troupe("has sites b,a,a", "chvol v --sites b,a,a");
      troupe("sites=b,a,a", "lsvol");
      awaitMasters(client, "b");
    }
  }

  /** Waits until the partition and the current sets of the volume have their masters in a site. */
  private static void awaitMasters(TroupeClient client, String site) throws Exception {

    AtomicReference<List<PartitionStatus>> reported = new AtomicReference<>(List.of());
    try {
      TestConditionPoller.holds(
          "the masters are in site " + site,
          LIMIT,
          () -> {
            ClusterPolicies policies = await(client.admin().policies());
            List<PartitionStatus> partitions = await(client.partitions());
            reported.set(partitions);
            return partitions.stream()
                    .filter(
                        p ->
                            policies.sitesOf(p.partition()).isPrimary(site)
                                && policies.siteOf(p.master()).equals(site))
                    .count()
                == 4;
          });
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "; the masters report " + reported.get(), e);
    }
  }

  private void readsFromSiteB(TroupeClient client) throws Exception {
    byte[] content = new byte[2 << 20];
    new Random(1).nextBytes(content);
    try (TroupeVolume volume = await(client.openVolume("v"));
        TroupeFile file = await(volume.create("/file"))) {
      assertThat(await(file.write(ByteBuffer.wrap(content), 0))).isEqualTo(content.length);
      var unused = await(file.flush());
      TestConditionPoller.holds(
          "the OSD in site b serves reads",
          LIMIT,
          () -> {
            ByteBuffer read = ByteBuffer.allocate(content.length);
            assertThat(await(file.read(read, 0))).isEqualTo(content.length);
            assertThat(Arrays.equals(read.array(), content)).isTrue();
            try (InputStream metrics =
                URI.create("http://127.0.0.1:" + metricsOfB + "/metrics").toURL().openStream()) {
              return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
                  .lines()
                  .anyMatch(line -> line.matches("troupe_osd_reads_for_others_total\\S* [1-9].*"));
            }
          });
    }
  }

  private void start(String site, String options) throws IOException {
    List<String> args =
        new ArrayList<>(
            List.of(
                "node",
                "--data",
                dir.resolve("n" + nodes.size()).toString(),
                "-Dtroupe.node.site=" + site,
                "-Dtroupe.directory.offline-after=60s"));
    args.addAll(List.of(options.split(" ", -1)));
    nodes.add(TEST_JVM.start("is running", args));
  }

  /** Runs a subcommand, which must print the expected text. */
  private void troupe(String expected, String command) throws IOException {
    TroupeProcess.start(expected, List.of((command + " --node " + head).split(" ", -1))).close();
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }
}
