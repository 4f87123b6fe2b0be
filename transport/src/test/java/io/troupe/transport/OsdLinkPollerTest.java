package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.TestConditionPoller;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class OsdLinkPollerTest {
  /** Counts polls, and throws the given failure if it is unchecked. */
  private static final class CountingLink implements OsdLink {
    final AtomicInteger polls = new AtomicInteger();
    final List<String> closed = new CopyOnWriteArrayList<>();
    private final Throwable failure;

    CountingLink(Throwable failure) {
      this.failure = failure;
    }

    @Override
    public boolean submit(PendingClientObjectRequest pending) {
      return true;
    }

    @Override
    public long poll(long now) {
      polls.incrementAndGet();
      switch (failure) {
        case Error e -> throw e;
        case RuntimeException e -> throw e;
        default -> {}
      }
      return 1;
    }

    @Override
    public PollerIdleStrategy.Urgency urgency() {
      return PollerIdleStrategy.Urgency.OPEN;
    }

    @Override
    public boolean hasEnded() {
      return !closed.isEmpty();
    }

    @Override
    public boolean isOpen() {
      return !hasEnded();
    }

    @Override
    public String endReason() {
      return String.join(",", closed);
    }

    @Override
    public boolean isReplaceable(long now) {
      return hasEnded();
    }

    @Override
    public void close(String why, Executor blocking) {
      closed.add(why);
    }
  }

  @Test
  void failureClosesOnlyItsLinkAndErrorsReachHandler() throws Exception {
    CountingLink sound = new CountingLink(new Exception("none"));
    CountingLink flawed = new CountingLink(new IllegalStateException("flaw"));
    CountingLink starved = new CountingLink(new OutOfMemoryError("no memory"));
    List<Throwable> told = new CopyOnWriteArrayList<>();
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    Thread.setDefaultUncaughtExceptionHandler((thread, why) -> told.add(why));
    try (OsdLinkPoller poller = new OsdLinkPoller("closed", Runnable::run, () -> {})) {
      for (OsdLink link : List.of(flawed, starved, sound)) {
        poller.add(link);
      }
      poller.start();

      TestConditionPoller.holds(
          "the sound link is polled alone",
          Duration.ofSeconds(10),
          () -> poller.size() == 1 && sound.polls.get() > 10);

      assertThat(flawed.closed).containsExactly("java.lang.IllegalStateException: flaw");
      assertThat(starved.closed).containsExactly("java.lang.OutOfMemoryError: no memory");
      assertThat(told).containsExactly(starved.failure);
    } finally {
      Thread.setDefaultUncaughtExceptionHandler(before);
    }
    assertThat(sound.closed).containsExactly("closed");
    assertThat(flawed.closed).hasSize(1);
  }
}
