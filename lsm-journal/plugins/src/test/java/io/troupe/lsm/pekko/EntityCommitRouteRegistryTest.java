package io.troupe.lsm.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class EntityCommitRouteRegistryTest {
  @Test
  void everyBarrierWaitsForAllEarlierWrites() {
    EntityCommitRouteRegistry table = new EntityCommitRouteRegistry(false);
    CompletableFuture<String> write = new CompletableFuture<>();
    var unused = table.write("id", route -> write);

    var first = table.drainInFlightWrites();
    var second = table.drainInFlightWrites();
    assertThat(first).isNotDone();
    assertThat(second).isNotDone();

    write.complete("committed");
    assertThat(first).isCompleted();
    assertThat(second).isCompleted();
  }
}
