package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.pekko.LsmStores;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateStore;

/** Reads the DIR's state from this node's store. */
public final class LocalClusterCatalogReader {
  /** The persistence id of the DIR's durable state. */
  public static final String KEY = DirServiceEntity.PERSISTENCE_ID;

  /** Long enough for a busy machine, because a timeout ends a starting node. */
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private LocalClusterCatalogReader() {}

  /**
   * Returns an error message if this node's stored state conflicts with the replica count.
   *
   * @param replicas the value of {@code troupe.directory.replicas}
   */
  public static Optional<String> checkReplicaCount(ActorSystem<?> system, int replicas) {
    if (replicas == 1) {
      return new DirServiceMemberListStore(LsmStores.get(system).store())
          .known()
          .map(
              members ->
                  "this node belongs to a replicated DIR on the nodes %s: start it"
                          .formatted(members.nodes())
                      + " with the troupe.directory.replicas of the others, 3 if there are none");
    }
    return read(system).filter(CatalogSizeLimit::isTooLargeToReplicate).isPresent()
        ? Optional.of(
            "this node's DIR catalog is too large to replicate: start it with"
                + " troupe.directory.replicas = 1")
        : Optional.empty();
  }

  /**
   * Whether this node has never held the DIR.
   *
   * @throws IllegalStateException if the store cannot be read
   */
  public static boolean isEmpty(ActorSystem<?> system) {
    return read(system).isEmpty();
  }

  /**
   * The DIR's members when this node last ran; empty if it knows of no DIR.
   *
   * @throws IllegalStateException if the store cannot be read
   */
  public static List<NodeId> recordedMembers(ActorSystem<?> system, NodeId self) {
    List<NodeId> unreplicated = isEmpty(system) ? List.of() : List.of(self);
    return new DirServiceMemberListStore(LsmStores.get(system).store())
        .known()
        .filter(DirServiceMemberList::formed)
        .map(DirServiceMemberList::nodes)
        .orElse(unreplicated);
  }

  /** This node's replica of the catalog, in which all nodes count as offline. */
  public static Optional<ClusterView> catalog(ActorSystem<?> system) {
    return read(system)
        .map(
            state ->
                new ClusterView(
                    ViewVersion.NONE,
                    state.services().stream()
                        .map(
                            s ->
                                new RegisteredNode(
                                    s, false, Long.MAX_VALUE, 0, false, false, 0, false))
                        .toList(),
                    state.volumes(),
                    state.dirGroup(),
                    state.protocol(),
                    state.sets()));
  }

  private static Optional<ClusterCatalogState> read(ActorSystem<?> system) {
    var unused = CatalogFormat.install(system);
    String plugin = system.settings().config().getString("pekko.persistence.state.plugin");
    DurableStateStore<?> store =
        DurableStateStoreRegistry.get(system.classicSystem())
            .getDurableStateStoreFor(DurableStateStore.class, plugin);
    return await(store.getObject(DirServiceEntity.PERSISTENCE_ID), LIMIT)
        .value()
        .map(stored -> ((CatalogFormat.Stored) stored).state());
  }

  /**
   * Waits for a read from the store.
   *
   * @throws IllegalStateException if the read fails or exceeds the limit
   */
  static <T> T await(CompletionStage<T> read, Duration limit) {
    try {
      return read.toCompletableFuture().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS).join();
    } catch (CompletionException e) {
      String message = "cannot read this node's DIR state";
      if (e.getCause() instanceof TimeoutException) {
        message += ": its disk did not respond within " + limit.toSeconds() + " s";
      }
      throw new IllegalStateException(message, e);
    }
  }
}
