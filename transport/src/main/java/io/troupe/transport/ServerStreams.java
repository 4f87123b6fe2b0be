package io.troupe.transport;

import static io.troupe.transport.ObjectStreamServer.REQUEST_STREAM;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.aeron.exceptions.RegistrationException;
import java.util.function.Supplier;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Aeron client of an {@link ObjectStreamServer}, and its streams on two UDP ports. Aeron closes
 * them if this process pauses for too long.
 *
 * @param address the address at which requests arrive
 */
record ServerStreams(
    String address,
    AeronResponseChannelUris responses,
    SharedAeronClient client,
    Subscription ipc,
    Subscription udp,
    ExclusivePublication prototype)
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ServerStreams.class);
  private static final int BIND_ATTEMPTS = 10;

  /**
   * Tries new ports until the driver has bound two. A port that was just free can be held by
   * another socket, or by a starting child process with a copy of the probe's descriptor. The
   * driver then keeps both until it stops, so that the streams can be reopened after a pause.
   */
  static ServerStreams openOnFreePorts(
      MediaDriverLauncher.EmbeddedDriver driver, Supplier<String> freePorts) {
    for (int attempt = 1; ; attempt++) {
      String address = freePorts.get();
      var responses = new AeronResponseChannelUris(UdpAddresses.resolve(freePorts.get()));
      try {
        ServerStreams streams = open(driver.directory(), address, responses);
        driver.keepPortsBound();
        return streams;
      } catch (RegistrationException e) {
        // The driver reports the cause only as text, so every refusal is retried.
        if (attempt == BIND_ATTEMPTS) {
          throw e;
        }
        LOG.info("event=listen-retried reason=\"{}\"", e.getMessage());
      }
    }
  }

  static ServerStreams open(String directory, String address, AeronResponseChannelUris responses) {
    SharedAeronClient client = SharedAeronClient.of(directory);
    Subscription ipc = null;
    Subscription udp = null;
    try {
      Aeron aeron = client.aeron();
      ipc = aeron.addSubscription(ClientReplyChannel.IPC, REQUEST_STREAM);
      udp = aeron.addSubscription(ClientReplyChannel.udp(address), REQUEST_STREAM);
      ExclusivePublication prototype =
          aeron.addExclusivePublication(responses.prototype(), REQUEST_STREAM);
      return new ServerStreams(address, responses, client, ipc, udp, prototype);
    } catch (RuntimeException e) {
      // The client may outlive this call, and a subscription that nobody polls stalls its senders.
      CloseHelper.quietCloseAll(ipc, udp, client);
      throw e;
    }
  }

  boolean isClosed() {
    return client.aeron().isClosed();
  }

  @Override
  public void close() {
    CloseHelper.quietCloseAll(ipc, udp, prototype, client);
  }
}
