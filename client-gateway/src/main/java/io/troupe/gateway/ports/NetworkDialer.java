package io.troupe.gateway.ports;

import io.troupe.actors.security.Security;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.gateway.relay.SessionNews;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.link.Introduction;
import io.troupe.sharding.link.RequestLink;
import io.troupe.sharding.security.Artery;
import io.troupe.sharding.security.Signpost;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;

/**
 * Connects to a node's port, and falls back to the older protocols if the node runs release 0.2.
 */
final class NetworkDialer implements Dialer {
  private final LinkContext context;
  private final Consumer<SessionNews> news;
  private final ExecutorService blocking;
  private final ArteryAdapter artery;

  NetworkDialer(LinkContext context, Consumer<SessionNews> news) {
    this.context = context;
    this.news = news;
    this.blocking = context.newBlockingExecutor();
    this.artery = new ArteryAdapter(context, news);
  }

  @Override
  public CompletableFuture<NodeLink> dial(String address) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return connect(address);
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        },
        blocking);
  }

  private NodeLink connect(String address) throws IOException {
    InetSocketAddress socket = ClusterNode.socket(address);
    Security security = context.security();
    // A dying node hangs up like an old one, but it refuses the second connection.
    for (int i = 0; i < 2 && Artery.allowsLinks(context.config(), security); i++) {
      Optional<RequestLink.Opened> opened =
          RequestLink.open(socket, security, context.maxMessageBytes(), blocking);
      if (opened.isPresent()) {
        return direct(opened.get().peer(), opened.get().link());
      }
    }
    if (security.grant().isEmpty()) {
      return artery.connect(address);
    }
    Signpost gate = Signpost.read(address, security);
    return direct(
        new Introduction(gate.node(), Optional.empty(), true, ""),
        RequestLink.connect(
            new InetSocketAddress(socket.getAddress(), gate.port()),
            security,
            gate.node(),
            context.maxMessageBytes(),
            blocking));
  }

  private NodeLink direct(Introduction peer, RequestLink link) {
    KryoSerializer serializer = context.serializer();
    link.listen(bytes -> news.accept((SessionNews) serializer.fromBinary(bytes)));
    return new NodeLink.Direct(peer, link);
  }

  @Override
  public List<String> stay(List<String> sessions, List<String> ended) {
    return artery.stay(sessions, ended);
  }

  @Override
  public void tick() {
    artery.tick();
  }

  @Override
  public void close() {
    blocking.shutdown();
    artery.close();
  }
}
