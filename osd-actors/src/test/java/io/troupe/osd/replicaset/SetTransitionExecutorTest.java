package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class SetTransitionExecutorTest {
  @Test
  void waitingSetsHoldUpNoOtherSet() throws InterruptedException {
    var executor = new SetTransitionExecutor();
    var all = new Phaser(100);

    for (int set = 0; set < 100; set++) {
      executor.execute(all::arriveAndAwaitAdvance);
    }

    assertThat(all.awaitAdvanceInterruptibly(0)).isEqualTo(1);
  }
}
