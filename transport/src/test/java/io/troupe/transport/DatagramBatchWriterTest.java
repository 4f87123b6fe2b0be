package io.troupe.transport;

import static io.troupe.transport.AeronFrameBuilder.DATAGRAM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.PortUnreachableException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DatagramBatchWriterTest {
  /** Behaves as the kernel does, and records the lengths of the datagrams. */
  private static final class FakeSocket implements DatagramBatchWriter.Socket {
    final List<Integer> datagrams = new ArrayList<>();
    boolean supportsOffload = true;
    boolean pathIsNarrow;
    boolean portIsClosed;
    int writesUntilFull = Integer.MAX_VALUE;
    int writes;
    int segmentBytes;

    @Override
    public boolean setSegmentSize(int bytes) {
      segmentBytes = supportsOffload ? bytes : 0;
      return supportsOffload;
    }

    @Override
    public boolean write(ByteBuffer bytes) throws IOException {
      if (portIsClosed) {
        throw new PortUnreachableException();
      }
      if (pathIsNarrow && segmentBytes > 0) {
        throw new SocketException("Message too long");
      }
      if (writesUntilFull == 0) {
        return false;
      }
      writesUntilFull--;
      writes++;
      while (bytes.hasRemaining()) {
        int length =
            segmentBytes == 0 ? bytes.remaining() : Math.min(segmentBytes, bytes.remaining());
        datagrams.add(length);
        bytes.position(bytes.position() + length);
      }
      return true;
    }
  }

  private final FakeSocket socket = new FakeSocket();
  private long now;
  private final DatagramBatchWriter writer = new DatagramBatchWriter(socket, DATAGRAM, () -> now);

  private int write(AeronFrameBuilder frames) throws IOException {
    return writer.write(frames.buffer());
  }

  @Test
  void sendsFullDatagramsAndAShortOneInOneCall() throws IOException {
    assertThat(write(new AeronFrameBuilder().full(45).data(100))).isEqualTo(45 * DATAGRAM + 128);

    assertThat(socket.writes).isEqualTo(1);
    assertThat(socket.datagrams).hasSize(46).containsOnly(DATAGRAM, 128).endsWith(128);
  }

  @Test
  void aShortDatagramEndsACallAndSmallFramesShareOne() throws IOException {
    write(new AeronFrameBuilder().full(2).data(144).data(144).full(1).padding(992));

    assertThat(socket.writes).isEqualTo(2);
    assertThat(socket.datagrams).containsExactly(DATAGRAM, DATAGRAM, 320, DATAGRAM, 32);
  }

  @Test
  void sendsTheSameDatagramsOneByOneWithoutOffload() throws IOException {
    socket.supportsOffload = false;

    write(new AeronFrameBuilder().full(2).data(144).data(144).full(1).padding(992));

    assertThat(socket.writes).isEqualTo(5);
    assertThat(socket.datagrams).containsExactly(DATAGRAM, DATAGRAM, 320, DATAGRAM, 32);
  }

  @Test
  void fallsBackOnANarrowPathAndTriesAgainLater() throws IOException {
    AeronFrameBuilder batch = new AeronFrameBuilder().full(10);
    socket.pathIsNarrow = true;

    assertThat(write(batch)).isEqualTo(10 * DATAGRAM);
    socket.pathIsNarrow = false;
    write(batch);
    assertThat(socket.writes).isEqualTo(20);

    now += DatagramBatchWriter.RETRY_OFFLOAD_NANOS;
    write(batch);
    assertThat(socket.writes).isEqualTo(21);
    assertThat(socket.datagrams).isEqualTo(Collections.nCopies(30, DATAGRAM));
  }

  @Test
  void aClosedPortDoesNotTurnTheOffloadOff() throws IOException {
    AeronFrameBuilder batch = new AeronFrameBuilder().full(10);
    socket.portIsClosed = true;
    assertThatThrownBy(() -> write(batch)).isInstanceOf(PortUnreachableException.class);

    socket.portIsClosed = false;
    write(batch);

    assertThat(socket.writes).isEqualTo(1);
  }

  @Test
  void continuesABatchWhereAFullSocketStoppedIt() throws IOException {
    socket.supportsOffload = false;
    AeronFrameBuilder batch = new AeronFrameBuilder().full(10);

    socket.writesUntilFull = 4;
    assertThat(write(batch)).isEqualTo(4 * DATAGRAM);
    assertThat(write(batch)).isEqualTo(4 * DATAGRAM);
    socket.writesUntilFull = 8;
    assertThat(write(new AeronFrameBuilder().heartbeat())).isEqualTo(32);
    assertThat(write(new AeronFrameBuilder().nextSession().full(1))).isEqualTo(DATAGRAM);
    assertThat(write(batch)).isEqualTo(10 * DATAGRAM);
    assertThat(socket.datagrams).hasSize(12);

    socket.writesUntilFull = 10;
    write(batch); // a retransmission
    assertThat(socket.datagrams).hasSize(22);
  }

  @Test
  void refusesAFrameThatIsLargerThanADatagram() {
    assertThatIllegalStateException()
        .isThrownBy(() -> write(new AeronFrameBuilder().data(DATAGRAM + 1)));

    assertThat(socket.datagrams).isEmpty();
  }
}
