package io.troupe.csi;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ClaimIdTest {
  @ParameterizedTest
  @ValueSource(strings = {"home:/", "home:/pvc-1", "a:b:/c:/d e"})
  void readsWhatItWrites(String text) {
    assertThat(ClaimId.parse(text)).map(ClaimId::toString).contains(text);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "home",
        ":/a",
        "home:a",
        "..:/etc",
        "home:/a/../..",
        "home://a",
        "home:/a/",
        "a/b:/c"
      })
  void refusesIdsThatLeaveTheVolume(String text) {
    assertThat(ClaimId.parse(text)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"..", ".snapshots", "a/b", "_a", "näme"})
  void givesEveryNameADirectoryOfItsOwnInTheRoot(String name) {
    assertThat(ClaimId.forName("home", name).path())
        .matches("/_[0-9a-f-]{36}")
        .isNotEqualTo(ClaimId.forName("home", name + "x").path());
  }
}
