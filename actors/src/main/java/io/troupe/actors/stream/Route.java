package io.troupe.actors.stream;

import io.troupe.actors.directory.StreamEndpoint;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * How a client reaches an OSD and is reached by it.
 *
 * @param responses empty for shared memory, and for an older OSD, which sends to {@code replies}
 * @param alarm by which this process can be woken, where there is one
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

  /** Whether the OSD's driver takes this process in: it may belong to another user. */
  static boolean isOpen(StreamEndpoint osd) {
    return Files.isWritable(Path.of(osd.driverDirectory(), "cnc.dat"));
  }

  /** Through the OSD's own driver. Blocks while it connects to that. */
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

  /** Through this process's driver and the network. Blocks while the OSD's name is looked up. */
  static Route overUdp(StreamEndpoint osd, Drivers.Driver own) {
    own.checkRoom(2); // requests go out by one, replies come in by another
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
