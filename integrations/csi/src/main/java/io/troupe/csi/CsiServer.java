package io.troupe.csi;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import io.troupe.gateway.client.TroupeVolume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;

/** Serves the controller's or the node's part of the driver on a Unix socket. */
public final class CsiServer implements AutoCloseable {
  private final EventLoopGroup events =
      new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
  private final Server server;

  private CsiServer(Path socket, String version, BindableService service) throws IOException {
    // A killed driver leaves its socket behind, but any other file is not ours to delete.
    if (Files.exists(socket, LinkOption.NOFOLLOW_LINKS)
        && !Files.readAttributes(socket, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
            .isOther()) {
      throw new IOException(socket + " exists and is no socket; choose another endpoint");
    }
    Files.deleteIfExists(socket);
    server =
        NettyServerBuilder.forAddress(new DomainSocketAddress(socket.toString()))
            .channelType(EpollServerDomainSocketChannel.class)
            .bossEventLoopGroup(events)
            .workerEventLoopGroup(events)
            .withChildOption(ChannelOption.SO_KEEPALIVE, null)
            .addService(new IdentityService(version))
            .addService(service)
            .build()
            .start();
  }

  /**
   * Serves the calls that create, expand and delete claims.
   *
   * @param volumes the open volumes that may hold claims; the first is the default
   */
  public static CsiServer controller(Path socket, String version, List<TroupeVolume> volumes)
      throws IOException {
    return new CsiServer(socket, version, new ControllerService(volumes));
  }

  /**
   * Serves the calls that give pods their claims. They need root.
   *
   * @param mounts the directory in which each volume is mounted under its name
   */
  public static CsiServer node(Path socket, String version, String nodeName, Path mounts)
      throws IOException {
    return new CsiServer(socket, version, new NodeService(nodeName, mounts));
  }

  @Override
  public void close() {
    server.shutdownNow();
    var unused = events.shutdownGracefully();
  }
}
