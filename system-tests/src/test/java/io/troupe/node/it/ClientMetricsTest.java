package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a client's activity appears in the metrics of a real node. */
@Timeout(180)
final class ClientMetricsTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final String SNAPSHOT_AGE = "troupe_snapshot_age_seconds{volume=\"home\"}";

  @TempDir Path dir;
  private String endpoint = "";

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private double value(String series) {
    try (InputStream in = URI.create("http://" + endpoint + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(series + " "))
          .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
          .findAny()
          .orElse(-1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private double count(String operation, String outcome) {
    return value(
        "troupe_operations_total{operation=\"%s\",outcome=\"%s\"}".formatted(operation, outcome));
  }

  private void awaitValue(String series, double expected) {
    TestConditionPoller.holds(series + " is " + expected, LIMIT, () -> value(series) == expected);
  }

  @Test
  void countsOperationsBytesSessionsAndQuotas() throws Exception {
    endpoint = "127.0.0.1:" + FreePortFinder.find();
    Config config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of(
                "troupe.node.port",
                "0",
                "troupe.security",
                "none",
                "troupe.node.metrics",
                endpoint),
            ConfigFactory.empty());
    try (NodeRuntime node =
        NodeRuntime.start(
            new NodeOptions(EnumSet.allOf(Role.class), dir, List.of(), config, Optional.empty()))) {
      assertThat(count("mkdir", "ok")).isZero();
      node.makeVolumeIfMissing("home");
      try (TroupeVolume volume = await(node.client().openVolume("home"))) {
        use(volume);
        assertThat(value(SNAPSHOT_AGE)).isNegative();
        await(volume.createSnapshot("now"));
        assertThat(value(SNAPSHOT_AGE)).isNotNegative();
        volume.quotas().set(Account.VOLUME, Amount.ofBytes(50_000));
      }

      // A busy client may repeat a request.
      for (String operation : List.of("mkdir", "create", "write", "read")) {
        assertThat(count(operation, "ok")).as(operation).isPositive();
      }
      assertThat(count("lookup", "rejected")).isPositive();
      assertThat(value("troupe_operation_duration_seconds_sum{operation=\"mkdir\"}")).isPositive();
      assertThat(value("troupe_client_written_bytes_total")).isGreaterThanOrEqualTo(3000);
      assertThat(value("troupe_client_read_bytes_total")).isGreaterThanOrEqualTo(3000);
      String quota = "_bytes{id=\"0\",kind=\"volume\",volume=\"home\"}";
      awaitValue("troupe_quota_limit" + quota, 50_000);
      awaitValue("troupe_quota_used" + quota, 3000);
      awaitValue("troupe_sessions", 0);
    }
  }

  private void use(TroupeVolume volume) {
    await(volume.makeDirectory("/d"));
    assertThat(volume.stat("/missing")).failsWithin(LIMIT);
    try (TroupeFile file = await(volume.create("/d/f"))) {
      await(file.write(ByteBuffer.allocate(1000), 0));
      await(file.append(ByteBuffer.allocate(2000)));
      await(file.flush());
    }
    try (TroupeFile file = await(volume.open("/d/f"))) {
      await(file.read(ByteBuffer.allocate(3000), 0));
      awaitValue("troupe_sessions", 1);
    }
  }
}
