package io.troupe.transport;

import io.aeron.driver.DriverConductorProxy;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.NetworkPublication;
import io.aeron.driver.media.SendChannelEndpoint;
import io.aeron.driver.media.UdpChannel;
import io.aeron.protocol.StatusMessageFlyweight;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.AtomicCounter;
import org.jspecify.annotations.Nullable;

/**
 * The socket of an {@link AeronResponseChannelUris}, from which an OSD sends replies to all its
 * clients, in batches like a {@link BatchingUdpSender}. Used within the driver's duty cycle.
 */
final class UdpReplySender extends SendChannelEndpoint {
  private final MediaDriverLoop loop;
  private final SocketReadiness readiness = new SocketReadiness();
  private final boolean mayOffload;
  private final DatagramSize size;
  private final ReplyAddressTable addresses = new ReplyAddressTable();

  /** One per client, because paths differ in whether they allow segmentation offload. */
  private final Map<InetSocketAddress, DatagramBatchWriter> writers = new HashMap<>();

  private int socketSegmentBytes;

  UdpReplySender(
      UdpChannel channel,
      AtomicCounter status,
      MediaDriver.Context context,
      ObjectStreamSettings settings,
      MediaDriverLoop loop) {
    super(channel, status, context);
    this.size = settings.datagram();
    this.loop = loop;
    this.mayOffload = settings.udpOffload();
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
  public void onStatusMessage(
      StatusMessageFlyweight message,
      UnsafeBuffer buffer,
      int length,
      InetSocketAddress from,
      DriverConductorProxy conductor) {
    int stream = message.streamId();
    if (stream < ObjectStreamFrameHeader.FIRST_REPLY_STREAM || message.sessionId() != stream) {
      return;
    }
    if ((message.flags() & StatusMessageFlyweight.SEND_SETUP_FLAG) != 0) {
      addresses.setupRequested(stream, from);
    }
    if (addresses.isClient(stream, from)) {
      super.onStatusMessage(message, buffer, length, from, conductor);
    }
  }

  /** Replays a setup request that arrived before the publication existed, as most of them do. */
  @Override
  public void registerForSend(NetworkPublication publication) {
    super.registerForSend(publication);
    // Unicast flow control does not read the message.
    var request =
        new StatusMessageFlyweight(ByteBuffer.allocate(StatusMessageFlyweight.HEADER_LENGTH));
    addresses
        .open(publication.streamId())
        .ifPresent(client -> publication.triggerSendSetupFrame(request, client));
  }

  @Override
  public void unregisterForSend(NetworkPublication publication) {
    super.unregisterForSend(publication);
    addresses.close(publication.streamId()).ifPresent(writers::remove);
  }

  @Override
  public int send(ByteBuffer batch, InetSocketAddress client) {
    DatagramBatchWriter writer = writers.get(client);
    if (writer == null) {
      writer = new DatagramBatchWriter(new ClientSocket(client), size.bytes(), System::nanoTime);
      writers.put(client, writer);
    }
    try {
      return writer.write(batch);
    } catch (IOException e) {
      onSendError(e, client, errorHandler);
      return 0;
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

  private boolean useSegmentSize(int bytes) {
    if (bytes != socketSegmentBytes && UdpOffload.setSegmentSize(sendDatagramChannel, bytes)) {
      socketSegmentBytes = bytes;
    }
    return bytes == socketSegmentBytes;
  }

  /** The shared socket, with the segment size of one client. */
  private final class ClientSocket implements DatagramBatchWriter.Socket {
    private final InetSocketAddress client;
    private int segmentBytes;

    ClientSocket(InetSocketAddress client) {
      this.client = client;
    }

    @Override
    public boolean setSegmentSize(int bytes) {
      if (!mayOffload || !useSegmentSize(bytes)) {
        return false;
      }
      segmentBytes = bytes;
      return true;
    }

    @Override
    public boolean write(ByteBuffer datagrams) throws IOException {
      if (!useSegmentSize(segmentBytes)) {
        throw new IOException("cannot set the UDP segment size to " + segmentBytes);
      }
      boolean accepted = sendDatagramChannel.send(datagrams, client) > 0;
      loop.wrote(accepted);
      return accepted;
    }
  }
}
