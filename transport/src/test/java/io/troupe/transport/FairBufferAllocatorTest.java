package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class FairBufferAllocatorTest {
  private static final int BUFFERS = 4;
  private static final int CLIENTS = 12;
  private static final int DISK_MILLIS = 20;
  private static final int MAX_BACKOFF_MILLIS = 250;

  private record Allocation(int client, PooledNativeBuffer memory) {}

  /** Served clients send again at once, while refused clients back off exponentially. */
  @Test
  void refusedClientsGetPriority() {
    FairBufferAllocator memory =
        new FairBufferAllocator(
            new BufferPool((long) BUFFERS * ObjectStreamFrameHeader.MAX_PAYLOAD));
    Random random = new Random(1);
    Deque<Allocation> disk = new ArrayDeque<>();
    int[] asksAt = new int[CLIENTS];
    int[] pause = new int[CLIENTS];
    int[] waitsSince = new int[CLIENTS];
    int longest = 0;
    int served = 0;
    int end = 60_000;
    for (int now = 1; now < end; now++) {
      if (now % DISK_MILLIS == 0 && !disk.isEmpty()) {
        Allocation done = disk.remove();
        done.memory.close();
        served++;
        asksAt[done.client] = now;
        waitsSince[done.client] = now;
        pause[done.client] = 2;
      }
      for (int c : random.ints(0, CLIENTS).distinct().limit(CLIENTS).toArray()) {
        if (asksAt[c] > now || asksAt[c] < 0) {
          continue;
        }
        var taken = memory.take(c, ObjectStreamFrameHeader.MAX_PAYLOAD, now * 1_000_000L);
        if (taken.isPresent()) {
          disk.add(new Allocation(c, taken.get()));
          longest = Math.max(longest, now - waitsSince[c]);
          asksAt[c] = -1;
        } else {
          asksAt[c] = now + pause[c];
          pause[c] = Math.min(2 * Math.max(1, pause[c]), MAX_BACKOFF_MILLIS);
        }
      }
    }
    int waiting =
        IntStream.range(0, CLIENTS)
            .filter(c -> asksAt[c] >= 0)
            .map(c -> end - waitsSince[c])
            .max()
            .orElse(0);
    assertThat(Math.max(longest, waiting)).isLessThan(2_000);
    assertThat(served).isGreaterThan(end / DISK_MILLIS * 3 / 4);
  }
}
