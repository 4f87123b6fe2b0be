package io.troupe.gateway.opens;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.gateway.fs.SimTimer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class FileCloseBatcherTest {
  private static final PartitionId ONE = new PartitionId(new VolumeId(new UUID(0, 1)), 0);
  private static final PartitionId TWO = new PartitionId(new VolumeId(new UUID(0, 1)), 1);

  private record Sent(PartitionId partition, List<Long> inodes) {}

  private final SimTimer sim = new SimTimer(1);
  private final List<Sent> sent = new ArrayList<>();
  private final FileCloseBatcher closeBatcher =
      new FileCloseBatcher(sim, (p, inodes) -> sent.add(new Sent(p, inodes)));

  @Test
  void smallBatchIsSentAfterTheDelay() {
    closeBatcher.add(ONE, 5);
    closeBatcher.add(ONE, 6);
    closeBatcher.add(ONE, 5);
    assertThat(sent).isEmpty();
    assertThat(closeBatcher.isEmpty()).isFalse();

    sim.run();

    assertThat(sent).containsExactly(new Sent(ONE, List.of(5L, 6L, 5L)));
    assertThat(sim.nanos()).isEqualTo(FileCloseBatcher.DELAY.toNanos());
    assertThat(closeBatcher.isEmpty()).isTrue();
  }

  @Test
  void fullBatchIsSentImmediately() {
    for (int i = 0; i < FileCloseBatcher.MAX_WAITING; i++) {
      closeBatcher.add(ONE, 7);
    }

    assertThat(sent)
        .containsExactly(new Sent(ONE, Collections.nCopies(FileCloseBatcher.MAX_WAITING, 7L)));
    sim.run();
    assertThat(sent).hasSize(1);
  }

  @Test
  void explicitSendFlushesOnePartition() {
    closeBatcher.add(ONE, 5);
    closeBatcher.add(TWO, 6);

    closeBatcher.send(ONE);
    assertThat(sent).containsExactly(new Sent(ONE, List.of(5L)));
    closeBatcher.send(ONE);
    closeBatcher.sendAll();

    assertThat(sent).containsExactly(new Sent(ONE, List.of(5L)), new Sent(TWO, List.of(6L)));
  }
}
