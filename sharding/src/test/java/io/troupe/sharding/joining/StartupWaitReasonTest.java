package io.troupe.sharding.joining;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class StartupWaitReasonTest {
  private static final long DELAY_NANOS = StartupWaitReason.LOG_DELAY.toNanos();

  private final AtomicLong clock = new AtomicLong();
  private final List<String> logged = new ArrayList<>();
  private final StartupWaitReason waiting = new StartupWaitReason(clock::get, logged::add);

  @Test
  void aShortWaitAtTheEndOfASlowStartIsNotLogged() {
    waiting.report("admission");
    clock.addAndGet(3 * DELAY_NANOS);

    waiting.report("a quorum");

    assertThat(waiting.reason()).isEqualTo("a quorum");
    assertThat(logged).isEmpty();
  }

  @Test
  void eachLongWaitIsLoggedOnce() {
    for (String reason : List.of("admission", "a quorum")) {
      for (int i = 0; i < 3; i++) {
        waiting.report(reason);
        clock.addAndGet(DELAY_NANOS);
      }
    }

    assertThat(logged).containsExactly("admission", "a quorum");
  }
}
