package io.troupe.transport;

import io.troupe.actors.directory.StreamEndpoint;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The Aeron channels between a client and an OSD.
 *
 * @param responses empty for shared memory, and for an older OSD, which sends to {@code replies}
 * @param wakeupFile the file through which this process can be woken, if any
 * @param ownDriver this process's driver, if the route goes through the network
 */
record OsdStreamRoute(
    SharedAeronClient client,
    int termBytes,
    String requests,
    String replies,
    Optional<AeronResponseChannelUris> responses,
    PollerWakeupRegistry.Key listener,
    Optional<Path> wakeupFile,
    Optional<MediaDriverLauncher.EmbeddedDriver> ownDriver)
    implements AutoCloseable {

  /** Whether this process can use the OSD's driver, which may belong to another user. */
  static boolean isDriverAccessible(StreamEndpoint osd) {
    return Files.isWritable(Path.of(osd.driverDirectory(), "cnc.dat"));
  }

  /** Creates a route through the OSD's driver. Blocks while connecting to it. */
  static OsdStreamRoute overIpc(StreamEndpoint osd, int termBytes, Optional<Path> wakeupFile) {
    return new OsdStreamRoute(
        SharedAeronClient.of(osd.driverDirectory()),
        termBytes,
        ClientReplyChannel.IPC,
        ClientReplyChannel.IPC,
        Optional.empty(),
        new PollerWakeupRegistry.Key(osd.driverDirectory(), ObjectStreamServer.REQUEST_STREAM),
        wakeupFile,
        Optional.empty());
  }

  /**
   * Creates a route through this process's driver and the network. Blocks during the DNS lookup.
   */
  static OsdStreamRoute overUdp(
      StreamEndpoint osd, int termBytes, MediaDriverLauncher.EmbeddedDriver own) {
    InetSocketAddress osdAddress = UdpAddresses.resolve(osd.udp());
    String localHost = UdpAddresses.localHostTowards(osdAddress);
    Optional<AeronResponseChannelUris> responses =
        osd.responsePort() == 0
            ? Optional.empty()
            : Optional.of(
                new AeronResponseChannelUris(
                    new InetSocketAddress(osdAddress.getAddress(), osd.responsePort())));
    // Only an older OSD must be told the port. Otherwise the kernel chooses it during the bind.
    String localEndpoint =
        responses.isPresent() ? localHost + ":0" : UdpAddresses.freePort(localHost);
    SharedAeronClient client = SharedAeronClient.of(own.directory());
    own.remotePeers.incrementAndGet();
    return new OsdStreamRoute(
        client,
        termBytes,
        ClientReplyChannel.udp(UdpAddresses.text(osdAddress)),
        ClientReplyChannel.udp(localEndpoint),
        responses,
        PollerWakeupRegistry.Key.ofDriver(own.directory()),
        Optional.empty(),
        Optional.of(own));
  }

  String subscription(int replyStream) {
    return responses.map(r -> r.subscription(replies, replyStream)).orElse(replies);
  }

  String publication(long subscriptionId, DatagramSize datagram) {
    return TermLengths.publication(
        responses.isPresent()
            ? AeronResponseChannelUris.requests(requests, subscriptionId)
            : requests,
        termBytes,
        datagram);
  }

  /** The {@link ClientReplyChannel} that the client asks the OSD for. */
  String replyChannel() {
    return responses.isPresent() ? ClientReplyChannel.RESPONSE : replies;
  }

  boolean sameHost() {
    return ownDriver.isEmpty();
  }

  @Override
  public void close() {
    ownDriver.ifPresent(driver -> driver.remotePeers.decrementAndGet());
    client.close();
  }
}
