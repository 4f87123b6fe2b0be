package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reads and fills replicas in a secured cluster whose data is in site a, and whose cache is in site
 * b.
 */
@LongTest
final class ReadOnlyReplicasTest {
  private static final Duration LIMIT = MultiTenantClusterFixture.LIMIT;
  private static final String IN_A = "-Dtroupe.node.site=a";
  private static final String CACHE_IN_B =
      "--port 0 -Dtroupe.node.site=b -Dtroupe.osd.cache-size=64MiB -Dtroupe.osd.cache-only=on";
  private static final List<String> FILES =
      List.of("/plain", "/copies", "/coded", "/.snapshots/before/plain");

  /** Ends inside a block. */
  private static final String CONTENT =
      IntStream.range(0, 350_001).mapToObj(Integer::toString).collect(Collectors.joining(" "));

  @TempDir Path dir;

  @Test
  void aSiteReadsFromItsCacheThroughDamageAndRestarts() throws Exception {
    try (MultiTenantClusterFixture tenants =
        new MultiTenantClusterFixture(dir, NodeLaunchMode.TEST_JVM, IN_A)) {
      String admin = " --key " + tenants.key("admin", "");
      Path teamKey = tenants.key("team", "--volume home:/a");
      writeFiles(tenants, admin);
      assertThat(tenants.output("no OSD", "replicas fill home:/a --site b" + admin))
          .contains("troupe.osd.cache-size");
      TroupeProcess cache =
          tenants.cluster.node("cache", CACHE_IN_B + " --join " + tenants.cluster.invite("osd"));

      Config inSiteB =
          ConfigFactory.parseMap(
              Map.of(TlsKeyFile.KEY, teamKey.toString(), "troupe.gateway.site", "b"));

      try (TroupeClient team = TroupeClient.connect(tenants.cluster.head(), inSiteB);
          TroupeVolume home = get(team.openVolume("home"))) {
        for (String path : FILES) {
          TestConditionPoller.holds(
              "a read has cached " + path,
              LIMIT,
              () ->
                  read(home, path).equals(CONTENT)
                      && list(tenants, path + admin).getLong("cachedBytes") == CONTENT.length());
        }
        assertThat(tenants.output("unrestricted key", "replicas fill home:/plain --key " + teamKey))
            .contains("in site b");

        ShellRunner.run(
            dir,
            "find cache/objects/cache -type f -exec dd if=/dev/zero of={} bs=1 count=9 conv=notrunc status=none ';'");
        // A client bypasses a cache that answers slowly.
        TestConditionPoller.holds(
            "the cache has noticed the damage",
            LIMIT,
            () -> {
              assertContent(home);
              return cache.output().contains("event=cached-object-damaged");
            });

        fillsFollowsAndUnpins(tenants, admin);
        tenants.output("pinned in site b", "replicas fill home:/a/coded --keep 1h" + admin);
        cache.terminate();
        assertContent(home);
        tenants.cluster.node("cache", CACHE_IN_B + " --roles osd --seed " + tenants.cluster.head());
        TestConditionPoller.holds(
            "the pin has survived",
            LIMIT,
            () -> list(tenants, "/coded" + admin).getLong("pinnedBytes") == CONTENT.length());
      }
    }
  }

  private static void writeFiles(MultiTenantClusterFixture tenants, String admin)
      throws IOException {
    for (String name : List.of("osd2", "osd3")) {
      tenants.cluster.node(name, IN_A + " --port 0 --join " + tenants.cluster.invite("osd"));
    }
    MultiTenantClusterFixture.write(tenants.home, "/a/plain", CONTENT);
    get(tenants.home.setNewFileReplicas("/a", 3));
    MultiTenantClusterFixture.write(tenants.home, "/a/copies", CONTENT);
    get(tenants.home.setNewFileCode("/a", new ErasureCode(2, 1)));
    MultiTenantClusterFixture.write(tenants.home, "/a/coded", CONTENT);
    tenants.output("coded in", "code home" + admin);
    get(tenants.home.createSnapshot("before"));
  }

  private static void fillsFollowsAndUnpins(MultiTenantClusterFixture tenants, String admin)
      throws IOException {
    try (TroupeProcess follower =
        tenants.cluster.start(
            "pinned in site b",
            "replicas fill home:/a --site b --follow --node " + tenants.cluster.head() + admin)) {
      assertThat(follower.readyLine()).startsWith("5 files");
      MultiTenantClusterFixture.write(tenants.home, "/a/hello", CONTENT);
      TestConditionPoller.holds(
          "the change is pinned",
          LIMIT,
          () -> list(tenants, "/hello" + admin).getLong("pinnedBytes") == CONTENT.length());
    }
    TestConditionPoller.holds(
        "site b has all data",
        LIMIT,
        () -> tenants.output("SITE", "replicas list home:/a" + admin).matches("(?s).*b +100 %.*"));
    tenants.output("5 files unpinned", "replicas unpin home:/a" + admin);
    TestConditionPoller.holds(
        "nothing is pinned", LIMIT, () -> list(tenants, admin).getLong("pinnedBytes") == 0);
  }

  private static Config list(MultiTenantClusterFixture tenants, String pathAndKey)
      throws IOException {
    String json = tenants.cluster.runCommand("sites", "replicas list --json home:/a" + pathAndKey);
    return ConfigFactory.parseString(json).getConfigList("sites").getFirst();
  }

  private static void assertContent(TroupeVolume volume) throws IOException {
    for (String path : FILES) {
      assertThat(read(volume, path).equals(CONTENT)).as(path).isTrue();
    }
  }

  private static String read(TroupeVolume volume, String path) throws IOException {
    try (TroupeFile file = get(volume.open(path));
        InputStream in = file.inputStream(0)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
