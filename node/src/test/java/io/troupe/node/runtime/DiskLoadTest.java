package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DiskLoadTest {
  @TempDir Path dir;
  private long now;

  private Path counted(long readMib, long writtenMib) throws IOException {
    return Files.writeString(
        dir.resolve("io"),
        "rchar: %d\nread_bytes: %d\nwrite_bytes: %d\ncancelled_write_bytes: %1$d\n"
            .formatted(now, readMib << 20, writtenMib << 20));
  }

  @Test
  void isWhatWasReadAndWrittenInTheLastInterval() throws IOException {
    DiskLoad load = new DiskLoad(counted(5_000, 0), () -> now);

    now += DiskLoad.INTERVAL.toNanos() - 1;
    counted(5_100, 200);
    assertThat(load.mibPerSecond()).isZero();
    now++;
    assertThat(load.mibPerSecond()).isEqualTo(30);
    now += DiskLoad.INTERVAL.toNanos() - 1;
    assertThat(load.mibPerSecond()).isEqualTo(30);
    now++;
    assertThat(load.mibPerSecond()).isZero();
  }

  @Test
  void isNoneWhereTheKernelDoesNotCount() {
    DiskLoad load = new DiskLoad(dir.resolve("none"), () -> now);

    now += DiskLoad.INTERVAL.toNanos();

    assertThat(load.mibPerSecond()).isZero();
  }
}
