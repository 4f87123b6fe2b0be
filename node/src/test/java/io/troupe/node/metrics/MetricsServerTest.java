package io.troupe.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.node.ClusterViewFixtures;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import io.troupe.node.config.ConfigurationException;
import io.troupe.osd.cache.CacheCounters;
import io.troupe.osd.store.BackgroundDataScrubber;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(60)
class MetricsServerTest {
  private static final BackgroundDataScrubber.ScrubStats FOUND =
      new BackgroundDataScrubber.ScrubStats(1, 2, 3);

  private static final NodeId NODE = new NodeId(new UUID(0, 1));

  @TempDir Path dir;

  private static ClusterView view() {
    return ClusterViewFixtures.create(
        new ViewVersion(1, 1),
        List.of(
            RegisteredNodeFixtures.create(service(NODE, 70), true, 0),
            RegisteredNodeFixtures.create(service(new NodeId(new UUID(0, 2)), 0), false, 9_000)
                .postponed(0, true),
            RegisteredNodeFixtures.create(
                service(new NodeId(new UUID(0, 3)), 0).givenUp(), false, 9_000)),
        List.of());
  }

  private static NodeRegistration service(NodeId node, long free) {
    return NodeRegistrationFixtures.create(
        node, List.of(Role.OSD), "h:1", Optional.empty(), 100, free);
  }

  private static MetricsServer.Sources sources(Store store) {
    return sources(store, () -> true);
  }

  private static MetricsServer.Sources sources(Store store, BooleanSupplier isCaughtUp) {
    return new MetricsServer.Sources(
        NODE,
        MetricsServerTest::view,
        () -> ClusterPolicies.NONE,
        List::of,
        store::stats,
        () -> 2,
        () -> FOUND,
        () -> 4,
        new ClientOperationMetrics(),
        () -> Map.of("home", List.of(new Quota(Account.VOLUME, new Amount(9, 9), Amount.NONE))),
        () -> Map.of("home", scheduled(backup("backup-ab-1", 0))),
        () ->
            Map.of(
                22_001,
                new CodingStatus(
                    5,
                    8,
                    2,
                    0,
                    0,
                    List.of(new CodingStatus.ShardUsage(NODE, 12, true)),
                    1,
                    1,
                    Optional.of("no OSD"))),
        new CacheCounters(),
        isCaughtUp);
  }

  private static SnapshotInfo backup(String name, long second) {
    return new SnapshotInfo(
        1, name, new FileTime(second, 0), SnapshotInfo.Origin.BACKUP, List.of());
  }

  private static SnapshotList scheduled(SnapshotInfo... snapshots) {
    SnapshotSchedule hourly =
        new SnapshotSchedule(Duration.ofHours(1), RetentionPolicy.parse("24h"));
    return new SnapshotList(
        List.of(snapshots), 0, Optional.of(hourly), Optional.empty(), Optional.empty());
  }

