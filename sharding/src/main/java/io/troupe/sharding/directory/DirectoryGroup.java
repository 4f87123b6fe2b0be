package io.troupe.sharding.directory;

import com.typesafe.config.Config;
import io.troupe.actors.errors.Done;
import io.troupe.actors.id.CellId;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.Store;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.GroupStart;
import io.troupe.lsm.group.GroupStore;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.pekko.PersistenceRanges;
import io.troupe.sharding.Registry;
import io.troupe.sharding.group.Doubtful;
import io.troupe.sharding.group.Group;
import io.troupe.sharding.group.GroupIds;
import io.troupe.sharding.group.GroupRoute;
import io.troupe.sharding.group.GroupSpec;
import io.troupe.sharding.group.GroupSpec.Beginning;
import io.troupe.sharding.group.GroupStatus;
import io.troupe.sharding.group.Groups;
import io.troupe.sharding.group.Mastership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.jspecify.annotations.Nullable;

/**
 * This node's participation in a replicated DIR. It provides both the entity's right to act and the
 * route of its writes, because the two must agree. Thread-safe.
 */
public final class DirectoryGroup implements Tenure {
  private static final CellId CELL = new CellId("directory");

  /** The keys that the DIR owns in a node's store. */
  public static final GroupRanges RANGES =
      new GroupRanges(PersistenceRanges.ofId(DirectoryEntity.PERSISTENCE_ID));

  private final ActorSystem<?> system;
  private final int replicas;
  private volatile @Nullable Group group;

  /**
   * Routes the DIR entity's writes to the group. Must run before the entity first starts on this
   * node.
   */
  public DirectoryGroup(ActorSystem<?> system, int replicas) {
    this.system = system;
    this.replicas = replicas;
    LsmStores.get(system)
        .addRoute(
            id ->
                id.equals(DirectoryEntity.PERSISTENCE_ID)
                    ? Optional.of(route())
                    : Optional.empty());
  }

  private CommitRoute route() {
    Group g = group;
    return g == null
        ? GroupRoute.closed("this node is not an active DIR member")
        : new GroupRoute(g);
  }

  /** Returns NONE while this node does not participate. */
  @Override
  public Mastership mastership() {
    Group g = group;
    return g == null ? Mastership.NONE : g.mastership();
  }

  @Override
  public GroupStatus group() {
    Group g = group;
    return g == null ? GroupStatus.NONE : g.status();
  }

  @Override
  public boolean hasRoom() {
    Group g = group;
    return g == null || g.hasRoom();
  }

  @Override
  public boolean getsRoom() {
    Group g = group;
    return g != null && g.getsRoom();
  }

  @Override
  public void moveTo(NodeId node) {
    Group g = group;
    if (g != null) {
      g.moveTo(node);
    }
  }

  /**
   * Participates while this node is a member of the DIR; at bootstrap, once all members are
   * present. May block on the disk.
   *
   * @param onServing runs each time this node starts to serve
   * @return completes once this node participates or knows that the DIR is on other nodes; fails
   *     with an {@link IllegalStateException} if it cannot be a member
   */
  public CompletionStage<Done> takePart(NodeId self, Groups groups, Runnable onServing) {
    Config config = system.settings().config().getConfig("troupe.directory");
    Store store = LsmStores.get(system).store();
    MembersStore members = new MembersStore(store);
    if (members.known().isEmpty() && !DirectoryStore.isEmpty(system)) {
      members.suppose(new DirectoryMembers(List.of(self), false));
    }
    Registry registry = Registry.get(system);
    members.known().ifPresent(m -> registry.supposeKeepers(m.nodes()));
    boolean exists = GroupStart.exists(GroupStore.of(store), GroupIds.DIRECTORY);
    Doubtful doubtful = Doubtful.get(system);
    Place place = new Place(groups, doubtful, onServing, config.getDuration("lease-duration"));
    CompletableFuture<Done> done = new CompletableFuture<>();
    system.systemActorOf(
        FoundingActor.create(
            self,
            replicas,
            config.getBoolean("create"),
            members,
            nodes -> {
              CompletableFuture<Done> begun = new CompletableFuture<>();
              // A member that may have lost its promises waits until the others serve.
              boolean waits = nodes.size() > 1 && doubtful.contains(GroupIds.DIRECTORY);
              Optional<Beginning> first =
                  waits
                      ? Optional.empty()
                      : beginning(exists, doubtful.isAnythingLost(), self, nodes);
              system.systemActorOf(
                  KeepingActor.create(self, registry, members, place, first, nodes, begun),
                  KeepingActor.NAME,
                  Props.empty());
              return begun;
            },
            done),
        FoundingActor.NAME,
        Props.empty());
    return done;
  }

  /**
   * Decides how this node starts its member, if at all. Local group state overrides the member
   * list, because the quorum may need it. Joining also finishes an interrupted removal.
   *
   * @param forgotten whether the node may have lost an earlier member's state, and so needs a new
   *     identity
   */
  static Optional<Beginning> beginning(
      boolean exists, boolean forgotten, NodeId self, List<NodeId> nodes) {
    if (exists) {
      return Optional.of(Beginning.JOINING);
    }
    if (!nodes.contains(self)) {
      return Optional.empty();
    }
    if (nodes.size() == 1) {
      return Optional.of(Beginning.ADOPTING);
    }
    return Optional.of(forgotten ? Beginning.JOINING : Beginning.EMPTY);
  }

  private final class Place implements KeepingActor.Place {
    private final Groups groups;
    private final Doubtful doubtful;
    private final Runnable onServing;
    private final Duration lease;

    Place(Groups groups, Doubtful doubtful, Runnable onServing, Duration lease) {
      this.groups = groups;
      this.doubtful = doubtful;
      this.onServing = onServing;
      this.lease = lease;
    }

    @Override
    public CompletionStage<Group> join(Beginning beginning, List<NodeId> known) {
      boolean anew = known.size() > 1 && doubtful.contains(GroupIds.DIRECTORY);
      return (anew ? leave(Integer.MAX_VALUE) : CompletableFuture.completedStage(true))
          .thenCompose(ready -> begin(beginning, known))
          .whenComplete(
              (joined, failure) -> {
                if (failure == null) {
                  doubtful.settled(GroupIds.DIRECTORY);
                }
              });
    }

    private CompletionStage<Group> begin(Beginning beginning, List<NodeId> known) {
      return groups
          .join(
              new GroupSpec(GroupIds.DIRECTORY, CELL.name(), CELL, beginning, known, RANGES, lease),
              onServing)
          .thenApply(joined -> group = joined);
    }

    @Override
    public void complete() {
      doubtful.complete(Doubtful.Kind.DIRECTORY);
    }

    @Override
    public CompletionStage<Boolean> leave(int view) {
      return groups
          .leave(GroupIds.DIRECTORY, RANGES, view)
          .thenApply(
              left -> {
                group = left ? null : group;
                return left;
              });
    }
  }
}
