package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.id.NodeId;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Callers block on an empty pool, so no buffer may leak. */
@Timeout(60)
final class ReplicationBufferPoolTest {
  private static final int MAX_BUFFERS = 4;

  private final ReplicationBufferPool replicationBufferPool =
      new ReplicationBufferPool(MAX_BUFFERS);

  private static MemorySegment closed() {
    try (Arena arena = Arena.ofConfined()) {
      return arena.allocate(4096);
    }
  }

  @Test
  void failedCopyLeaksNoBuffer() {
    MemorySegment closed = closed();
    for (int i = 0; i <= MAX_BUFFERS; i++) {
      assertThatThrownBy(() -> replicationBufferPool.copy(closed, 1))
          .isInstanceOf(IllegalStateException.class);
      assertThatThrownBy(() -> ReplicationWriteCoalescer.begin(replicationBufferPool, 0, closed))
          .isInstanceOf(IllegalStateException.class);
    }

    assertThat(replicationBufferPool.tryAcquireSpare()).isPresent();
  }

  @Test
  void coalescedWritesUseAtMostHalfOfThePool() {
    MemorySegment block = MemorySegment.ofArray(new byte[4096]);
    for (int i = 0; i < MAX_BUFFERS / 2; i++) {
      assertThat(ReplicationWriteCoalescer.begin(replicationBufferPool, 0, block)).isPresent();
    }

    assertThat(ReplicationWriteCoalescer.begin(replicationBufferPool, 0, block)).isEmpty();
    replicationBufferPool.copy(block, 1).release();
  }

  @ParameterizedTest
  @CsvSource({"192, 48, 10", "1024, 192, 20", "16384, 192, 20"})
  void stalledMembersLeaveBuffersForAHealthyOne(long directMib, int buffers, int stalled) {
    ReplicationFlowControl flowControl = new ReplicationFlowControl(directMib << 20);
    int writes = 0;

    for (int i = 0; i < stalled; i++) {
      while (admits(flowControl, i)) {
        writes++;
      }
    }

    assertThat(writes).isLessThan(buffers / 2 + stalled * ReplicationFlowControl.MIN_WINDOW);
    assertThat(admits(flowControl, stalled)).isTrue();
  }

  /** The member is a remote learner, for which no write waits. */
  private static boolean admits(ReplicationFlowControl flowControl, int node) {
    var member =
        new PeerSegmentClient.Member(new NodeId(new UUID(1, node)), false, true, true, false, true);
    return !flowControl.admit(List.of(member), 1, _ -> false).isEmpty();
  }
}
