package io.troupe.bench.scale;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class SmallDiskRepairTest {
  /** What clients can use of 300 MiB. */
  private static final long DISK_BYTES = 288L << 20;

  private static final long DATA_BYTES = 468L << 20;

  @Test
  void oneOfSixDisksIsRebuiltAt78Percent() {
    for (int seed = 0; seed < 10; seed++) {
      SimulatedCluster cluster = new SimulatedCluster(new Random(seed));
      for (int host = 0; host < 6; host++) {
        cluster.addDisk(host, DISK_BYTES);
      }
      cluster.createVolume();
      assertThat(cluster.fill(DATA_BYTES, 1 << 20)).isEqualTo(DATA_BYTES);
      NodeId lost = cluster.view().services().getLast().record().node();

      cluster.lose(lost);
      cluster.settle();

      assertThat(cluster.view().setsOf(lost))
          .as(
              "seed %d, free bytes %s",
              seed, cluster.view().services().stream().map(s -> s.record().freeBytes()).toList())
          .isEmpty();
    }
  }
}
