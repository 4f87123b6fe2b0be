package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LoginRateLimiterTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  private final LoginRateLimiter loginRateLimiter = new LoginRateLimiter();

  @Test
  void userLimitSpansAddressesAndRefusedAttemptsAreFree() {
    for (int i = 0; i < LoginRateLimiter.MAX_ATTEMPTS; i++) {
      assertThat(loginRateLimiter.tryAcquire(List.of("machine " + i, "alice"), NOW)).isZero();
    }

    for (int i = 0; i < 2 * LoginRateLimiter.MAX_ATTEMPTS; i++) {
      assertThat(loginRateLimiter.tryAcquire(List.of("other", "alice"), NOW.plusSeconds(3)))
          .isEqualTo(Duration.ofSeconds(7));
    }
    assertThat(loginRateLimiter.tryAcquire(List.of("other", "bob"), NOW)).isZero();
    assertThat(
            loginRateLimiter.tryAcquire(
                List.of("other", "alice"), NOW.plus(LoginRateLimiter.REFILL_INTERVAL)))
        .isZero();
  }

  @Test
  void olderTimestampDoesNotBypassTheLimit() {
    Instant now = Instant.ofEpochSecond(100_000);
    for (int i = 0; i < LoginRateLimiter.MAX_ATTEMPTS; i++) {
      assertThat(loginRateLimiter.tryAcquire(List.of("alice"), now)).isZero();
    }

    assertThat(loginRateLimiter.tryAcquire(List.of("alice"), now.minusMillis(1))).isPositive();
  }

  @Test
  void settingTheClockBackDoesNotBlockLogins() {
    Instant now = Instant.ofEpochSecond(100_000);
    assertThat(loginRateLimiter.tryAcquire(List.of("alice"), now)).isZero();

    assertThat(loginRateLimiter.tryAcquire(List.of("alice"), now.minusSeconds(3_600))).isZero();
  }
}
