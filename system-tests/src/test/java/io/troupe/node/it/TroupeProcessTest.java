package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import org.junit.jupiter.api.Test;

/** Checks the startup cache, without which the other tests still pass but take minutes longer. */
final class TroupeProcessTest {
  @Test
  void startupCacheIsCreated() {
    assumeFalse(System.getProperty("troupe.test.jar", "").isEmpty(), "classes have no cache");

    assertThat(JvmStartupCache.CACHE).exists();
  }
}
