package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class BufferPoolTest {
  @Property(tries = 200)
  void buffersNeverOverlapNorExceedTheLimit(@ForAll long seed) {
    Random random = new Random(seed);
    BufferPool pool = new BufferPool(4 << 20);
    List<PooledNativeBuffer> taken = new ArrayList<>();
    for (int step = 0; step < 300; step++) {
      if (random.nextInt(3) > 0) {
        pool.take(1 + random.nextInt(ObjectStreamFrameHeader.MAX_PAYLOAD)).ifPresent(taken::add);
      } else if (!taken.isEmpty()) {
        taken.remove(random.nextInt(taken.size())).close();
      }
      assertThat(pool.sizeBytes()).isLessThanOrEqualTo(4 << 20);
    }
    for (PooledNativeBuffer a : taken) {
      for (PooledNativeBuffer b : taken) {
        assertThat(a != b && a.segment().asOverlappingSlice(b.segment()).isPresent()).isFalse();
      }
    }
  }

  @Test
  void wastesLessThanAPageABuffer() {
    BufferPool pool = new BufferPool(1 << 20);
    List<PooledNativeBuffer> eight = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      eight.add(pool.take(128 << 10).orElseThrow());
    }

    assertThat(pool.take(1)).isEmpty();
    eight.forEach(PooledNativeBuffer::close);
    eight.forEach(PooledNativeBuffer::close);
    assertThat(pool.take(1 << 20)).isPresent();
    assertThat(pool.take(1)).isEqualTo(Optional.empty());
  }

  @Test
  void trimsFreeSlabsAfterBurst() {
    BufferPool pool = new BufferPool(64 << 20);
    List<PooledNativeBuffer> burst = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      burst.add(pool.take(1 << 20).orElseThrow());
    }
    burst.forEach(PooledNativeBuffer::close);

    pool.trim();

    assertThat(pool.sizeBytes()).isEqualTo(32 << 20);
  }
}
