package io.troupe.bench.smb;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class SmbConformanceReportTest {
  private static final TortureResult PASSED = TortureResult.parse("a", "test: a\nsuccess: a\n");
  private static final TortureResult FAILED =
      TortureResult.parse("a", "test: a\nfailure: a [\nlock.c:1: wrong status\n]\n");
  private static final TortureResult SKIPPED =
      TortureResult.parse("a", "test: a\nskip: a [\nneeds a cluster\n]\n");

  @Test
  void countsOnlyTestsThatPassOverTheLocalFileSystem() {
    var report =
        new SmbConformanceReport(
            "ext4",
            List.of(PASSED, PASSED, FAILED, PASSED),
            List.of(PASSED, FAILED, FAILED, SKIPPED));

    assertThat(report.failedOnlyOverTroupe())
        .extracting(TortureResult::reason)
        .containsExactly("failure: lock.c:1: wrong status", "skip: needs a cluster");
    assertThat(report.meetsFloor()).isFalse();
  }

  @Test
  void aRunWithoutResultsMissesTheFloor() {
    List<TortureResult> none =
        List.of(TortureResult.parse("a", "Establishing SMB2 connection failed\n"));

    assertThat(new SmbConformanceReport("ext4", none, none).meetsFloor()).isFalse();
  }
}
