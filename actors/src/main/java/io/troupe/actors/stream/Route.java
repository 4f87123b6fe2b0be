package io.troupe.actors.stream;

import io.troupe.actors.directory.StreamEndpoint;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The Aeron channels between a client and an OSD.
 *
 * @param responses empty for shared memory, and for an older OSD, which sends to {@code replies}
 * @param alarm the file through which this process can be woken, if any
 * @param ownDriver this process's driver, if the route goes through the network
 */
record Route(
    SharedAeron client,
    String requests,
    String replies,
    Optional<ResponseChannel> responses,
    Wakeups.Key listener,
    Optional<Path> alarm,
    Optional<Drivers.Driver> ownDriver)
    implements AutoCloseable {

  /** Whether this process can use the OSD's driver, which may belong to another user. */
  static boolean isOpen(StreamEndpoint osd) {
    return Files.isWritable(Path.of(osd.driverDirectory(), "cnc.dat"));
  }

  /** Creates a route through the OSD's driver. Blocks while connecting to it. */
  static Route overIpc(StreamEndpoint osd, Optional<Path> alarm) {
    return new Route(
        SharedAeron.of(osd.driverDirectory()),
        ReplyChannel.IPC,
        ReplyChannel.IPC,
        Optional.empty(),
        new Wakeups.Key(osd.driverDirectory(), ObjectStreamServer.REQUEST_STREAM),
        alarm,
        Optional.empty());
  }

  /**
   * Creates a route through this process's driver and the network. Blocks during the DNS lookup.
   */
  static Route overUdp(StreamEndpoint osd, Drivers.Driver own) {
    own.checkRoom(2); // one stream for requests, one for replies
    InetSocketAddress there = Addresses.resolve(osd.udp());
    String here = Addresses.freePortTowards(there);
    Optional<ResponseChannel> responses =
        osd.responsePort() == 0
            ? Optional.empty()
            : Optional.of(
                new ResponseChannel(new InetSocketAddress(there.getAddress(), osd.responsePort())));
    SharedAeron client = SharedAeron.of(own.directory());
    own.remotePeers.incrementAndGet();
    return new Route(
        client,
        ReplyChannel.udp(Addresses.text(there)),
        ReplyChannel.udp(here),
        responses,
        Wakeups.Key.ofDriver(own.directory()),
        Optional.empty(),
        Optional.of(own));
  }

  String subscription(int replyStream) {
    return responses.map(r -> r.subscription(replies, replyStream)).orElse(replies);
  }

  String publication(long subscriptionId) {
    return responses.isPresent() ? ResponseChannel.requests(requests, subscriptionId) : requests;
  }

  /** The {@link ReplyChannel} that the client asks the OSD for. */
  String replyChannel() {
    return responses.isPresent() ? ReplyChannel.RESPONSE : replies;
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
