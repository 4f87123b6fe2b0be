package io.troupe.transport;

import io.aeron.driver.MediaDriver;
import io.aeron.driver.media.SendChannelEndpoint;
import io.aeron.driver.media.UdpChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.nio.ByteBuffer;
import org.agrona.concurrent.status.AtomicCounter;
import org.jspecify.annotations.Nullable;

/**
 * A driver's sending socket. The driver's MTU is the size of a batch, so it passes many frames at
 * once, straight from the term buffer. {@link FragmentingDatagramSender} has made each of them no
 * larger than a datagram, so the wire carries what Aeron's own endpoint sends with the smaller MTU.
 */
final class BatchingUdpSender extends SendChannelEndpoint {
  private final MediaDriverLoop loop;
  private final SocketReadiness readiness = new SocketReadiness();
  private final boolean mayOffload;
  private final DatagramBatchWriter writer;

  BatchingUdpSender(
      UdpChannel channel,
      AtomicCounter status,
      MediaDriver.Context context,
      ObjectStreamSettings settings,
      MediaDriverLoop loop) {
    super(channel, status, context);
    this.loop = loop;
    this.mayOffload = settings.udpOffload();
    this.writer =
        new DatagramBatchWriter(new ChannelSocket(), settings.mtuBytes(), System::nanoTime);
  }

  @Override
  public void openChannel() {
    super.openChannel();
    loop.socketOpened(receiveDatagramChannel(), readiness);
  }

  @Override
  public @Nullable InetSocketAddress receive(ByteBuffer buffer) {
    return readiness.isReadable() ? readiness.afterRead(super.receive(buffer)) : null;
  }

  @Override
  public int send(ByteBuffer batch) {
    if (sendDatagramChannel == null || !sendDatagramChannel.isConnected()) {
      return 0;
    }
    try {
      return writer.write(batch);
    } catch (PortUnreachableException e) {
      return 0; // the peer does not listen yet, or no longer
    } catch (IOException e) {
      onSendError(e, connectAddress, errorHandler);
      return 0;
    }
  }

  @Override
  public void close() {
    super.close();
    loop.socketClosed(readiness);
  }

  private final class ChannelSocket implements DatagramBatchWriter.Socket {
    @Override
    public boolean setSegmentSize(int bytes) {
      return mayOffload && UdpOffload.setSegmentSize(sendDatagramChannel, bytes);
    }

    @Override
    public boolean write(ByteBuffer datagrams) throws IOException {
      boolean accepted = sendDatagramChannel.write(datagrams) > 0;
      loop.wrote(accepted);
      return accepted;
    }
  }
}
