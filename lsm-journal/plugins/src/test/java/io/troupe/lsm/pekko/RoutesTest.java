package io.troupe.lsm.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class RoutesTest {
  @Test
  void everyBarrierWaitsForAllEarlierWrites() {
    Routes table = new Routes(false);
    CompletableFuture<String> write = new CompletableFuture<>();
    var unused = table.write("id", route -> write);

    var first = table.settled();
    var second = table.settled();
    assertThat(first).isNotDone();
    assertThat(second).isNotDone();

    write.complete("committed");
    assertThat(first).isCompleted();
    assertThat(second).isCompleted();
  }
}
