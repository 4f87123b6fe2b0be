package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class MaintenanceSchedulerTest {
  private static final Duration FOREVER = Duration.ofDays(1);

  private final MaintenanceScheduler scheduler = new MaintenanceScheduler();
  private final Semaphore started = new Semaphore(0);
  private final Semaphore mayFinish = new Semaphore(0);
  private final Semaphore ends = new Semaphore(0);

  private MaintenanceScheduler.Loop startBlockingLoop() {
    MaintenanceScheduler.Loop loop =
        scheduler.loop(
            () -> {
              started.release();
              mayFinish.acquireUninterruptibly();
              return FOREVER;
            },
            ends::release);
    loop.wake();
    return loop;
  }

  @AfterEach
  void close() {
    scheduler.close();
    mayFinish.release(1000);
  }

  @Test
  void blockedStepsHoldUpNoOtherLoop() throws InterruptedException {
    int loops = 10 * MaintenanceScheduler.MIN_THREADS;
    for (int i = 0; i < loops; i++) {
      startBlockingLoop();
    }

    started.acquire(loops);
  }

  @Test
  void wakeDuringAStepSkipsThePause() throws InterruptedException {
    MaintenanceScheduler.Loop loop = startBlockingLoop();
    started.acquire();

    loop.wake();
    mayFinish.release();

    started.acquire();
  }

  @Test
  void endsAfterTheRunningStep() throws InterruptedException {
    MaintenanceScheduler.Loop loop = startBlockingLoop();
    started.acquire();

    loop.stop();
    assertThat(loop.awaitEnd(Duration.ZERO)).isFalse();
    mayFinish.release();

    assertThat(loop.awaitEnd(FOREVER)).isTrue();
    ends.acquire();
  }
}
