package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DiskThroughputMeterTest {
  @TempDir Path dir;
  private long now;

  private Path writeCounters(long readMib, long writtenMib) throws IOException {
    return Files.writeString(
        dir.resolve("io"),
        "rchar: %d\nread_bytes: %d\nwrite_bytes: %d\ncancelled_write_bytes: %1$d\n"
            .formatted(now, readMib << 20, writtenMib << 20));
  }

  @Test
  void reportsThroughputOfTheLastInterval() throws IOException {
    DiskThroughputMeter load = new DiskThroughputMeter(writeCounters(5_000, 0), () -> now);

    now += DiskThroughputMeter.INTERVAL.toNanos() - 1;
    writeCounters(5_100, 200);
    assertThat(load.mibPerSecond()).isZero();
    now++;
    assertThat(load.mibPerSecond()).isEqualTo(30);
    now += DiskThroughputMeter.INTERVAL.toNanos() - 1;
    assertThat(load.mibPerSecond()).isEqualTo(30);
    now++;
    assertThat(load.mibPerSecond()).isZero();
  }

  @Test
  void reportsZeroWithoutKernelCounters() {
    DiskThroughputMeter load = new DiskThroughputMeter(dir.resolve("none"), () -> now);

    now += DiskThroughputMeter.INTERVAL.toNanos();

    assertThat(load.mibPerSecond()).isZero();
  }
}
