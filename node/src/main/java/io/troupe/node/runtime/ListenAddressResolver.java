package io.troupe.node.runtime;

import com.typesafe.config.Config;
import io.troupe.sharding.NodeAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Determines the address at which other nodes reach this one, and checks it before anything starts.
 */
final class ListenAddressResolver {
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
      throw new UnknownHostException("the host name " + host + " cannot be resolved (--host)");
    }
    if (address.getAddress().isLoopbackAddress()) {
      requireLocalSeeds(host, address.getAddress(), seeds);
    }
    ListenPortAvailabilityCheck.awaitFree(host, address);
    return host;
  }

  /** Returns the seeds of a new node, excluding the node itself under any name. */
  static List<String> otherSeeds(Config config, List<String> seeds) throws IOException {
    InetSocketAddress own =
        new InetSocketAddress(host(config, seeds, List.of()), config.getInt("troupe.node.port"));
    return seeds.stream().filter(seed -> !NodeAddresses.socket(seed).equals(own)).toList();
  }

  private static String host(Config config, List<String> seeds, List<String> peers)
      throws IOException {
    String host = config.getString("troupe.node.host");
    return host.equals("auto")
        ? nameInSeeds(seeds, config.getInt("troupe.node.port"))
            .orElseGet(
                () ->
                    NodeAddresses.localHostFor(
                        Stream.concat(seeds.stream(), peers.stream()).toList()))
        : host;
  }

  /**
   * Returns this node's host name in the seed list, if it is listed. A node answers to only one
   * name, and the first seed must recognize itself.
   */
  private static Optional<String> nameInSeeds(List<String> seeds, int port) throws IOException {
    for (String seed : seeds) {
      InetSocketAddress at = NodeAddresses.socket(seed);
      if (at.getPort() == port && !at.isUnresolved() && isOwn(at)) {
        return NodeAddresses.address(seed).getHost();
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
      InetAddress other = NodeAddresses.socket(seed).getAddress();
      if (other != null && !isLocal(other)) {
        String at = own.getHostAddress();
        throw new NoRouteToHostException(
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
}
