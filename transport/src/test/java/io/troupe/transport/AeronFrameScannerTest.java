package io.troupe.transport;

import static io.troupe.transport.AeronFrameBuilder.DATAGRAM;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How datagrams that the kernel has joined are split into packets for Aeron. */
final class AeronFrameScannerTest {
  private static List<Integer> packets(AeronFrameBuilder frames) {
    ByteBuffer read = frames.buffer();
    UnsafeBuffer buffer = new UnsafeBuffer(read, 0, read.limit());
    List<Integer> lengths = new ArrayList<>();
    for (int at = 0; ; ) {
      int end = AeronFrameScanner.endOfPacket(buffer, at, read.limit());
      if (end == at) {
        return lengths;
      }
      lengths.add(end - at);
      at = end;
    }
  }

  @Test
  void adjacentFramesAreOnePacket() {
    assertThat(packets(new AeronFrameBuilder().full(45).data(100)))
        .containsExactly(45 * DATAGRAM + 128);
  }

  @Test
  void splitsAtALoss() {
    assertThat(packets(new AeronFrameBuilder().full(3).loseDatagram().full(2)))
        .containsExactly(3 * DATAGRAM, 2 * DATAGRAM);
  }

  @Test
  void splitsWhereTheSessionOrTheTermChanges() {
    assertThat(packets(new AeronFrameBuilder().full(1).nextSession().full(2).nextTerm().full(3)))
        .containsExactly(DATAGRAM, 2 * DATAGRAM, 3 * DATAGRAM);
  }

  @Test
  void paddingHeartbeatsAndControlFramesStandAlone() {
    AeronFrameBuilder frames =
        new AeronFrameBuilder()
            .full(2)
            .padding(992)
            .heartbeat()
            .rttMeasurement()
            .heartbeat()
            .full(1);

    assertThat(packets(frames)).containsExactly(2 * DATAGRAM, 32, 32, 40, 32, DATAGRAM);
  }

  @ParameterizedTest
  @ValueSource(ints = {Integer.MIN_VALUE, -64, 33, DATAGRAM, Integer.MAX_VALUE})
  void stopsAtAFrameWhoseLengthIsWrong(int length) {
    assertThat(packets(new AeronFrameBuilder().full(2).headerStating(length)))
        .containsExactly(2 * DATAGRAM);
  }
}
