package io.troupe.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.bench.BenchMain;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.Prerequisite;
import io.troupe.testkit.Requires;
import io.troupe.testkit.SuiteLength;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A short run of {@code bench faults}: nine processes, of which one dies. */
@LongTest
@Requires({
  Prerequisite.ROOT,
  Prerequisite.FUSE_DEVICE,
  Prerequisite.IPROUTE,
  Prerequisite.GIT,
  Prerequisite.SQLITE
})
final class FaultInjectionBenchTest {
  @TempDir Path dir;

  @Test
  void nothingIsLostOrDoneTwice() throws Exception {
    int exit =
        BenchMain.run(
            "faults",
            "--rounds=1",
            "--open-files=20",
            "--think=" + SuiteLength.of(100, 5),
            "--between=" + SuiteLength.of(3, 6),
            "--away=" + SuiteLength.of(10, 30),
            "--kinds=MASTER,DIR,DEAF,OSD,BOTH",
            "--dir=" + dir);

    assertThat(exit).isZero();
    assertThat(dir).isEmptyDirectory();
  }
}
