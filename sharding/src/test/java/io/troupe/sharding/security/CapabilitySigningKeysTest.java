package io.troupe.sharding.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.FileCapabilityToken;
import org.junit.jupiter.api.Test;

final class CapabilitySigningKeysTest {
  private long nanos;
  private final CapabilitySigningKeys keys = new CapabilitySigningKeys(() -> nanos);

  @Test
  void rotatedKeyIsKeptUntilItsCapabilitiesExpire() {
    CapabilitySigningKeys.Secret first = keys.current();

    nanos = CapabilitySigningKeys.ROTATION_INTERVAL.toNanos();
    assertThat(keys.current().bytes()).isNotEqualTo(first.bytes());
    assertThat(keys.find(first.number())).containsSame(first.bytes());

    nanos += FileCapabilityToken.VALIDITY.toNanos();
    assertThat(keys.find(first.number())).isEmpty();
  }
}
