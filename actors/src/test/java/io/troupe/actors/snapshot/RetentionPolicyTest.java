package io.troupe.actors.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetentionPolicyTest {
  private static List<String> expired(String policy, String... times) {
    return RetentionPolicy.parse(policy)
        .expired(List.of(times), time -> Instant.parse(time + ":00:00Z"));
  }

  @Test
  void printsWhatItParses() {
    assertThat(RetentionPolicy.parse("5, 30min,24h,7d,4w,12m,2y"))
        .hasToString("5,30min,24h,7d,4w,12m,2y")
        .returns(84, RetentionPolicy::maxKept);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "0h", "-1h", "h", "1x", "1h,", "1h,2h", "1234567d", "7d@", "7d@Mars", "@UTC"})
  void rejectsInvalidText(String text) {
    assertThatThrownBy(() -> RetentionPolicy.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("24h,7d,4w");
  }

  @Test
  void keepsTheNewestOfEachPeriodThatHasAny() {
    assertThat(
            expired(
                "2h,3d",
                "2026-01-01T10",
                "2026-01-02T09",
                "2026-01-02T10",
                "2026-01-09T10",
                "2026-02-01T08",
                "2026-02-01T09",
                "2026-02-01T10"))
        .containsExactly("2026-01-01T10", "2026-01-02T09", "2026-02-01T08");
  }

  @Test
  void weeksBeginOnMondayAndSpanTheNewYear() {
    assertThat(expired("9w", "2025-12-28T23", "2025-12-29T00", "2026-01-04T23", "2026-01-05T00"))
        .containsExactly("2025-12-29T00");
  }

  @Test
  void theSameMonthOfTwoYearsCountsTwice() {
    assertThat(expired("2m", "2025-03-01T00", "2025-03-31T23", "2026-03-01T00"))
        .containsExactly("2025-03-01T00");
    assertThat(expired("1y", "2025-03-01T00", "2026-03-01T00")).containsExactly("2025-03-01T00");
  }

  @Test
  void aPlainCountKeepsTheNewestItems() {
    assertThat(expired("2", "2026-01-01T01", "2026-01-01T02", "2026-01-01T02"))
        .containsExactly("2026-01-01T01");
    assertThat(expired("2")).isEmpty();
  }

  @Test
  void daysFollowTheGivenZone() {
    // 01:00 in Berlin on three days, around the start of summer time.
    String[] nightly = {"2027-03-27T00", "2027-03-28T00", "2027-03-28T23"};

    assertThat(expired("7d", nightly)).containsExactly("2027-03-28T00");
    assertThat(expired("7d@Europe/Berlin", nightly)).isEmpty();
  }

  @Test
  void spellsOutItsUnits() {
    assertThat(RetentionPolicy.parse("5,60min,60m").describe())
        .isEqualTo(
            "the newest 5, and the newest of each of the last 60 minutes, and the newest of each of the last 60 months (UTC)");
  }
}
