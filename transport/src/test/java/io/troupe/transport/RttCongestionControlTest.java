package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.aeron.driver.CongestionControl;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RttCongestionControlTest {
  private static final long MILLI = 1_000_000;
  private static final long FAR = 400 * MILLI;
  private static final int TERM = 16 << 20;
  private static final InetSocketAddress SOURCE = new InetSocketAddress(1);

  private RttCongestionControl window = withBuffer(8 << 20);
  private long position;

  private static RttCongestionControl withBuffer(int bytes) {
    return new RttCongestionControl(TERM, bytes, new DatagramSize(1408), 0, closed -> {});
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

  @Test
  void fallsToOneBatchOnLossAndRecovers() {
    assertThat(after(20, MILLI, true)).isEqualTo(RttCongestionControl.MIN_BYTES);
    assertThat(after(30, MILLI, false)).isEqualTo(RttCongestionControl.MAX_LAN_BYTES);
  }

  @Test
  void aFewSlowAnswersDoNotMakeAPathLong() {
    after(4, FAR, false);
    assertThat(after(100, MILLI, false)).isEqualTo(RttCongestionControl.MAX_LAN_BYTES);
  }

  @Test
  void overALongPathDataBehindAGapDoesNotCountAgainstTheWindow() {
    int bytes = after(5, FAR, false);

    long outcome =
        window.onTrackRebuild(
            0, position, position, position + (512 << 10), position, position, true);

    assertThat(CongestionControl.receiverWindowLength(outcome)).isEqualTo(bytes + (512 << 10));
  }

  @Test
  void overALongPathEachGapIsRequestedAtOnceAndRepeatedOnlyAfterARoundTrip() {
    after(5, FAR, false);

    assertThat(window.onPacket(0, 1408)).isZero();
    assertThat(window.onPacket(2 * 1408, 1408)).isEqualTo(1408);
    assertThat(window.onPacket(5 * 1408, 1408)).isEqualTo(2 * 1408);
    assertThat(window.onPacket(1408, 1408)).as("a retransmission").isZero();
    assertThat(window.onPacket(AeronFrameScanner.position(1, 64), 1408))
        .as("in the next term")
        .isEqualTo(64);
    assertThat(window.shouldRequest(3 * 1408, 2 * 1408, 0)).isTrue();
    assertThat(window.shouldRequest(4 * 1408, 1408, FAR)).isFalse();
    assertThat(window.shouldRequest(1408, 1408, FAR)).isTrue();
    assertThat(window.shouldRequest(4 * 1408, 1408, 2 * FAR)).isTrue();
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

  @Test
  void aStreamThatGrowsUnderLoadKeepsItsLocalWindow() {
    IncomingStreams incoming = new IncomingStreams(8 << 20, new DatagramSize(1408));
    incoming.add(1, 1, TermLengths.LIGHT, SOURCE, 0).onRttMeasurement(0, MILLI, SOURCE);

    window = (RttCongestionControl) incoming.add(2, 1, TERM, SOURCE, 0);

    assertThat(after(100, 13 * MILLI, false)).isEqualTo(RttCongestionControl.MAX_LAN_BYTES);
  }
}
