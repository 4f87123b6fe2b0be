package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BandwidthWindowTest {
  private static final long ROUND_TRIP = 50_000_000;
  private static final int PRODUCT = 1_250_000;

  private final BandwidthWindow window = new BandwidthWindow(64 << 10, 128 << 10, 8 << 20, 0, 0, 0);
  private long position;
  private long lost;
  private long now;

  /**
   * Sends full windows over a path with that bandwidth-delay product and queue, and returns the
   * share that was lost.
   */
  private double run(int rounds, int product, int queue, double randomLoss) {
    long positionBefore = position;
    long lostBefore = lost;
    for (int i = 0; i < rounds; i++) {
      int sent = window.bytes();
      int carried = Math.min(sent, product + queue);
      position += sent;
      lost += sent - carried + (long) (carried * randomLoss);
      now += Math.max(ROUND_TRIP, ROUND_TRIP * carried / product);
      if (carried > 2 * product) {
        window.onQueue();
      }
      window.update(position, lost, ROUND_TRIP, now);
    }
    return (double) (lost - lostBefore) / (position - positionBefore);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, 0.001, 0.01})
  void fillsThePathWithinTenRoundsDespiteRandomLoss(double loss) {
    run(10, PRODUCT, PRODUCT, loss);
    assertThat(window.bytes()).isBetween(PRODUCT * 14 / 10, PRODUCT * 3 / 2);
  }

  @Test
  void losesLittleAtAShallowQueue() {
    run(20, PRODUCT, PRODUCT / 20, 0);
    assertThat(run(200, PRODUCT, PRODUCT / 20, 0)).isLessThan(0.02);
    assertThat(window.bytes()).isGreaterThan(PRODUCT * 2 / 3);
  }

  @Test
  void drainsADeepQueueWhenTheBandwidthFalls() {
    run(20, PRODUCT, PRODUCT, 0);
    run(20, PRODUCT / 10, 10 * PRODUCT, 0);
    assertThat(window.bytes()).isLessThanOrEqualTo(2 * PRODUCT / 10);
  }

  @Test
  void aSlowSenderKeepsItsWindow() {
    run(20, PRODUCT, PRODUCT, 0);
    int before = window.bytes();

    window.update(position + before, lost, ROUND_TRIP, now + 100 * ROUND_TRIP);

    assertThat(window.bytes()).isEqualTo(before);
  }
}
