package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class FreeSpaceReporterTest {
  private static final long MIB = 1 << 20;

  private final List<CompletableFuture<Boolean>> heartbeats = new ArrayList<>();
  private final FreeSpaceReporter reporter =
      new FreeSpaceReporter(
          () -> {
            heartbeats.add(new CompletableFuture<>());
            return heartbeats.getLast();
          });

  @Test
  void reportsAChangeThatIsLargeForTheCluster() {
    reporter.observe(1000 * MIB, 3);
    heartbeats.getLast().complete(true);

    reporter.observe(960 * MIB, 3);
    assertThat(heartbeats).hasSize(1);
    reporter.observe(940 * MIB, 3);
    assertThat(heartbeats).hasSize(2);
  }

  @Test
  void waitsForTheDirBeforeTheNextReport() {
    reporter.observe(1000 * MIB, 1);

    reporter.observe(2000 * MIB, 1);
    assertThat(heartbeats).hasSize(1);
    heartbeats.getLast().complete(true);
    reporter.observe(2000 * MIB, 1);
    assertThat(heartbeats).hasSize(2);
  }
}
