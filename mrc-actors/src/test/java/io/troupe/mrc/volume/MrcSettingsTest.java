package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class MrcSettingsTest {
  private static final Config TROUPE =
      ConfigFactory.parseString(
          """
          mrc {
            durability = always, sync-interval = 1s
            max-batch = 256, max-pending = 100, max-opens = 100, reap-at-once = 64
            reap-interval = 10s, lease-duration = 3s, request-timeout = 5s
            max-active-volumes = 10, max-active-files = 10, reopen-grace = 15s, eviction-timeout = 30s
            lock-grace = 60s, session-timeout = 12h
          }
          gateway { metadata-timeout = 60s, report-interval = 1s, metadata-attempt = 2s }
          """);

  private static MrcSettings with(String more) {
    return MrcSettings.of(ConfigFactory.parseString(more).withFallback(TROUPE));
  }

  @Test
  void claimsTimeOutBeforeTheCallsThatWaitForThem() {
    assertThat(with("mrc.eviction-timeout = 45s").claimTimeout()).hasSeconds(45);
    assertThat(with("gateway.metadata-timeout = 8s").claimTimeout()).hasSeconds(6);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> with("mrc.eviction-timeout = 46s"))
        .withMessageContaining("troupe.mrc.eviction-timeout must be 3000 ms to 45000 ms");
  }

  @Test
  void gracePeriodLetsClientsNoticeRestart() {
    assertThat(with("").reopenGrace()).isEqualTo(Duration.ofSeconds(15));
    assertThat(with("mrc.reopen-grace = 6s").reopenGrace()).isEqualTo(Duration.ofSeconds(6));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> with("mrc.reopen-grace = 5999ms"))
        .withMessageContaining("troupe.mrc.reopen-grace must be 6000 ms");
    assertThatIllegalArgumentException().isThrownBy(() -> with("mrc.reopen-grace = 11m"));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> with("gateway.report-interval = 7s"))
        .withMessageContaining("18000 ms");
  }

  @Test
  void theLockGraceEndsBeforeTheSession() {
    assertThat(with("").sessions()).isEqualTo(ClientSessionTimeouts.DEFAULT);
    assertThatIllegalArgumentException().isThrownBy(() -> with("mrc.lock-grace = 1s"));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> with("mrc.session-timeout = 59s"))
        .withMessageContaining("troupe.mrc.session-timeout");
  }
}
