package io.troupe.actors.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.aeron.driver.CongestionControl;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RttCongestionControlTest {
  private static final long MILLI = 1_000_000;
  private static final long FAR = 400 * MILLI;
  private static final int TERM = 16 << 20;
  private static final InetSocketAddress SOURCE = new InetSocketAddress(1);

  private RttCongestionControl window = withBuffer(8 << 20);
  private long position;

  private static RttCongestionControl withBuffer(int bytes) {
    return new RttCongestionControl(TERM, bytes, new DatagramSize(1408), 0);
  }

  private int afterReceiving(int bytes, boolean lost) {
    long from = position;
    position += bytes;
    return CongestionControl.receiverWindowLength(
        window.onTrackRebuild(0, position, position, position, from, position, lost));
  }

  /** Returns the window after the given number of full windows of data. */
  private int after(int rounds, long roundTripNanos, boolean lost) {
    int bytes = afterReceiving(0, false);
    for (int i = 0; i < rounds; i++) {
      window.onRttMeasurement(0, roundTripNanos, SOURCE);
      bytes = afterReceiving(bytes, lost);
    }
    return bytes;
  }

  @ParameterizedTest
  @CsvSource({"212992,131072", "2097152,524288", "8388608,1048576"})
  void staysAtAPartOfTheBufferOnALocalNetwork(int buffer, int expected) {
    window = withBuffer(buffer);

    assertThat(after(100, 4 * MILLI, false)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(ints = {128 << 10, 212_992, 2 << 20, 8 << 20})
  void growsWithRttUpToSocketBuffer(int buffer) {
    window = withBuffer(buffer);

    assertThat(after(100, FAR, false)).isEqualTo(buffer);
  }

  @Test
  void fallsToOneBatchOnLossAndRecovers() {
    int far = after(30, FAR, false);

    assertThat(after(1, FAR, true)).isEqualTo(far / 2);
    assertThat(after(20, FAR, true)).isEqualTo(RttCongestionControl.MIN_BYTES);
    assertThat(after(30, FAR, false)).isEqualTo(far);
  }

  @Test
  void theGapsOfOneWindowHalveItOnce() {
    int before = afterReceiving(0, false);

    afterReceiving(1408, true);

    assertThat(afterReceiving(before / 2, true)).isEqualTo(before / 2);
  }

  @Test
  void doesNotGrowWithoutData() {
    int reduced = after(1, FAR, true);

    for (int i = 0; i < 100; i++) {
      assertThat(afterReceiving(0, false)).isEqualTo(reduced);
    }
  }
}
