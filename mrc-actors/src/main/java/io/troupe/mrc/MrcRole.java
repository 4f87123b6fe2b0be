package io.troupe.mrc;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupRecordReader;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.file.FileEntity;
import io.troupe.mrc.file.FileStateMapping;
import io.troupe.mrc.file.UnfinishedFileWork;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.SnapshotRecords;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.HashedDirectoryPlacement;
import io.troupe.mrc.read.CrossPartitionStaleReader;
import io.troupe.mrc.read.LsmMetadataReader;
import io.troupe.mrc.read.StaleReadInterceptor;
import io.troupe.mrc.snapshot.SnapshotCoordinator;
import io.troupe.mrc.snapshot.StoredSnapshotReader;
import io.troupe.mrc.volume.MrcSettings;
import io.troupe.mrc.volume.SpaceShortage;
import io.troupe.mrc.volume.VolumeEntity;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.HostedEntitySpec;
import io.troupe.sharding.ReplicationGroupIdFactory;
import io.troupe.sharding.ShardedEntityIds;
import io.troupe.sharding.ShardedEntityTypes;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.GroupMembershipReconciler;
import io.troupe.sharding.group.ReplicationGroup;
import io.troupe.sharding.group.ReplicationGroupHost;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The MRC role: hosts the Volume and File entities and this node's members of replicated
 * partitions.
 */
public final class MrcRole {
  /** The entities have their own threads, because reads of the LSM tree may block on the disk. */
  private static final String DISPATCHER = "troupe.dispatchers.metadata";

  /**
   * Volumes are not passivated to admit others; {@link ActivePartitionLimit} limits their number
   * instead.
   */
  private static final int NO_PASSIVATION_LIMIT = Integer.MAX_VALUE;

  /** Far below the time after which an idle entity is passivated. */
  private static final Duration WAKE_INTERVAL = Duration.ofSeconds(5);

  /** Ten minutes, so that an idle volume with trash can still be passivated. */
  private static final int ROUNDS_PER_TRASH_WAKE = 120;

  private static final Logger LOG = LoggerFactory.getLogger(MrcRole.class);

  private final ActorSystem<?> system;
  private final MrcSettings settings;
  private final Store store;
  private final ClusterViewCache dirViewCache;
  private final int spreadLevels;
  private final Clock clock = Clock.systemUTC();
  private final AtomicReference<@Nullable Entities> entities = new AtomicReference<>();
  private final PartitionReplicationGroups joined = new PartitionReplicationGroups();
  private final ActivePartitionLimit partitionLimit;
  private final AtomicLong wakeRounds = new AtomicLong();

  /** Creates the role. Call {@link #started} once the entities are reachable. */
  public MrcRole(ActorSystem<?> system) {
    this.system = system;
    this.settings = MrcSettings.of(system.settings().config().getConfig("troupe"));
    this.partitionLimit = new ActivePartitionLimit(settings.maxActiveVolumes());
    this.spreadLevels = system.settings().config().getInt("troupe.mrc.spread-levels");
    this.store = LsmStores.get(system).store();
    this.dirViewCache = ClusterViewCache.get(system);
    FileStateMapping.install(system, this::entities, settings.requestTimeout());
    GroupMemberStorageLifecycle.names(ReplicationGroupBackingStore.of(store))
        .forEach(
            (group, name) -> {
              if (!group.equals(ReplicationGroupIdFactory.DIR)
                  && ReplicaSet.ofLog(PartitionId.of(name)) == 0) {
                joined.close(PartitionId.of(name));
              }
            });
  }

  /** Returns the entity types that this role hosts. */
  public List<HostedEntitySpec<?>> hostings() {
    return List.of(
        new HostedEntitySpec<>(
            ShardedEntityTypes.VOLUME,
            context -> metered(ShardedEntityIds.volume(context.getEntityId())),
            new VolumeEntity.Stop(),
            NO_PASSIVATION_LIMIT,
            DISPATCHER),
        new HostedEntitySpec<>(
            ShardedEntityTypes.FILE,
            context -> file(ShardedEntityIds.file(context.getEntityId())),
            new FileEntity.Stop(),
            settings.maxActiveFiles(),
            DISPATCHER));
  }

  /** Starts participating in the groups of this node's partitions. */
  public void started(Entities all, ReplicationGroupHost replicationGroupHost) {
    entities.set(all);
    LsmStores stores = LsmStores.get(system);
    stores.addRoute(joined::routeOf);
    system.systemActorOf(
        // One partition with unreadable records must not stop the others.
        Behaviors.supervise(
                GroupMembershipReconciler.create(
                    dirViewCache,
                    all,
                    replicationGroupHost,
                    new PartitionMembershipAdapter(dirViewCache.self(), all, joined, stores),
                    settings.leaseDuration()))
            .onFailure(SupervisorStrategy.resume()),
        "partitions",
        DispatcherSelector.fromConfig(DISPATCHER));
    system
        .scheduler()
        .scheduleWithFixedDelay(
            WAKE_INTERVAL,
            WAKE_INTERVAL,
            () -> {
              wakeSnapshotCoordinators();
              wakeFiles();
              wakeTrashPurgers();
            },
            system.dispatchers().lookup(DispatcherSelector.fromConfig(DISPATCHER)));
  }

  /** Keeps truncates and migrations going, also after a restart or a failover. */
  private void wakeFiles() {
    for (var volume : dirViewCache.view().volumes()) {
      for (PartitionId partition : volume.partitionIds()) {
        try {
          if (volume
              .partition(partition.number())
              .filter(p -> isMaster(partition, p))
              .isPresent()) {
            UnfinishedFileWork.resume(
                store,
                partition,
                (file, resume) -> entities().tell(dirViewCache.self(), file, resume));
          }
        } catch (StoreException e) {
          LOG.debug("partition={} event=file-records-unreadable", partition, e);
        }
      }
    }
  }

