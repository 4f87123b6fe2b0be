package io.troupe.fuse.cache;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class NegativeDentryInvalidationProbeTest {
  private final NegativeDentryInvalidationProbe probe = new NegativeDentryInvalidationProbe(0);

  private boolean passes(boolean kernelFindsName, boolean isCreatedMeanwhile) {
    for (long name = 1; name <= NegativeDentryInvalidationProbe.SUCCESSES; name++) {
      long now = name * NegativeDentryInvalidationProbe.RETRY_NANOS;
      assertThat(probe.begin(name, now)).isTrue();
      if (isCreatedMeanwhile) {
        probe.exists(name);
      }
      probe.finish(name, kernelFindsName, now);
    }
    return probe.hasPassed();
  }

  @Test
  void passesIfTheKernelFindsMissingNames() {
    assertThat(passes(true, false)).isTrue();
  }

  @Test
  void failsIfTheKernelDoesNot() {
    assertThat(passes(false, false)).isFalse();
  }

  @Test
  void aNameThatWasCreatedProvesNothing() {
    assertThat(passes(true, true)).isFalse();
  }
}
