package io.troupe.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.bench.Main;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** A short run of {@code bench faults}: nine processes, of which one dies. */
@EnabledIfSystemProperty(named = "troupe.test.long", matches = "true")
final class FaultsTest {
  @TempDir Path dir;

  @Test
  void nothingIsLostOrDoneTwice() throws Exception {
    assumeTrue(
        System.getProperty("user.name").equals("root")
            && Files.exists(Path.of("/dev/fuse"))
            && Files.exists(Path.of("/usr/sbin/ip"))
            && Files.exists(Path.of("/usr/bin/git"))
            && Files.exists(Path.of("/usr/bin/sqlite3")),
        "needs root, /dev/fuse, iproute2, git and sqlite3");

    int exit =
        Main.run(
            "faults",
            "--rounds=1",
            "--open-files=20",
            "--kinds=MASTER,DIR,DEAF,OSD",
            "--dir=" + dir);

    assertThat(exit).isZero();
    assertThat(dir).isEmptyDirectory();
  }
}
