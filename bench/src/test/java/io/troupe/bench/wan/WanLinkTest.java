package io.troupe.bench.wan;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

final class WanLinkTest {
  private static final long MILLI = 1_000_000;

  /** A full packet takes 1 ms to transmit, and the queue holds 100 of them. */
  private final WanLink link =
      new WanLink(new WanLink.Shape(Duration.ofMillis(100), 12_000_000), new SplittableRandom(1));

  private void send(int number, int length, long nowNanos) {
    UnsafeBuffer packet = new UnsafeBuffer(new byte[length]);
    packet.putInt(length - Integer.BYTES, number);
    link.send(packet, length, nowNanos);
  }

  private List<Integer> arrivedBy(long nowNanos) {
    List<Integer> numbers = new ArrayList<>();
    link.deliver(
        nowNanos,
        (buffer, offset, length) -> numbers.add(buffer.getInt(offset + length - Integer.BYTES)));
    return numbers;
  }

  @Test
  void delaysAPacketByItsTransmissionAndHalfTheRoundTrip() {
    send(7, WanLink.MTU, 10 * MILLI);

    assertThat(link.deliver(10 * MILLI, (_, _, _) -> {})).isEqualTo(61 * MILLI);
    assertThat(arrivedBy(61 * MILLI - 1)).isEmpty();
    assertThat(arrivedBy(61 * MILLI)).containsExactly(7);
    assertThat(link.deliver(61 * MILLI, (_, _, _) -> {})).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void spacesABurstByTheRateAndDropsItsTail() {
    for (int i = 0; i < 130; i++) {
      send(i, WanLink.MTU, 0);
    }

    assertThat(arrivedBy(53 * MILLI)).containsExactly(0, 1, 2);
    assertThat(arrivedBy(1000 * MILLI)).isEqualTo(IntStream.range(3, 100).boxed().toList());
    assertThat(link.traffic()).isEqualTo(new WanLink.Traffic(130L * WanLink.MTU, 130, 30, 0));
  }

  @Test
  void carriesPacketsOfAnySizeInOrderBelowTheRate() {
    List<Integer> arrived = new ArrayList<>();
    for (int i = 0; i < 5000; i++) {
      send(i, 40 + i * 31 % (WanLink.MTU - 39), i * MILLI);
      arrived.addAll(arrivedBy(i * MILLI));
    }
    arrived.addAll(arrivedBy(6000 * MILLI));

    assertThat(arrived).isEqualTo(IntStream.range(0, 5000).boxed().toList());
  }

  @Test
  void losesTheGivenShareOfPackets() {
    link.setLoss(0.1);

    for (int i = 0; i < 10_000; i++) {
      send(i, 40, i * MILLI);
    }

    assertThat(link.traffic().lost()).isBetween(900L, 1100L);
    assertThat(arrivedBy(11_000 * MILLI)).hasSize(10_000 - (int) link.traffic().lost());
  }

  @Test
  void dropsOnlyWhatIsSentWhileItIsCut() {
    send(1, 40, 0);
    link.setCut(true);
    send(2, 40, MILLI);
    link.setCut(false);
    send(3, 40, 2 * MILLI);

    assertThat(arrivedBy(100 * MILLI)).containsExactly(1, 3);
  }
}
