package io.troupe.actors.policy;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class PolicyGuardTest {
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger calls = new AtomicInteger();

  private PolicyGuard<Object> guard(PolicyKind kind, Duration timeout) {
    return new PolicyRegistry(
            List.of(new LoadedPolicy(kind, "own", this, "Own.java", "00")), timeout, nanos::get)
        .find(kind, "own")
        .orElseThrow();
  }

  private static Optional<String> call(PolicyGuard<Object> guard, Supplier<String> answer) {
    return guard.call(
        policy -> answer.get(),
        text -> text.isEmpty() ? Optional.of("said nothing") : Optional.empty());
  }

  private static String fail() {
    throw new StackOverflowError("secret");
  }

  @Test
  void anErrorIsAFaultUntilThePolicyHasWorkedForAWhile() {
    PolicyGuard<Object> guard = guard(PolicyKind.PLACEMENT, Duration.ofMinutes(1));

    assertThat(call(guard, PolicyGuardTest::fail)).isEmpty();
    assertThat(call(guard, () -> "fine")).contains("fine");
    assertThat(guard.status().fault().orElseThrow())
        .contains("StackOverflowError at PolicyGuardTest.java:", "secret");

    nanos.addAndGet(PolicyFaultTracker.RECOVERY.toNanos());
    assertThat(call(guard, () -> "fine")).contains("fine");
    assertThat(guard.status().fault()).isEmpty();
  }

  @Test
  void anInvalidAnswerIsAFault() {
    PolicyGuard<Object> guard = guard(PolicyKind.PLACEMENT, Duration.ofMinutes(1));

    assertThat(call(guard, () -> "")).isEmpty();
    assertThat(guard.status().fault()).contains("said nothing");
  }

  @Test
  void theFaultOfALoginPluginQuotesNoMessage() {
    PolicyGuard<Object> guard = guard(PolicyKind.AUTHENTICATION, Duration.ofMinutes(1));

    assertThat(call(guard, PolicyGuardTest::fail)).isEmpty();
    assertThat(guard.status().fault().orElseThrow())
        .contains("StackOverflowError")
        .doesNotContain("secret");
  }

  @Test
  void aPolicyThatIgnoresInterruptsTimesOutAndIsSuspended() {
    PolicyGuard<Object> guard = guard(PolicyKind.AUTHORIZATION, Duration.ofMillis(10));
    CompletableFuture<String> release = new CompletableFuture<>();

    for (int i = 0; i < PolicyFaultTracker.TIMEOUTS_BEFORE_SUSPENSION; i++) {
      assertThat(call(guard, release::join)).isEmpty();
    }
    release.complete("late");

    assertThat(guard.status().fault()).contains("did not answer within 10 ms");
    assertThat(call(guard, () -> "call " + calls.incrementAndGet())).isEmpty();
    assertThat(calls).hasValue(0);
  }

  @Test
  void aPauseThatDelaysManyCallsSuspendsNothing() {
    PolicyFaultTracker faults = new PolicyFaultTracker(nanos::get);
    long startedAtNanos = nanos.getAndAdd(Duration.ofSeconds(2).toNanos());

    for (int i = 0; i < 10; i++) {
      faults.onTimeout("is late", startedAtNanos);
    }

    assertThat(faults.admitsCall()).isTrue();
  }

  @Test
  void slowLoginsDoNotLockOutOthers() {
    PolicyGuard<Object> guard =
        new PolicyGuard<>(
            new LoadedPolicy(PolicyKind.AUTHENTICATION, "own", this, "Own.java", "00"),
            this,
            Duration.ofMillis(10),
            8,
            nanos::get);
    CompletableFuture<String> release = new CompletableFuture<>();
    for (int i = 0; i < PolicyFaultTracker.TIMEOUTS_BEFORE_SUSPENSION; i++) {
      assertThat(call(guard, release::join)).isEmpty();
    }
    release.complete("late");

    // The test does not advance the clock, so a suspension would never end.
    Optional<String> answer = Optional.empty();
    for (int i = 0; i < 1_000 && answer.isEmpty(); i++) {
      answer = call(guard, () -> "fine");
    }

    assertThat(answer).contains("fine");
  }

  @Test
  void aSuspendedPolicyGetsOneTrialAndResumesIfItAnswers() {
    PolicyFaultTracker faults = new PolicyFaultTracker(nanos::get);
    for (int i = 0; i < PolicyFaultTracker.TIMEOUTS_BEFORE_SUSPENSION; i++) {
      faults.onTimeout("hangs", nanos.getAndIncrement() + 1);
      faults.onFault("too many calls are waiting");
    }
    assertThat(faults.admitsCall()).isFalse();

    nanos.addAndGet(PolicyFaultTracker.SUSPENSION.toNanos());
    assertThat(List.of(faults.admitsCall(), faults.admitsCall())).containsExactly(true, false);

    faults.onSuccess();
    assertThat(faults.admitsCall()).isTrue();
  }
}
