package io.troupe.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PasswordNormalizerTest {
  @Test
  void alsoTriesTheLinesThatAnEarlierReleaseTookLiterally() {
    assertThat(PasswordNormalizer.candidates("\t odd  ")).startsWith("odd", "\t odd  ");
    assertThat(PasswordNormalizer.candidates("K\u00f6ln"))
        .contains("K\u00f6ln ", "\uFEFFK\u00f6ln", "Ko\u0308ln");
    assertThat(PasswordNormalizer.candidates(" ")).contains(" ");
  }
}
