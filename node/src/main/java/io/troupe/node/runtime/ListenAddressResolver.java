package io.troupe.node.runtime;

import com.typesafe.config.Config;
import io.troupe.sharding.ClusterNode;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Determines the address at which other nodes reach this one, and checks it before anything starts.
 */
final class ListenAddressResolver {
  private static final int BIND_ATTEMPTS = 30;
  private static final Duration BIND_PAUSE = Duration.ofMillis(100);

  private ListenAddressResolver() {}

  /**
   * Resolves {@code troupe.node.host}.
   *
   * @param seeds the nodes to join through
   * @param peers the members when the node last ran
   * @throws IOException if the node cannot listen at that address
   */
  static String resolve(Config config, List<String> seeds, List<String> peers) throws IOException {
    String host = host(config, seeds, peers);
    int port = config.getInt("troupe.node.port");
    InetSocketAddress address = new InetSocketAddress(host, port);
    if (address.isUnresolved()) {
      throw new IOException("the host name " + host + " cannot be resolved (--host)");
    }
    if (address.getAddress().isLoopbackAddress()) {
      requireLocalSeeds(host, address.getAddress(), seeds);
    }
    try {
      awaitFreePort(address, () -> LockSupport.parkNanos(BIND_PAUSE.toNanos()));
    } catch (BindException e) {
      throw new IOException(explainBindFailure(address.getAddress(), host, port), e);
    }
    return host;
  }

  /**
   * Retries for a few seconds, because a closed port stays bound while its process exits, or while
   * a child that the process was just starting holds a copy of the descriptor. The probe does not
   * listen, so that a copy of its own descriptor cannot block the node.
   */
  static void awaitFreePort(InetSocketAddress address, Runnable pause) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try (Socket probe = new Socket(Proxy.NO_PROXY)) {
        probe.setReuseAddress(true);
        probe.bind(address);
        return;
      } catch (BindException e) {
        if (attempt == BIND_ATTEMPTS) {
          throw e;
        }
      }
      pause.run();
    }
  }

  /** Returns the seeds of a new node, excluding the node itself under any name. */
  static List<String> otherSeeds(Config config, List<String> seeds) throws IOException {
    InetSocketAddress own =
        new InetSocketAddress(host(config, seeds, List.of()), config.getInt("troupe.node.port"));
    return seeds.stream().filter(seed -> !ClusterNode.socket(seed).equals(own)).toList();
  }

  private static String host(Config config, List<String> seeds, List<String> peers)
      throws IOException {
    String host = config.getString("troupe.node.host");
    return host.equals("auto")
        ? nameInSeeds(seeds, config.getInt("troupe.node.port"))
            .orElseGet(
                () ->
                    ClusterNode.localHostFor(
                        Stream.concat(seeds.stream(), peers.stream()).toList()))
        : host;
  }

  /**
   * Returns this node's host name in the seed list, if it is listed. A node answers to only one
   * name, and the first seed must recognize itself.
   */
  private static Optional<String> nameInSeeds(List<String> seeds, int port) throws IOException {
    for (String seed : seeds) {
      InetSocketAddress at = ClusterNode.socket(seed);
      if (at.getPort() == port && !at.isUnresolved() && isOwn(at)) {
        return ClusterNode.address(seed).getHost();
      }
    }
    return Optional.empty();
  }

  /**
   * Rejects a loopback address if a seed is remote. Debian, for example, maps the host name to
   * 127.0.1.1 in /etc/hosts.
   */
  private static void requireLocalSeeds(String host, InetAddress own, List<String> seeds)
      throws IOException {
    for (String seed : seeds) {
      InetAddress other = ClusterNode.socket(seed).getAddress();
      if (other != null && !isLocal(other)) {
        String at = own.getHostAddress();
        throw new IOException(
            ("%s cannot reach this node at %s: check the network and /etc/hosts, or set a"
                    + " reachable address with --host")
                .formatted(seed, host.equals(at) ? host : host + ", which is " + at + " here"));
      }
    }
  }

  /**
   * Whether a seed is this host. A literal such as 127.0.0.2 may belong to another node, so it must
   * match an interface.
   */
  private static boolean isOwn(InetSocketAddress seed) throws IOException {
    boolean isName = !seed.getHostString().matches("\\[.*|[0-9.]+");
    return isName
        ? isLocal(seed.getAddress())
        : NetworkInterface.getByInetAddress(seed.getAddress()) != null;
  }

  private static boolean isLocal(InetAddress address) throws IOException {
    return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
  }

  private static String explainBindFailure(InetAddress address, String host, int port) {
    try (ServerSocket any = new ServerSocket()) {
      any.bind(new InetSocketAddress(address, 0));
      return port < 1024
          ? "port %d needs root; choose another with --port".formatted(port)
          : "port %d of %s is in use, possibly by another node; choose another with --port"
              .formatted(port, host);
    } catch (IOException e) {
      return host + " is not an address of this machine; set a reachable address with --host";
    }
  }
}
