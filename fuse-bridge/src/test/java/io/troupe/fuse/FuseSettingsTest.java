package io.troupe.fuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.fuse.memory.MemoryMountLauncher;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FuseSettingsTest {
  @Test
  void theDocumentedDefaultsAreValid() {
    FuseSettings s = MemoryMountLauncher.settings("home", "");

    assertThat(s.volume()).isEqualTo("home");
    assertThat(s.threads()).isGreaterThanOrEqualTo(2);
    assertThat(s.attributeTimeout()).isEqualTo(Duration.ofSeconds(1));
    assertThat(s.negativeTimeout()).isZero();
    assertThat(s.readAheadBytes()).isEqualTo(4 << 20);
    assertThat(s.options().allowOther()).isEmpty();
  }

  @Test
  void parsesOverrides() {
    FuseSettings s =
        MemoryMountLauncher.settings("v", "threads = 3\nallow-other = false\nread-ahead = 0");

    assertThat(s.threads()).isEqualTo(3);
    assertThat(s.options().allowOther()).contains(false);
    assertThat(s.readAheadBytes()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "threads = -1",
        "requests = 1",
        "requests = 100000",
        "allow-other = perhaps",
        "unmount-timeout = 0s"
      })
  void rejectsValuesOutOfRange(String overrides) {
    assertThatThrownBy(() -> MemoryMountLauncher.settings("v", overrides))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("troupe.fuse");
  }

  @Test
  void needsAName() {
    assertThatThrownBy(() -> MemoryMountLauncher.settings("", ""))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {64, 384})
  void theDefaultsLeaveRequestBuffersFreeOnALargeMachine(int cores) {
    FuseSettings s = FuseSettings.parse(MemoryMountLauncher.config(""), "v", cores);

    assertThat(s.threads()).isEqualTo(s.requests() / 2);
  }
}
