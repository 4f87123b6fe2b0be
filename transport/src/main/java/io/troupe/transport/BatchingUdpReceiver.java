package io.troupe.transport;

import io.aeron.driver.DataPacketDispatcher;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.media.ImageConnection;
import io.aeron.driver.media.ReceiveChannelEndpoint;
import io.aeron.driver.media.UdpChannel;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.RttMeasurementFlyweight;
import io.aeron.protocol.SetupFlyweight;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.AtomicCounter;
import org.jspecify.annotations.Nullable;

/**
 * A driver's receiving socket, from which one read may return many datagrams. The driver dispatches
 * on the first frame alone, so each of its three callbacks splits what was read into valid packets.
 * Nothing is kept for the next read: a driver with many sockets reads only those that are ready.
 */
final class BatchingUdpReceiver extends ReceiveChannelEndpoint {
  private final MediaDriverLoop loop;
  private final SocketReadiness readiness = new SocketReadiness();
  private final boolean mayOffload;
  private final IncomingStreams incoming;
  private final UnsafeBuffer packet = new UnsafeBuffer(0, 0);
  private final DataHeaderFlyweight data = new DataHeaderFlyweight();
  private final SetupFlyweight setup = new SetupFlyweight();
  private final RttMeasurementFlyweight rtt = new RttMeasurementFlyweight();

  BatchingUdpReceiver(
      UdpChannel channel,
      DataPacketDispatcher dispatcher,
      AtomicCounter status,
      MediaDriver.Context context,
      ObjectStreamSettings settings,
      MediaDriverLoop loop,
      IncomingStreams incoming) {
    super(channel, dispatcher, status, context);
    this.loop = loop;
    this.mayOffload = settings.udpOffload();
    this.incoming = incoming;
  }

  @Override
  public void openChannel() {
    super.openChannel();
    // Without the option each read returns one datagram, which takes the same path.
    boolean unused = mayOffload && UdpOffload.enableReceiveOffload(receiveDatagramChannel());
    loop.socketOpened(receiveDatagramChannel(), readiness);
  }

  @Override
  public @Nullable InetSocketAddress receive(ByteBuffer buffer) {
    return readiness.isReadable() ? readiness.afterRead(super.receive(buffer)) : null;
  }

  @Override
  public int onDataPacket(
      DataHeaderFlyweight first, UnsafeBuffer read, int length, InetSocketAddress from, int index) {
    split(read, length, from, index);
    return length;
  }

  @Override
  public void onSetupMessage(
      SetupFlyweight first, UnsafeBuffer read, int length, InetSocketAddress from, int index) {
    split(read, length, from, index);
  }

  @Override
  public void onRttMeasurement(
      RttMeasurementFlyweight first,
      UnsafeBuffer read,
      int length,
      InetSocketAddress from,
      int index) {
    split(read, length, from, index);
  }

  private void split(UnsafeBuffer read, int length, InetSocketAddress from, int index) {
    int at = 0;
    for (int end = AeronFrameScanner.endOfPacket(read, at, length);
        end > at;
        end = AeronFrameScanner.endOfPacket(read, at, length)) {
      packet.wrap(read, at, end - at);
      if (isValidFrame(packet, end - at)) {
        dispatch(end - at, from, index);
      }
      at = end;
    }
  }

  private void dispatch(int length, InetSocketAddress from, int index) {
    switch (AeronFrameScanner.type(packet, 0)) {
      case HeaderFlyweight.HDR_TYPE_DATA, HeaderFlyweight.HDR_TYPE_PAD -> {
        data.wrap(packet);
        super.onDataPacket(data, packet, length, from, index);
        if (data.frameLength() > 0) {
          loop.received();
        }
        requestGapBefore(data.frameLength() > 0 ? length : 0, from);
      }
      case HeaderFlyweight.HDR_TYPE_SETUP -> {
        setup.wrap(packet);
        super.onSetupMessage(setup, packet, length, from, index);
      }
      case HeaderFlyweight.HDR_TYPE_RTTM -> {
        rtt.wrap(packet);
        super.onRttMeasurement(rtt, packet, length, from, index);
      }
      default -> {}
    }
  }

  private void requestGapBefore(int packetBytes, InetSocketAddress sender) {
    int missing =
        incoming.onPacket(
            data.sessionId(), data.streamId(), AeronFrameScanner.position(packet, 0), packetBytes);
    if (missing > 0) {
      sendNakMessage(
          new ImageConnection[] {new ImageConnection(0, sender)},
          data.sessionId(),
          data.streamId(),
          data.termId(),
          data.termOffset() - missing,
          missing);
    }
  }

  @Override
  public void sendNakMessage(
      ImageConnection[] senders, int session, int stream, int termId, int termOffset, int length) {
    if (incoming.shouldRequest(
        session,
        stream,
        AeronFrameScanner.position(termId, termOffset),
        length,
        System.nanoTime())) {
      super.sendNakMessage(senders, session, stream, termId, termOffset, length);
    }
  }

  @Override
  public boolean shouldBeClosed() {
    return !loop.keepsPortsBound() && super.shouldBeClosed();
  }

  @Override
  public void close() {
    super.close();
    loop.socketClosed(readiness);
  }
}
