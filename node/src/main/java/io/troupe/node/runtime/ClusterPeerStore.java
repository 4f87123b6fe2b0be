package io.troupe.node.runtime;

import static java.util.stream.Collectors.toSet;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.joining.ClusterIdentityStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the other members' addresses and the cluster id in the data directory. After a restart,
 * the node thus rejoins its cluster instead of bootstrapping a second one, and does not join
 * another cluster that now uses one of these addresses.
 *
 * <pre>
 *   peers       HOST:PORT of each member, and of departed ones followed by " gone"
 *   address     HOST:PORT of this node when it last ran
 *   cluster.id  a UUID
 *   fenced      UUID HOST:PORT of each node that troupe recover has excluded
 * </pre>
 */
final class ClusterPeerStore implements ClusterIdentityStore {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterPeerStore.class);
  static final String ADDRESSES = "peers";
  static final String CLUSTER = "cluster.id";
  private static final String OWN_ADDRESS = "address";
  private static final String FENCED = "fenced";
  private static final String GONE = " gone";

  private final Path directory;
  private final Optional<UUID> cluster;
  private final Set<String> former;
  private final List<String> ownAddress;
  private List<String> written;
  private volatile Map<NodeId, String> fenced;

  /** Reads the files, and throws an {@link IOException} if the cluster id is not a UUID. */
  ClusterPeerStore(Path directory) throws IOException {
    this.directory = directory;
    Path id = directory.resolve(CLUSTER);
    if (Files.exists(id)) {
      String text = Files.readString(id).strip();
      try {
        this.cluster = Optional.of(UUID.fromString(text));
      } catch (IllegalArgumentException e) {
        throw new IOException(id + " does not contain a UUID: '" + text + "'", e);
      }
    } else {
      this.cluster = Optional.empty();
    }
    this.written = lines(ADDRESSES);
    this.fenced = readFenced();
    // Deleting cluster.id moves the node to another cluster, so its old address no longer applies.
    this.ownAddress = cluster.isPresent() ? lines(OWN_ADDRESS) : List.of();
    this.former =
        Stream.concat(
                ownAddress.stream(),
                written.stream().filter(l -> l.endsWith(GONE)).map(ClusterPeerStore::address))
            .collect(toSet());
  }

  /** Whether the files show that the node has been in a cluster. */
  static boolean wasMember(Path directory) {
    return Stream.of(ADDRESSES, CLUSTER, OWN_ADDRESS)
        .anyMatch(f -> Files.exists(directory.resolve(f)));
  }

  private static String address(String line) {
    return line.endsWith(GONE) ? line.substring(0, line.length() - GONE.length()) : line;
  }

  @Override
  public Optional<UUID> cluster() {
    return cluster;
  }

  @Override
  public Set<String> formerMembers() {
    return former;
  }

  @Override
  public void saveClusterId(UUID id) throws IOException {
    DurableFileWriter.write(directory, CLUSTER, id + "\n");
    new FirstStartMarker(directory).clear();
  }

  @Override
  public Map<NodeId, String> fenced() {
    return fenced;
  }

  @Override
  public void fence(Map<NodeId, String> nodes) throws IOException {
    StringBuilder text = new StringBuilder();
    nodes.forEach((node, address) -> text.append(node).append(' ').append(address).append('\n'));
    DurableFileWriter.write(directory, FENCED, text.toString());
    fenced = Map.copyOf(nodes);
  }

  private Map<NodeId, String> readFenced() throws IOException {
    Map<NodeId, String> nodes = new HashMap<>();
    for (String line : lines(FENCED)) {
      int space = line.indexOf(' ');
      try {
        nodes.put(
            NodeId.of(line.substring(0, Math.max(0, space))),
            NodeAddresses.hostPort(line.substring(space + 1)));
      } catch (IllegalArgumentException e) {
        throw new IOException(
            directory.resolve(FENCED) + " is damaged: copy it from another node", e);
      }
    }
    return Map.copyOf(nodes);
  }

  List<String> read() throws IOException {
    return lines(ADDRESSES).stream().map(ClusterPeerStore::address).toList();
  }

  /**
   * Returns the addresses at which to look for the cluster: the peers, and this node's last
   * address. For a single node, only the latter can reveal that it is still running and that this
   * directory is a copy.
   */
  List<String> discoveryAddresses() throws IOException {
    return Stream.concat(read().stream(), ownAddress.stream()).toList();
  }

  private List<String> lines(String name) throws IOException {
    Path file = directory.resolve(name);
    return Files.exists(file)
        ? Files.readAllLines(file).stream().map(String::strip).filter(l -> !l.isEmpty()).toList()
        : List.of();
  }

  /** Keeps the files up to date from now on. */
  void track(Cluster cluster) {
    recordOwnAddress(NodeAddresses.hostPort(cluster.selfAddress()));
    ActorSystem<Void> system = Adapter.toTyped(cluster.system());
    system.systemActorOf(watcher(cluster), "peers", DispatcherSelector.blocking());
  }

  /**
   * Requests a snapshot after each event. Another subscriber updates {@link Cluster#state}, which
   * may therefore still lack a new member, and no later event need follow.
   */
  private Behavior<Object> watcher(Cluster cluster) {
    return Behaviors.setup(
        context -> {
          cluster.subscribe(
              Adapter.toClassic(context.getSelf()),
              ClusterEvent.initialStateAsSnapshot(),
              ClusterEvent.MemberEvent.class);
          return Behaviors.receive(Object.class)
              .onMessage(
                  ClusterEvent.MemberEvent.class,
                  event -> {
                    cluster.sendCurrentClusterState(Adapter.toClassic(context.getSelf()));
                    return Behaviors.same();
                  })
              .onMessage(
                  ClusterEvent.CurrentClusterState.class,
                  state -> {
                    write(cluster, state);
                    return Behaviors.same();
                  })
              .build();
        });
  }

  private void write(Cluster cluster, ClusterEvent.CurrentClusterState state) {
    boolean isUp = false;
    List<String> others = new ArrayList<>();
    for (Member m : state.getMembers()) {
      if (!m.address().equals(cluster.selfAddress())) {
        others.add(NodeAddresses.hostPort(m.address()));
      } else if (m.uniqueAddress().equals(cluster.selfUniqueAddress())) {
        isUp = m.status().equals(MemberStatus.up());
      }
    }
    ClusterView view = ClusterViewCache.get(Adapter.toTyped(cluster.system())).view();
    List<String> dirNodes =
        view.services().stream()
            .map(RegisteredNode::record)
            .filter(r -> r.has(Role.DIR))
            .map(NodeRegistration::address)
            .filter(a -> !a.equals(NodeAddresses.hostPort(cluster.selfAddress())))
            .toList();
    recordPeers(others, dirNodes, isUp);
  }

  /**
   * Records the current members.
   *
   * @param dirNodes are kept after they have left, since any of them may form the cluster again
   * @param isMember false if this node is leaving or was evicted; it then sees no members, but
   *     needs their addresses to rejoin
   */
  void recordPeers(List<String> others, List<String> dirNodes, boolean isMember) {
    List<String> lines =
        Stream.concat(
                others.stream(),
                dirNodes.stream().filter(a -> !others.contains(a)).map(a -> a + GONE))
            .toList();
    if (others.isEmpty()) {
      // Keep departed peers, which may restart first, but mark them so that this node does not wait
      // for them.
      lines = isMember ? written.stream().map(l -> address(l) + GONE).toList() : written;
    }
    if (!lines.equals(written) && tryWrite(ADDRESSES, lines)) {
      written = lines;
    }
  }

  void recordOwnAddress(String address) {
    if (!ownAddress.equals(List.of(address))) {
      var unused = tryWrite(OWN_ADDRESS, List.of(address));
    }
  }

  private boolean tryWrite(String name, List<String> lines) {
    try {
      DurableFileWriter.write(directory, name, String.join("\n", lines) + "\n");
      return true;
    } catch (IOException e) {
      LOG.warn("directory={} event={}-not-written cause={}", directory, name, e.getMessage());
      return false;
    }
  }
}
