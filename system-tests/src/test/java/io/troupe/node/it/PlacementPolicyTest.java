package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.OsdSet;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Places data by labels and by plug-ins in a real cluster: three OSDs with SSDs and one without.
 */
@LongTest
final class PlacementPolicyTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int HDD = 0;

  /** A busy machine must not make a placement fall back to the default policy. */
  private static final String LONG_PLUGIN_TIMEOUT = "-Dtroupe.plugin-timeout=30s";

  private static final String FAULTY =
      """
      import io.troupe.actors.policy.*;
      import java.util.*;

      public class Faulty implements PlacementPolicy, ReplicaSelectionPolicy {
        public String name() { return "faulty"; }
        public Map<OsdInfo, Double> weigh(List<OsdInfo> osds, String argument) {
          throw new IllegalStateException("no weights");
        }
        public OsdInfo select(Read read, List<OsdInfo> replicas, String argument) { return null; }
      }
      """;

  @TempDir Path dir;
  private final List<String> osds = new ArrayList<>();
  private final Map<String, Integer> fileCounts = new HashMap<>();
  private final byte[] content = new byte[2 << 20];

  @Test
  void volumesFollowTheirPolicies() throws Exception {
    new Random(1).nextBytes(content);
    Path plugins = Files.createDirectory(dir.resolve("plugins"));
    Files.writeString(plugins.resolve("Faulty.java"), FAULTY);
    for (String example : List.of("LeastUsedPlacement.java", "PreferSsdReplica.java")) {
      Files.copy(Path.of("../examples/plugins", example), plugins.resolve(example));
    }
    String withPlugins = "-Dtroupe.plugins=" + plugins;
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir, withPlugins, LONG_PLUGIN_TIMEOUT)) {
      for (String disk : List.of("hdd", "ssd", "ssd", "ssd")) {
        osds.add(
            OsdClusterFixture.uuid(
                cluster.osd(
                    TEST_JVM,
                    osds.size(),
                    withPlugins,
                    LONG_PLUGIN_TIMEOUT,
                    "-Dtroupe.node.labels=disk=" + disk,
                    "-Dtroupe.node.zone=" + disk,
                    "-Dtroupe.osd.segment-size=4MiB")));
      }
      try (TroupeClient client = cluster.connect()) {
        refusesWhatTheClusterLacks(cluster);
        keepsCopiesAndShardsOnLabelledOsds(cluster, client);
        movesFilesAfterAChangeOfPolicy(cluster, client);
        runsTheExamples(cluster, client);
        reportsAFaultyPluginAndCarriesOn(cluster, client);
      }
    }
  }

  private void refusesWhatTheClusterLacks(OsdClusterFixture cluster) throws IOException {
    troupe(
        cluster,
        "code 3+1 needs 4 OSDs, but placement policy label:disk=ssd allows only 3",
        "mkvol v --code 3+1 --placement label:disk=ssd");
    troupe(
        cluster, "authorization policy absent is not loaded on", "mkvol v --authorization absent");
    troupe(cluster, "disk=hdd", "osd list");
  }

  private void keepsCopiesAndShardsOnLabelledOsds(OsdClusterFixture cluster, TroupeClient client)
      throws Exception {
    troupe(cluster, "volume single", "mkvol single --replicas 1 --placement label:disk=ssd");
    troupe(cluster, "volume coded", "mkvol coded --code 2+1 --placement label:disk=ssd");
    troupe(cluster, "placement=label:disk=ssd", "lsvol");

    assertThat(writeAndLocate(client, "single", 10)).doesNotContain(osds.get(HDD));
    var unused = writeAndLocate(client, "coded", 4);
    troupe(cluster, "coded in", "code coded");

    assertThat(await(client.status()).sets()).isNotEmpty().noneMatch(this::usesHdd);
    assertThat(shardFiles(HDD)).isZero();
    assertThat(shardFiles(1)).isPositive();
  }

  private void movesFilesAfterAChangeOfPolicy(OsdClusterFixture cluster, TroupeClient client)
      throws Exception {
    troupe(cluster, "existing files stay", "chvol single --placement label:disk=hdd");

    try (TroupeVolume volume = await(client.openVolume("single"));
        VolumeFileSystem fs = await(client.openFileSystem("single"));
        TroupeFile file = await(volume.open("/file1"))) {
      long inode = await(file.stat()).inode();
      TestConditionPoller.holds(
          "the file has moved",
          LIMIT,
          () -> {
            var unused = await(volume.setReplicas("/file1", 1, status -> {}));
            return await(fs.describe(inode)).orThrow().contains(osds.get(HDD));
          });
      verify(file);
    }
  }

  private void runsTheExamples(OsdClusterFixture cluster, TroupeClient client) throws Exception {
    troupe(
        cluster,
        "volume example",
        "mkvol example --replicas 2 --placement least-used:hdd --replica-selection prefer-ssd");

    var unused = writeAndLocate(client, "example", 2);

    assertThat(await(client.status()).sets()).noneMatch(this::usesHdd);
    assertThat(faults(client)).isEmpty();
  }

  private void reportsAFaultyPluginAndCarriesOn(OsdClusterFixture cluster, TroupeClient client)
      throws Exception {
    troupe(
        cluster,
        "volume faulty",
        "mkvol faulty --replicas 3 --placement faulty --replica-selection faulty");

    TestConditionPoller.holds(
        "both faults are reported",
        LIMIT,
        () -> {
          var unused = writeAndLocate(client, "faulty", 1);
          String faults = faults(client);
          return faults.contains("no weights") && faults.contains("returned null");
        });
  }

  private boolean usesHdd(OsdSet set) {
    return set.replicas().stream().anyMatch(node -> node.toString().equals(osds.get(HDD)));
  }

  /** Omits the reports of a slow replica selection, which a busy machine causes too. */
  private static String faults(TroupeClient client) throws Exception {
    return await(client.admin().policies()).nodes().stream()
        .flatMap(node -> node.plugins().stream())
        .flatMap(plugin -> plugin.fault().stream())
        .filter(fault -> !fault.contains("that a read waits"))
        .collect(Collectors.joining("\n"));
  }

  /** Writes and reads back new files, and returns the description of their locations. */
  private String writeAndLocate(TroupeClient client, String name, int files) throws Exception {
    StringBuilder locations = new StringBuilder();
    try (TroupeVolume volume = await(client.openVolume(name));
        VolumeFileSystem fs = await(client.openFileSystem(name))) {
      for (int i = 0; i < files; i++) {
        String path = "/file" + fileCounts.merge(name, 1, Integer::sum);
        try (TroupeFile file = await(volume.create(path))) {
          assertThat(await(file.write(ByteBuffer.wrap(content), 0))).isEqualTo(content.length);
          var unused = await(file.flush());
          locations.append(await(fs.describe(await(file.stat()).inode())).orThrow());
        }
        try (TroupeFile file = await(volume.open(path))) {
          verify(file);
        }
      }
    }
    return locations.toString();
  }

  private void verify(TroupeFile file) throws Exception {
    ByteBuffer read = ByteBuffer.allocate(content.length);
    assertThat(await(file.read(read, 0))).isEqualTo(content.length);
    assertThat(Arrays.equals(read.array(), content)).isTrue();
  }

  private long shardFiles(int osd) throws IOException {
    Path shards = dir.resolve("osd" + osd + "/objects/shards");
    if (Files.notExists(shards)) {
      return 0;
    }
    try (Stream<Path> files = Files.walk(shards)) {
      return files.filter(file -> file.getFileName().toString().startsWith("segment-")).count();
    }
  }

  /** Runs a subcommand, which must print the expected text. */
  private static void troupe(OsdClusterFixture cluster, String expected, String command)
      throws IOException {
    cluster.runCommand(expected, command.split(" ", -1));
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }
}
