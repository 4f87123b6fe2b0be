package io.troupe.mrc;

import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.metrics.ClientActivity;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.Store;
import io.troupe.lsm.group.GroupStart;
import io.troupe.lsm.group.GroupStore;
import io.troupe.lsm.group.GroupView;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.file.FileEntity;
import io.troupe.mrc.placement.ByFreeSpace;
import io.troupe.mrc.placement.ByLevels;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.volume.Copies;
import io.troupe.mrc.volume.GroupTenure;
import io.troupe.mrc.volume.MemberReads;
import io.troupe.mrc.volume.VolumeEntity;
import io.troupe.mrc.volume.VolumeSettings;
import io.troupe.sharding.Entities;
import io.troupe.sharding.EntityIds;
import io.troupe.sharding.EntityTypes;
import io.troupe.sharding.Hosting;
import io.troupe.sharding.Registry;
import io.troupe.sharding.group.GroupIds;
import io.troupe.sharding.group.Groups;
import io.troupe.sharding.group.Memberships;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * The MRC role: hosts the Volume and File entities and this node's members of replicated
 * partitions.
 */
public final class MrcRole {
  /** The entities have their own threads, because reads of the LSM tree may block on the disk. */
  private static final String DISPATCHER = "troupe.dispatchers.metadata";

  /** Volumes are not passivated to admit others; {@link Seats} limits their number instead. */
  private static final int NEVER_PUSHED_OUT = Integer.MAX_VALUE;

  private final ActorSystem<?> system;
  private final VolumeSettings settings;
  private final Store store;
  private final Registry registry;
  private final int spreadLevels;
  private final Clock clock = Clock.systemUTC();
  private final AtomicReference<@Nullable Entities> entities = new AtomicReference<>();
  private final PartitionGroups joined = new PartitionGroups();
  private final Seats seats;

  /** Creates the role. Call {@link #started} once the entities are reachable. */
  public MrcRole(ActorSystem<?> system) {
    this.system = system;
    this.settings = VolumeSettings.of(system.settings().config().getConfig("troupe"));
    this.seats = new Seats(settings.maxActiveVolumes());
    this.spreadLevels = system.settings().config().getInt("troupe.mrc.spread-levels");
    this.store = LsmStores.get(system).store();
    this.registry = Registry.get(system);
    GroupStart.names(GroupStore.of(store))
        .forEach(
            (group, name) -> {
              if (!group.equals(GroupIds.DIRECTORY) && OsdSet.ofLog(PartitionId.of(name)) == 0) {
                joined.close(PartitionId.of(name));
              }
            });
  }

  /** Returns the entity types that this role hosts. */
  public List<Hosting<?>> hostings() {
    return List.of(
        new Hosting<>(
            EntityTypes.VOLUME,
            context -> metered(behaviorOf(EntityIds.volume(context.getEntityId()))),
            new VolumeEntity.Stop(),
            NEVER_PUSHED_OUT,
            DISPATCHER),
        new Hosting<>(
            EntityTypes.FILE,
            context -> file(EntityIds.file(context.getEntityId())),
            new FileEntity.Stop(),
            settings.maxActiveFiles(),
            DISPATCHER));
  }

  /** Starts participating in the groups of this node's partitions. */
  public void started(Entities all, Groups groups) {
    entities.set(all);
    LsmStores stores = LsmStores.get(system);
    stores.addRoute(joined::routeOf);
    system.systemActorOf(
        // One partition with unreadable records must not stop the others.
        Behaviors.supervise(
                Memberships.create(
                    registry,
                    all,
                    groups,
                    new Partitions(registry.self(), all, joined, stores),
                    settings.leaseDuration()))
            .onFailure(SupervisorStrategy.resume()),
        "partitions",
        DispatcherSelector.fromConfig(DISPATCHER));
  }

  private Entities entities() {
    return Objects.requireNonNull(entities.get());
  }

  private Optional<PartitionRecord> record(PartitionId partition) {
    Optional<PartitionRecord> known = registry.view().partition(partition);
    if (known.isEmpty()) {
      entities().askForNewer();
    }
    return known;
  }

  private Behavior<VolumeCommand> metered(Behavior<VolumeCommand> volume) {
    return ClientActivity.of(system).map(a -> new MetadataMeter(a).around(volume)).orElse(volume);
  }

  private Behavior<VolumeCommand> behaviorOf(PartitionId partition) {
    Optional<PartitionRecord> record = record(partition);
    if (record.isEmpty()) {
      return Unknown.volume(partition);
    }
    return seats.seat(
        partition,
        record.get().isReplicated() || joined.hasLog(partition)
            ? replicated(partition)
            : serving(partition, Optional.empty()));
  }

  private Behavior<VolumeCommand> serving(PartitionId partition, Optional<GroupTenure> group) {
    return VolumeEntity.create(
        partition,
        settings,
        entities(),
        store,
        new ByFreeSpace(),
        directories(partition),
        group,
        () -> !joined.hasLog(partition),
        clock);
  }

  private DirectoryPlacement directories(PartitionId partition) {
    int partitions =
        registry.view().volume(partition.volume()).map(v -> v.partitions().size()).orElse(1);
    return partitions == 1
        ? DirectoryPlacement.WITH_PARENT
        : new ByLevels(partitions, spreadLevels);
  }

  private Behavior<VolumeCommand> replicated(PartitionId partition) {
    GroupTenure tenure =
        new GroupTenure(
            () -> joined.mastership(partition),
            () -> joined.hasRoom(partition),
            () -> joined.getsRoom(partition),
            () -> joined.stepDown(partition),
            () -> joined.handsOver(partition),
            clock);
    return MemberReads.before(
        serving(partition, Optional.of(tenure)),
        partition,
        store,
        new GroupView(store, GroupIds.of(partition))::position,
        tenure::mayRead,
        () -> entities().ask(partition, VolumeCommand.GetPosition::new, settings.requestTimeout()),
        maxAge -> new Copies(entities(), registry, maxAge, settings.requestTimeout()),
        System::nanoTime);
  }

  private Behavior<FileCommand> file(FileId file) {
    Optional<PartitionRecord> record = record(file.partition());
    if (record.isEmpty()) {
      return Unknown.file(file);
    }
    boolean replicated = record.get().isReplicated();
    Supplier<Epoch> tenure =
        () ->
            replicated || joined.hasLog(file.partition())
                ? joined.mastership(file.partition()).epoch()
                : VolumeEntity.WITHOUT_LOG;
    return FileEntity.create(file, entities(), settings.requestTimeout(), tenure);
  }
}
