package io.troupe.node.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The parent's side, with a shell as the child. PackagesTest covers a real mount. */
@Timeout(60)
final class BackgroundMountTest {
  private static int start(String child) throws IOException, InterruptedException {
    return BackgroundMount.start(List.of("/bin/sh", "-c", child));
  }

  @Test
  void returnsWhileTheChildIsStillRunning() throws Exception {
    assertThat(start("echo DETACHED; exec yes READY 2>/dev/null")).isZero();
  }

  @Test
  void addsNothingToAFailureThatTheChildHasExplained() throws Exception {
    assertThat(start("exit 1")).isEqualTo(1);
  }

  @Test
  void explainsAnyOtherExit() {
    for (String child : List.of("exit 0", "exit 137", "echo DETACHED; exit 1")) {
      assertThatThrownBy(() -> start(child))
          .isInstanceOf(CommandFailedException.class)
          .hasMessageStartingWith("the mount process exited with status ");
    }
  }
}
