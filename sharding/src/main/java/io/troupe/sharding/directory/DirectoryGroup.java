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
 * This node's part in a directory that several nodes keep. It tells both whether the entity may act
 * and where to what it persists goes: none can be right without the other. Thread-safe.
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
   * Before the first Directory starts on this node: from now on what it persists goes to the group.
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
        ? GroupRoute.closed("this node does not take part in the DIR now")
        : new GroupRoute(g);
  }

  /** NONE while the node does not take part. */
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
   * Takes part while this node is one of those that keep the directory; the first time when all
   * others are there, too. May wait for the disk.
   *
   * @param onServing run each time that this node begins to serve
   * @return done when this node takes part, or knows that the directory is on others; fails with an
   *     {@link IllegalStateException} where it cannot be one of them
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
              // One that may have forgotten what it promised waits until the others serve.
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
   * What this node has of the group counts for more than who is said to keep it: a majority may
   * need it. A removal that was interrupted is finished by joining anew.
   *
   * @param forgotten whether it may have been a member, and lost that: then it is another one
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
