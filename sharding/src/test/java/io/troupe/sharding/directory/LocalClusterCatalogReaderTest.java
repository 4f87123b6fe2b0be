package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LocalClusterCatalogReaderTest {
  @Test
  void waitsForASlowRead() {
    CompletableFuture<String> read =
        new CompletableFuture<String>().completeOnTimeout("state", 100, TimeUnit.MILLISECONDS);

    String state = LocalClusterCatalogReader.await(read, Duration.ofMinutes(1));

    assertThat(state).isEqualTo("state");
  }

  @Test
  void aTimeoutNamesTheDiskAndTheLimit() {
    // The late result makes the test fail instead of hang if the limit is ignored.
    CompletableFuture<String> read =
        new CompletableFuture<String>().completeOnTimeout("state", 1, TimeUnit.MINUTES);

    assertThatThrownBy(() -> LocalClusterCatalogReader.await(read, Duration.ofSeconds(1)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("cannot read this node's DIR state: its disk did not respond within 1 s");
  }

  @Test
  void anotherFailureKeepsItsCauseAndIsNotReportedAsATimeout() {
    CompletableFuture<String> read = CompletableFuture.failedFuture(new IOException("corrupt"));

    assertThatThrownBy(() -> LocalClusterCatalogReader.await(read, Duration.ofMinutes(1)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("cannot read this node's DIR state")
        .hasRootCauseMessage("corrupt");
  }
}