  /** Lets the trash expire, and yield to a full disk, in volumes that no client uses. */
  private void wakeTrashPurgers() {
    ClusterView view = dirViewCache.view();
    if (wakeRounds.incrementAndGet() % ROUNDS_PER_TRASH_WAKE != 0
        && SpaceShortage.of(view).isSatisfied()) {
      return;
    }
    for (RegisteredVolume volume : view.volumes()) {
      for (PartitionId partition : volume.partitionIds()) {
        try {
          if (isMaster(partition, volume.partitions().get(partition.number()))
              && new NamespaceReader(partition, new LsmMetadataReader(store, partition))
                      .trashUsage()
                      .inodes()
                  > 0) {
            entities().tell(dirViewCache.self(), partition, new VolumeEntity.Begin());
          }
        } catch (StoreException e) {
          LOG.debug("partition={} event=trash-unreadable", partition, e);
        }
      }
    }
  }

  private boolean isMaster(PartitionId partition, PartitionRecord record) {
    return record.keepers().contains(dirViewCache.self())
        && !joined
            .follow(partition, record.isReplicated())
            .get()
            .mastership()
            .epoch()
            .equals(MasterEpoch.NONE);
  }

  /** Keeps schedules and removals of snapshots going in volumes that no client uses. */
  private void wakeSnapshotCoordinators() {
    for (RegisteredVolume volume : dirViewCache.view().volumes()) {
      PartitionId first = new PartitionId(volume.id(), 0);
      try {
        if (volume.partition(0).filter(p -> p.keepers().contains(dirViewCache.self())).isPresent()
            && SnapshotCoordinator.hasBackgroundWork(
                new SnapshotRecords(first, new LsmMetadataReader(store, first)))) {
          entities().tell(dirViewCache.self(), first, new VolumeEntity.Begin());
        }
      } catch (StoreException e) {
        LOG.debug("partition={} event=snapshot-catalog-unreadable", first, e);
      }
    }
  }

  /**
   * Returns the snapshots of the volumes whose first partition a node stores, by volume name. It
   * reads the node's own replica, so idle volumes stay passivated.
   */
  public static Map<String, SnapshotList> storedSnapshots(
      ClusterViewCache dirViewCache, Store store) {
    Map<String, SnapshotList> byVolume = new HashMap<>();
    for (RegisteredVolume volume : dirViewCache.view().volumes()) {
      PartitionId first = new PartitionId(volume.id(), 0);
      try {
        if (volume.state() == VolumeRecord.State.ACTIVE
            && volume
                .partition(0)
                .filter(p -> p.keepers().contains(dirViewCache.self()))
                .isPresent()) {
          byVolume.put(
              volume.name(),
              StoredSnapshotReader.list(
                  new SnapshotRecords(first, new LsmMetadataReader(store, first))));
        }
      } catch (StoreException e) {
        LOG.debug("partition={} event=snapshot-catalog-unreadable", first, e);
      }
    }
    return byVolume;
  }

  private Entities entities() {
    return Objects.requireNonNull(entities.get());
  }

  /** Returns empty if the cached view does not list the partition yet. */
  private Optional<Supplier<ReplicationGroup>> groupOf(PartitionId partition) {
    Optional<PartitionRecord> known = dirViewCache.view().partition(partition);
    if (known.isEmpty()) {
      entities().askForNewer();
    }
    return known.map(record -> joined.follow(partition, record.isReplicated()));
  }

  private Behavior<VolumeCommand> metered(PartitionId partition) {
    return new MetadataOperationMeter(ClientOperationMetrics.of(system), partition.volume())
        .around(behaviorOf(partition));
  }

  private Behavior<VolumeCommand> behaviorOf(PartitionId partition) {
    Optional<Supplier<ReplicationGroup>> group = groupOf(partition);
    if (group.isEmpty()) {
      return UnknownVolumeRejectingBehaviors.volume(partition);
    }
    GroupLeadershipTerm leadership = new GroupLeadershipTerm(group.get(), clock);
    Behavior<VolumeCommand> volume =
        VolumeEntity.create(
            partition, settings, entities(), store, directories(partition), leadership, clock);
    return partitionLimit.admit(
        partition, leadership.isSole() ? volume : withFollowerReads(volume, partition, leadership));
  }

  private DirectoryPlacement directories(PartitionId partition) {
    int partitions =
        dirViewCache.view().volume(partition.volume()).map(v -> v.partitions().size()).orElse(1);
    return new HashedDirectoryPlacement(partitions, spreadLevels);
  }

  private Behavior<VolumeCommand> withFollowerReads(
      Behavior<VolumeCommand> volume, PartitionId partition, GroupLeadershipTerm leadership) {
    return StaleReadInterceptor.intercept(
        volume,
        partition,
        store,
        new ReplicationGroupRecordReader(store, ReplicationGroupIdFactory.of(partition))::position,
        leadership::holdsLease,
        () -> entities().ask(partition, VolumeCommand.GetPosition::new, settings.requestTimeout()),
        maxAge ->
            new CrossPartitionStaleReader(
                entities(), dirViewCache, maxAge, settings.requestTimeout()),
        System::nanoTime);
  }

  private Behavior<FileCommand> file(FileId file) {
    return groupOf(file.partition())
        .map(
            group ->
                FileEntity.create(
                    file,
                    entities(),
                    settings.requestTimeout(),
                    () -> group.get().mastership().epoch()))
        .orElseGet(() -> UnknownVolumeRejectingBehaviors.file(file));
  }
}
