package io.troupe.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SigningKeysTest {
  private static final String SCOPE = "20130524/us-east-1/s3/aws4_request";

  private final SigningKeys keys = new SigningKeys();

  private static AccessKey withSecret(String secret) {
    return new AccessKey("AKIAIOSFODNN7EXAMPLE", secret, "a", "v", "/", 1, 1, true);
  }

  @Test
  void aCachedKeyServesNoOtherSecretOrScope() {
    AccessKey old = withSecret("a".repeat(40));
    AccessKey replaced = withSecret("b".repeat(40));
    String nextDay = SCOPE.replace("24", "25");
    byte[] first = keys.of(old, SCOPE);

    assertThat(keys.of(old, SCOPE)).isSameAs(first);
    assertThat(keys.of(replaced, SCOPE))
        .isEqualTo(new SigningKeys().of(replaced, SCOPE))
        .isNotEqualTo(first);
    assertThat(keys.of(replaced, nextDay)).isEqualTo(new SigningKeys().of(replaced, nextDay));
  }
}