  private static String get(int port) throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + port + "/metrics");
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  @Test
  void isReadyOnlyOnceTheNodeHasCaughtUp() throws Exception {
    AtomicBoolean isCaughtUp = new AtomicBoolean();
    try (Store store = Store.open(dir, StoreOptions.defaults());
        MetricsServer metrics =
            MetricsServer.serve("127.0.0.1:0", sources(store, isCaughtUp::get));
        HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest ready =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + metrics.port() + "/ready"))
              .build();
      assertThat(http.send(ready, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(503);

      isCaughtUp.set(true);

      assertThat(http.send(ready, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(200);
    }
  }

  @Test
  void servesPrometheusMetrics() throws Exception {
    try (Store store = Store.open(dir, StoreOptions.defaults());
        MetricsServer metrics = MetricsServer.serve("127.0.0.1:0", sources(store))) {
      LoggerFactory.getLogger("test").warn("directory=/d event=disk-nearly-full");
      LoggerFactory.getLogger("test").info("event=not-counted");

      assertThat(get(metrics.port()).lines())
          .contains(
              "troupe_cluster_nodes{status=\"online\"} 1.0",
              "troupe_cluster_nodes{status=\"offline\"} 1.0",
              "troupe_disk_free_bytes{address=\"h:1\",node=\"%s\"} 70.0".formatted(NODE),
              "troupe_cluster_paused_replacements 1.0",
              "troupe_node_incomplete_partitions 2.0",
              "troupe_scrub_damaged_objects 3.0",
              "troupe_coding_data_bytes{state=\"degraded\"} 2.0",
              "troupe_coding_shard_bytes 12.0",
              "troupe_coding_blocked_sets 1.0",
              "troupe_osd_reads_for_others_total 4.0",
              "troupe_warnings_total{event=\"disk-nearly-full\",level=\"WARN\"} 1.0")
          .anyMatch(line -> line.startsWith("troupe_store_commits_total "))
          .anyMatch(line -> line.startsWith("jvm_memory_used_bytes"))
          .noneMatch(line -> line.contains("not-counted"));

      assertThatThrownBy(() -> MetricsServer.serve("127.0.0.1:" + metrics.port(), sources(store)))
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining("troupe.node.metrics");
    }
  }

  @Test
  void aFreshNodeHasEverySeriesThatTheAlertRulesUse() throws Exception {
    List<String> used =
        Pattern.compile("troupe_\\w+|(event|outcome|le)=\"[^\"]+\"")
            .matcher(Files.readString(Path.of("src/dist/share/prometheus/alerts.yml")))
            .results()
            .map(MatchResult::group)
            .toList();

    try (Store store = Store.open(dir, StoreOptions.defaults());
        MetricsServer metrics = MetricsServer.serve("127.0.0.1:0", sources(store))) {
      assertThat(used).contains("event=\"damaged\"", "troupe_cluster_missing_replicas");
      assertThat(get(metrics.port())).contains(used);
    }
  }

  @Test
  void rejectsInvalidAddresses() {
    for (String wrong : List.of("9464", "host:", ":9464", "h:x", "no.such.host.invalid:1")) {
      assertThatThrownBy(
              () ->
                  MetricsServer.serve(
                      wrong,
                      new MetricsServer.Sources(
                          NODE,
                          MetricsServerTest::view,
                          () -> ClusterPolicies.NONE,
                          List::of,
                          () -> {
                            throw new AssertionError("nobody asks");
                          },
                          () -> 0,
                          () -> FOUND,
                          () -> 4,
                          new ClientOperationMetrics(),
                          Map::of,
                          Map::of,
                          Map::of,
                          new CacheCounters(),
                          () -> true)))
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining(wrong);
    }
  }

  @Test
  void exportsOnlyTheFullestQuotas() {
    List<Quota> quotas =
        IntStream.rangeClosed(0, QuotaMetricsCollector.MAX_QUOTAS)
            .mapToObj(i -> new Quota(Account.ofUser(i), Amount.ofBytes(5000), Amount.ofBytes(i)))
            .toList();

    List<String> ids =
        new QuotaMetricsCollector(() -> Map.of("home", quotas))
            .collect().stream()
                .flatMap(family -> family.getDataPoints().stream())
                .map(point -> String.valueOf(point.getLabels().get("id")))
                .toList();

    assertThat(ids).hasSize(2 * QuotaMetricsCollector.MAX_QUOTAS).doesNotContain("0");
  }

  @Test
  void anUnfinishedBackupDoesNotResetTheAgeOfTheLastOne() {
    Map<String, SnapshotList> volumes =
        Map.of(
            "home",
            scheduled(
                backup("backup-ab-4", 100),
                backup("backup-cd-9.1", 300),
                backup("backup-ab-5", 900)),
            "new",
            scheduled());

    List<String> series = new ArrayList<>();
    for (var family :
        new SnapshotMetricsCollector(
                () -> volumes, InstantSource.fixed(Instant.ofEpochSecond(1000)))
            .collect()) {
      for (var point : ((GaugeSnapshot) family).getDataPoints()) {
        series.add(family.getMetadata().getName() + point.getLabels() + " " + point.getValue());
      }
    }

    assertThat(series)
        .containsExactlyInAnyOrder(
            "troupe_backup_age_seconds{repository=\"ab\",volume=\"home\"} 900.0",
            "troupe_backup_age_seconds{repository=\"cd\",volume=\"home\"} 700.0",
            "troupe_snapshot_age_seconds{volume=\"home\"} 100.0",
            "troupe_snapshot_age_seconds{volume=\"new\"} Infinity",
            "troupe_snapshot_interval_seconds{volume=\"home\"} 3600.0",
            "troupe_snapshot_interval_seconds{volume=\"new\"} 3600.0");
  }
}
