package io.troupe.node.cli.connection;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.node.cli.output.CommandFailedException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class CliConnectionTest {
  @Test
  void anUnansweredRequestFailsAtItsOwnLimit() {
    assertThatThrownBy(() -> CliConnection.awaitWithRetry(CompletableFuture::new, 5))
        .isInstanceOf(CommandFailedException.class)
        .hasMessage("no answer within 5 s");
  }
}
