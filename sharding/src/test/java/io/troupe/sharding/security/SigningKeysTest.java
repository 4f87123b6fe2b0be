package io.troupe.sharding.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.Capability;
import org.junit.jupiter.api.Test;

final class SigningKeysTest {
  private long nanos;
  private final SigningKeys keys = new SigningKeys(() -> nanos);

  @Test
  void aKeyIsReplacedAndKnownAsLongAsWhatItHasSignedIsValid() {
    SigningKeys.Secret first = keys.current();

    nanos = SigningKeys.USED.toNanos();
    assertThat(keys.current().bytes()).isNotEqualTo(first.bytes());
    assertThat(keys.find(first.number())).containsSame(first.bytes());

    nanos += Capability.VALIDITY.toNanos();
    assertThat(keys.find(first.number())).isEmpty();
  }
}
