package io.troupe.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.bench.BenchMain;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import io.troupe.testkit.TestSizeSelector;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A short run of {@code bench faults}: nine processes, of which one dies. */
@LongTest
@RequiresTestPrerequisite({
  TestPrerequisite.ROOT,
  TestPrerequisite.FUSE_DEVICE,
  TestPrerequisite.IPROUTE,
  TestPrerequisite.GIT,
  TestPrerequisite.SQLITE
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
            "--think=" + TestSizeSelector.of(100, 5),
            "--between=" + TestSizeSelector.of(3, 6),
            "--away=" + TestSizeSelector.of(10, 30),
            "--kinds=MASTER,DIR,DEAF,OSD,BOTH",
            "--dir=" + dir);

    assertThat(exit).isZero();
    assertThat(dir).isEmptyDirectory();
  }
}
