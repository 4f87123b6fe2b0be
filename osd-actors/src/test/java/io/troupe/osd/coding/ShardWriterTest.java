package io.troupe.osd.coding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.osd.store.SimShardClient;
import io.troupe.osd.store.SimShardOsd;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ShardWriterTest {
  private static final int ROW = Stripe.BLOCK;
  private final SimShardClient cluster = new SimShardClient(1, 1);
  private final SimShardOsd osd = cluster.osds().getFirst();
  private final ShardWriter writer =
      new ShardWriter(
          cluster, Map.of(0, new Stripe.Shard(osd.id, 1)), EnumSet.allOf(CodingSafetyRule.class));

  private void write(int firstRow, int belowRow) throws IOException {
    MemorySegment row = MemorySegment.ofArray(new byte[ROW]).fill((byte) 1);
    for (int i = firstRow; i < belowRow; i++) {
      writer.write((long) i * ROW, ROW, List.of(row));
      writer.awaitAllBut(0);
    }
  }

  @Test
  void flushesALargeShardWhileItIsWritten() throws IOException {
    write(0, 17);

    osd.restart(true);

    ByteBuffer start = ByteBuffer.allocate(16 * ROW);
    osd.disk().open(1).read(0, start);
    assertThat(
            MemorySegment.ofArray(start.array()).mismatch(MemorySegment.ofArray(cluster.sent(1))))
        .isEqualTo(16 * ROW);
  }

  @Test
  void aFailedFlushFailsTheJob() throws IOException {
    write(0, 16);
    osd.state = ShardHost.State.AWAY;
    cluster.beforeRequest = () -> cluster.beforeRequest = () -> osd.state = ShardHost.State.UP;
    write(16, 17);

    assertThatThrownBy(writer::sync)
        .isInstanceOf(ShardWriter.TargetException.class)
        .hasMessageContaining("no answer");
  }
}
