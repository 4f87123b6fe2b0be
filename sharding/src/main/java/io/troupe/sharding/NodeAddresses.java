package io.troupe.sharding;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Comparator;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Parses, formats and resolves the addresses of nodes. */
public final class NodeAddresses {
  /** The ActorSystem name, shared by all members and external clients. */
  public static final String SYSTEM = "troupe";

  /** The default port, as in application.conf. */
  public static final int PORT = 2551;

  /** The order in which members take precedence. */
  public static final Comparator<Address> ORDER =
      Comparator.comparing((Address a) -> a.getHost().orElse(""))
          .thenComparing(a -> a.getPort().orElse(0));

  private static final int MAX_PORT = 65_535;

  private static final Logger LOG = LoggerFactory.getLogger(NodeAddresses.class);

  private NodeAddresses() {}

  /** Parses {@code host:port}, or throws {@link IllegalArgumentException}. */
  public static Address address(String hostPort) {
    int colon = hostPort.lastIndexOf(':');
    String host = hostPort.substring(0, Math.max(0, colon));
    String port = hostPort.substring(colon + 1);
    boolean named = !host.isBlank() && (host.indexOf(':') < 0 || host.endsWith("]"));
    if (!named || !port.matches("[0-9]{1,5}") || Integer.parseInt(port) > MAX_PORT) {
      throw new IllegalArgumentException(
          "not an address (HOST or HOST:PORT, with an IPv6 address in brackets): " + hostPort);
    }
    return new Address("pekko", SYSTEM, host, Integer.parseInt(port));
  }

  /**
   * Normalizes user input to {@code host:port}, with {@link #PORT} as the default.
   *
   * @throws IllegalArgumentException if the input is not an address
   */
  public static String hostPort(String node) {
    boolean hasPort = node.lastIndexOf(':') > node.lastIndexOf(']');
    String complete = hasPort ? node : node + ":" + PORT;
    var unused = address(complete);
    return complete;
  }

  /**
   * The local address that routes to one of the given nodes, or 127.0.0.1 if there is no such
   * route.
   */
  public static String localHostFor(Collection<String> nodes) {
    for (String node : nodes) {
      InetSocketAddress other = socket(node);
      if (!other.isUnresolved()) {
        // Connecting a datagram socket sends nothing; the kernel only selects a route.
        try (DatagramSocket s = new DatagramSocket()) {
          s.connect(other);
          String host = s.getLocalAddress().getHostAddress().replaceFirst("%.*", "");
          return host.contains(":") ? "[" + host + "]" : host;
        } catch (IOException e) {
          LOG.debug("node={} event=no-way cause={}", node, e.getMessage());
        }
      }
    }
    return "127.0.0.1";
  }

  /** {@code host:port} that this process listens on. */
  public static String addressOf(ActorSystem<?> system) {
    return hostPort(Cluster.get(system.classicSystem()).selfAddress());
  }

  /** {@code host:port} of a member. */
  public static String hostPort(Address member) {
    return member.hostPort().replaceFirst("^.*@", "");
  }

  /** Resolves {@code host:port}. May block for the name lookup. */
  public static InetSocketAddress socket(String hostPort) {
    Address a = address(hostPort);
    return new InetSocketAddress(a.getHost().orElseThrow(), a.getPort().orElseThrow());
  }

  /** An actor that each node has below {@code /system}. */
  public static ActorSelection systemActor(ActorSystem<?> from, Address node, String name) {
    return from.classicSystem()
        .actorSelection(RootActorPath.apply(node, "/").child("system").child(name));
  }
}
