package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Freezes an MRC beyond its clients' timeout while their requests are in flight. */
@LongTest
final class FrozenMrcTest {
  @TempDir Path dir;

  @Test
  void timedOutRequestIsNotAppliedLater() throws Exception {
    int port = FreePortFinder.find();
    String address = "127.0.0.1:" + port;
    try (TroupeProcess node =
        TroupeProcess.start(
            "is running",
            List.of(
                "node",
                "--roles",
                "dir,mrc,osd",
                "--data",
                dir.resolve("data").toString(),
                "--port",
                Integer.toString(port)))) {
      TroupeProcess.start("volume home", List.of("mkvol", "home", "--node", address)).close();
      try (TroupeClient troupe =
          TroupeClient.connect(
              address,
              ConfigurationLoader.load(
                  Optional.empty(),
                  Map.of(),
                  ConfigFactory.parseString("troupe.gateway.metadata-timeout = 4s")))) {
        TroupeVolume home = troupe.openVolume("home").toCompletableFuture().join();
        home.makeDirectory("/before").toCompletableFuture().join();

        node.freeze();
        assertThatThrownBy(() -> home.makeDirectory("/late").toCompletableFuture().join())
            .isInstanceOf(CompletionException.class);
        node.resume();

        // This request takes the same connection, so it arrives after the timed-out one.
        TestConditionPoller.holds(
            "the MRC answers", Duration.ofMinutes(1), () -> tryMakeDirectory(home, "/after"));
        assertThat(home.listAll("/").toCompletableFuture().join())
            .extracting(e -> e.name().toString())
            .containsExactlyInAnyOrder("before", "after");
      }
      node.terminate();
    }
  }

  private static boolean tryMakeDirectory(TroupeVolume volume, String directory) {
    return volume
        .makeDirectories(directory)
        .handle((done, failure) -> failure == null)
        .toCompletableFuture()
        .join();
  }
}
