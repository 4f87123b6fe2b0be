package io.troupe.sharding;

import com.typesafe.config.Config;
import io.troupe.actors.ask.InlineAskPattern;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.time.Backoff;
import io.troupe.actors.time.Deadline;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lease.LeaseEntity;
import io.troupe.lease.LeaseNodeActor;
import io.troupe.lease.LeaseSettings;
import io.troupe.sharding.link.CrashNotice;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.typed.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.typed.ClusterShardingSettings.PassivationStrategySettings;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.cluster.sharding.typed.ShardingMessageExtractor;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;

/**
 * Routes messages to all entities of the cluster. If an entity's node is unreachable, a tell is
 * dropped and an ask fails immediately with {@link FsException} EIO, so that nothing is delivered
 * after the sender gave up. A node may also fail while a message is in flight, so asks need a
 * timeout. A message for a group with an unknown master waits briefly for a look-up.
 */
public final class Entities {
  /** The minimum interval between view refreshes caused by unknown volumes. */
  private static final Duration VIEW_REFRESH_INTERVAL = Duration.ofMillis(100);

  /** How long a request waits for the master of a group to be found. */
  private static final Duration MASTER_WAIT = Duration.ofMillis(500);

  /** How often a pending request to a File or Replica checks for a new master. */
  private static final Duration FAILOVER_POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * {@link MasterLocationCache} repeats a look-up no more often than the longest of these delays.
   */
  private static final Backoff LOOKUP_BACKOFF = Backoff.ofMillis(2, 20);

  private final Map<EntityTypeKey<?>, ActorRef<?>> regions = new ConcurrentHashMap<>();

  private final ActorSystem<?> system;
  private final ClusterViewCache dirViewCache;

  /** Empty if all nodes count as reachable. */
  private final Optional<ReachabilityTracker> presence;

  private final AtomicLong lastViewRefresh =
      new AtomicLong(System.nanoTime() - VIEW_REFRESH_INTERVAL.toNanos());
  private final MasterLocationCache masters = new MasterLocationCache(System::nanoTime);
  private volatile Optional<ActorRef<DirRequestRelay.Request>> dirRelay = Optional.empty();
  private volatile Optional<ActorRef<LeaseNodeCommand>> leaseNode = Optional.empty();
  private final Optional<RemoteSystemActorRouter<ShardingEnvelope<VolumeCommand>>> volumes;
  private final Optional<RemoteSystemActorRouter<ShardingEnvelope<FileCommand>>> files;
  private final Optional<RemoteSystemActorRouter<ShardingEnvelope<ReplicaCommand>>> replicas;
  private final Optional<RemoteSystemActorRouter<ShardingEnvelope<DirServiceCommand>>> dirRoutes;
  private final Optional<RemoteSystemActorRouter<ShardingEnvelope<LeaseCommand>>> leaseRoutes;

  private Entities(ActorSystem<?> system, Optional<ReachabilityTracker> presence) {
    this.system = system;
    this.dirViewCache = ClusterViewCache.get(system);
    this.presence = presence;
    this.volumes = presence.map(p -> routes(ShardedEntityTypes.VOLUME));
    this.files = presence.map(p -> routes(ShardedEntityTypes.FILE));
    this.replicas = presence.map(p -> routes(ShardedEntityTypes.REPLICA));
    this.leaseRoutes = presence.map(p -> routes(ShardedEntityTypes.LEASE));
    this.dirRoutes = presence.map(p -> routes(ShardedEntityTypes.DIRECTORY));
  }

  private <M> RemoteSystemActorRouter<ShardingEnvelope<M>> routes(EntityTypeKey<M> type) {
    return new RemoteSystemActorRouter<>(system, "sharding/" + type.name());
  }

  /**
   * Starts the hosted entity types, proxies for the others, and the heartbeat to the DIR. Lease
   * entities run on every node and are added automatically.
   *
   * @param service supplies this node's record for each heartbeat
   */
  public static Entities start(
      ActorSystem<?> system,
      NodeId self,
      Supplier<NodeRegistration> service,
      List<HostedEntitySpec<?>> hostings) {
    ClusterViewCache dirViewCache = ClusterViewCache.get(system);
    dirViewCache.setSelf(self);
    Entities entities = new Entities(system, Optional.of(ReachabilityTracker.start(system)));
    List<HostedEntitySpec<?>> all = new ArrayList<>(hostings);
    all.add(leases(system, self, entities));
    for (EntityTypeKey<?> type : ShardedEntityTypes.ALL) {
      Optional<HostedEntitySpec<?>> hosted =
          all.stream().filter(h -> h.type().equals(type)).findFirst();
      if (hosted.isPresent()) {
        entities.host(system, hosted.get());
      } else {
        entities.proxy(system, type);
      }
    }
    entities.dirRelay = Optional.of(DirRequestRelay.start(system, entities));
    ActorRef<NodeHeartbeatActor.Command> heartbeat =
        system.systemActorOf(
            Behaviors.supervise(
                    NodeHeartbeatActor.create(
                        entities,
                        dirViewCache,
                        service,
                        system
                            .settings()
                            .config()
                            .getDuration("troupe.directory.heartbeat-interval")))
                .onFailure(
                    SupervisorStrategy.restartWithBackoff(
                        Duration.ofMillis(200), Duration.ofSeconds(5), 0.1)),
            "heartbeat",
            DispatcherSelector.blocking());
    Duration limit = system.settings().config().getDuration("troupe.directory.request-timeout");
    dirViewCache.setRefresher(() -> NodeHeartbeatActor.ask(system, heartbeat, limit));
    return entities;
  }

  /**
   * Creates a router for tests against stub entities. It hosts nothing and joins no cluster.
   *
   * @param regions the receiver of {@link ShardingEnvelope} messages for each type; missing types
   *     are unreachable
   */
  public static Entities over(
      ActorSystem<?> system, NodeId self, Map<EntityTypeKey<?>, ActorRef<?>> regions) {
    ClusterViewCache dirViewCache = ClusterViewCache.get(system);
    dirViewCache.setSelf(self);
    dirViewCache.setRefresher(
        () ->
            CompletableFuture.completedFuture(
                new ClusterUpdate(
                    ClusterViewDelta.none(dirViewCache.view().version()),
                    Optional.empty(),
                    Optional.empty(),
                    false)));
    Entities entities = new Entities(system, Optional.empty());
    entities.regions.putAll(regions);
    return entities;
  }

  private static HostedEntitySpec<LeaseCommand> leases(
      ActorSystem<?> system, NodeId self, Entities entities) {
    Config config = system.settings().config().getConfig("troupe.lease");
    LeaseSettings settings = LeaseSettings.of(config);
    Clock clock = Clock.systemUTC();
    // The previous process had exited when the system started, since a data directory has one owner
    // at a time. A restarted actor, however, may have voted a moment ago.
    AtomicBoolean first = new AtomicBoolean(true);
    Supplier<Instant> began =
        () -> first.getAndSet(false) ? Instant.ofEpochMilli(system.startTime()) : clock.instant();
    // A restarted actor needs a new incarnation, for which there is no notice.
    CrashNotice notice = CrashNotice.random();
    AtomicLong incarnation = new AtomicLong(notice.incarnation());
    ActorRef<LeaseNodeCommand> node =
        system.systemActorOf(
            Behaviors.supervise(
                    LeaseNodeActor.create(
                        self,
                        settings,
                        new LeaseMessageRouter(system, self, entities),
                        clock,
                        began,
                        () -> incarnation.getAndSet(ThreadLocalRandom.current().nextLong())))
                .onFailure(SupervisorStrategy.restart()),
            LeaseNodeActor.NAME,
            Props.empty());
    entities.leaseNode = Optional.of(node);
    CrashNotifierActor.start(system, notice, node);
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseBeforeServiceUnbind(),
            "hand leases over",
            () ->
                AskPattern.ask(
                    node,
                    LeaseNodeActor.HandOverAll::new,
                    settings.handOverLimit().multipliedBy(2),
                    system.scheduler()));
    return new HostedEntitySpec<>(
        ShardedEntityTypes.LEASE,
        context -> {
          String id = context.getEntityId();
          return LeaseEntity.create(id, ShardedEntityIds.lease(id).cell(), node);
        },
        new LeaseEntity.Stop(),
        config.getInt("max-active"),
        "");
  }

  private <M> void host(ActorSystem<?> system, HostedEntitySpec<M> hosting) {
    PassivationStrategySettings bounded =
        ClusterShardingSettings.PassivationStrategySettings$.MODULE$
            .defaults()
            .withLeastRecentlyUsedReplacement()
            .withActiveEntityLimit(hosting.maxActive())
            .withIdleEntityPassivation(
                system.settings().config().getDuration("troupe.node.passivate-after"));
    AtomicBoolean isPlaced = new AtomicBoolean();
    String placeholder = ShardedEntityIds.placeholder(dirViewCache.self());
    Entity<M, ShardingEnvelope<M>> entity =
        entity(
                system,
                hosting.type(),
                context ->
                    context.getEntityId().equals(placeholder)
                        ? Behaviors.<M>receiveMessage(
                            any -> {
                              isPlaced.set(true);
                              return Behaviors.stopped();
                            })
                        : hosting.factory().apply(context))
            .withStopMessage(hosting.stopMessage())
            .withSettings(ClusterShardingSettings.create(system).withPassivationStrategy(bounded));
    if (!hosting.dispatcher().isEmpty()) {
      entity = entity.withEntityProps(DispatcherSelector.fromConfig(hosting.dispatcher()));
    }
    regions.put(hosting.type(), ClusterSharding.get(system).init(entity));
    // Pekko places a shard at its first message. That message may otherwise come during a failover,
    // and wait until the failed node is evicted and the shard coordinator has moved.
    send(hosting.type(), placeholder, hosting.stopMessage());
    LocalShardStarter.startUnlessPlaced(
        system,
        region(hosting.type()).unsafeUpcast(),
        ShardedEntityIds.shard(placeholder),
        isPlaced::get);
  }

  private <M> void proxy(ActorSystem<?> system, EntityTypeKey<M> type) {
    Behavior<M> never = Behaviors.empty();
    regions.put(type, ClusterSharding.get(system).init(entity(system, type, context -> never)));
  }

  private static <M> Entity<M, ShardingEnvelope<M>> entity(
      ActorSystem<?> system,
      EntityTypeKey<M> type,
      org.apache.pekko.japi.function.Function<
              org.apache.pekko.cluster.sharding.typed.javadsl.EntityContext<M>, Behavior<M>>
          factory) {
    Entity<M, ShardingEnvelope<M>> entity =
        Entity.of(type, factory)
            .withMessageExtractor(new PrefixShardExtractor<M>())
            .withAllocationStrategy(new PinnedShardAllocation(Cluster.get(system.classicSystem())));
    Optional<Role> role = ShardedEntityTypes.roleOf(type);
    return role.isPresent() ? entity.withRole(role.get().label()) : entity;
  }

  /** Sends to the Volume that serves the partition; dropped if no master is known. */
  public void tell(PartitionId partition, VolumeCommand command) {
    whenKnown(
        () -> masterOf(partition),
        master -> master.ifPresent(node -> tell(node, partition, command)));
  }

  /** Sends to a node's Volume entity, which refuses unless that node serves the partition. */
  public void tell(NodeId node, PartitionId partition, VolumeCommand command) {
    volumeAt(node)
        .ifPresent(
            v -> v.tell(new ShardingEnvelope<>(ShardedEntityIds.volume(partition, node), command)));
  }

  /** Sends to the File entity on the master of the file's partition. */
  public void tell(FileId file, FileCommand command) {
    whenKnown(
        () -> masterOf(file.partition()),
        master -> master.ifPresent(node -> tell(node, file, command)));
  }

  /** Sends to a node's File entity, which refuses unless that node serves the partition. */
  public void tell(NodeId node, FileId file, FileCommand command) {
    fileAt(node)
        .ifPresent(f -> f.tell(new ShardingEnvelope<>(ShardedEntityIds.file(file, node), command)));
  }

  /** Sends to a Replica; dropped if no node is known to have it. */
  public void tell(OsdId osd, FileId file, ReplicaCommand command) {
    whenKnown(
        () -> nodeOf(osd),
        master ->
            master.or(() -> anyMember(osd)).ifPresent(node -> tell(node, osd, file, command)));
  }

  private void tell(NodeId node, OsdId osd, FileId file, ReplicaCommand command) {
    String id = ShardedEntityIds.replica(osd, node, file);
    sendTo(node, ShardedEntityTypes.REPLICA, replicas, id, command);
  }

  /** Sends to the local Replica, which refuses unless this node has the data. */
  public void tellHere(OsdId osd, FileId file, ReplicaCommand command) {
    send(
        ShardedEntityTypes.REPLICA,
        ShardedEntityIds.replica(osd, dirViewCache.self(), file),
        command);
  }

  /** Sends to the local Lease entity of a cell. */
  public void tellHere(LeasedResourceId cell, LeaseCommand command) {
    tell(dirViewCache.self(), cell, command);
  }

  public void tell(NodeId node, LeasedResourceId cell, LeaseCommand command) {
    sendTo(
        node, ShardedEntityTypes.LEASE, leaseRoutes, ShardedEntityIds.lease(node, cell), command);
  }

  /** Sends directly to this node's lease actor, bypassing sharding and persistence. */
  public void tellLeases(LeaseNodeCommand command) {
    leaseNode.ifPresent(node -> node.tell(command));
  }

  /**
   * Sends to the DIR's master. If none is known, {@link DirRequestRelay} relays or drops the
   * command.
   */
  public void tell(DirServiceCommand command) {
    Optional<NodeId> master = dirMaster();
    if (master.isPresent()) {
      tell(master.get(), command);
    } else if (isDirReplicated()) {
      dirRelay.ifPresent(relay -> relay.tell(new DirRequestRelay.Request(command, false)));
    }
  }

  /** Sends to a node's DIR entity, which refuses unless it is serving. */
  public void tell(NodeId node, DirServiceCommand command) {
    regionAt(node, ShardedEntityTypes.DIRECTORY, dirRoutes)
        .ifPresent(d -> d.tell(new ShardingEnvelope<>(ShardedEntityIds.dir(node), command)));
  }

  /**
   * Asks the Volume that serves the partition, waiting for the master to be known if necessary.
   * Fails with a {@link java.util.concurrent.TimeoutException}, or an {@link FsException} if no
   * master is found.
   */
  public <R> CompletionStage<R> ask(
      PartitionId partition, Function<ActorRef<R>, VolumeCommand> command, Duration limit) {
    return askMaster(partition, limit, (node, left) -> ask(node, partition, command, left));
  }

  /** Waits for the master of a replicated partition, for as long as the limit allows. */
  private <R> CompletionStage<R> askMaster(
      PartitionId partition,
      Duration limit,
      BiFunction<NodeId, Duration, CompletionStage<R>> send) {
    Optional<NodeId> known = masterOf(partition);
    if (known.isPresent()) {
      return send.apply(known.get(), limit);
    }
    boolean mayBeFound =
        dirViewCache.view().partition(partition).filter(PartitionRecord::isReplicated).isPresent();
    return askWhenKnown(
        () -> masterOf(partition),
        mayBeFound ? limit.toNanos() - LOOKUP_BACKOFF.max().toNanos() : 0,
        limit,
        (master, left) ->
            master.isPresent()
                ? send.apply(master.get(), left)
                : unavailable("a master of partition " + partition));
  }

  /** Asks that node's Volume of the partition. */
  public <R> CompletionStage<R> ask(
      NodeId node,
      PartitionId partition,
      Function<ActorRef<R>, VolumeCommand> command,
      Duration limit) {
    return volumeAt(node)
        .<CompletionStage<R>>map(
            v -> request(v, ShardedEntityIds.volume(partition, node), command, limit))
        .orElseGet(() -> unavailable("MRC " + node));
  }

  /** Asks this node's own Volume of the partition. */
  public <R> CompletionStage<R> askHere(
      PartitionId partition, Function<ActorRef<R>, VolumeCommand> command, Duration limit) {
    return ask(dirViewCache.self(), partition, command, limit);
  }

  /** Asks the File entity on the master of the file's partition, once that is known. */
  public <R> CompletionStage<R> ask(
      FileId file, Function<ActorRef<R>, FileCommand> command, Duration limit) {
    return askMaster(
        file.partition(),
        limit,
        (master, left) ->
            fileAt(master)
                .<CompletionStage<R>>map(
                    f ->
                        untilFailover(
                            request(f, ShardedEntityIds.file(file, master), command, left),
                            master,
                            () -> masterOf(file.partition())))
                .orElseGet(() -> unavailable("the MRC of file " + file)));
  }

  /** Asks a Replica. */
  public <R> CompletionStage<R> ask(
      OsdId osd, FileId file, Function<ActorRef<R>, ReplicaCommand> command, Duration limit) {
    if (osd.part() != 0) {
      return ask(osd.store(), file.inPart(osd.part()), command, limit);
    }
    return askWhenKnown(
        () -> nodeOf(osd),
        Math.min(masterWait().toNanos(), limit.toNanos() / 2),
        limit,
        (master, left) ->
            master
                .or(() -> anyMember(osd))
                .<CompletionStage<R>>flatMap(
                    node ->
                        replicaAt(node)
                            .map(
                                r ->
                                    request(
                                        r,
                                        ShardedEntityIds.replica(osd, node, file),
                                        command,
                                        left))
                            .map(
                                reply ->
                                    osd.isSet()
                                        ? untilFailover(reply, node, () -> nodeOf(osd))
                                        : reply))
                .orElseGet(() -> unavailable("OSD " + osd)));
  }

  /** Sends the request with the result of {@link #whenKnown} and the remaining time. */
  private <R> CompletionStage<R> askWhenKnown(
      Supplier<Optional<NodeId>> lookUp,
      long waitNanos,
      Duration limit,
      BiFunction<Optional<NodeId>, Duration, CompletionStage<R>> send) {
    Optional<NodeId> known = lookUp.get();
    if (known.isPresent() || waitNanos <= 0) {
      return send.apply(known, limit);
    }
    CompletableFuture<Optional<NodeId>> found = new CompletableFuture<>();
    Deadline deadline = Deadline.after(Duration.ofNanos(waitNanos));
    whenKnown(lookUp, found::complete, deadline, LOOKUP_BACKOFF);
    return found.thenCompose(
        master -> send.apply(master, limit.minusNanos(waitNanos - deadline.remainingNanos())));
  }

  /**
   * Passes a group's master on: at once if it is known, else after a short wait for it. The master
   * of an idle group is forgotten within seconds, and only a look-up finds it again. Without the
   * wait, a caller that asks once, or retries rarely, would never reach it.
   */
  private void whenKnown(Supplier<Optional<NodeId>> lookUp, Consumer<Optional<NodeId>> then) {
    whenKnown(lookUp, then, Deadline.after(masterWait()), LOOKUP_BACKOFF);
  }

  private void whenKnown(
      Supplier<Optional<NodeId>> lookUp,
      Consumer<Optional<NodeId>> then,
      Deadline deadline,
      Backoff backoff) {
    Optional<NodeId> master = lookUp.get();
    if (master.isPresent() || deadline.hasExpired()) {
      then.accept(master);
    } else { // not by the scheduler, whose tick is far longer than a look-up
      long pause = Math.min(backoff.delay().toNanos(), deadline.remainingNanos());
      CompletableFuture.delayedExecutor(pause, TimeUnit.NANOSECONDS, system.executionContext())
          .execute(() -> whenKnown(lookUp, then, deadline, backoff.next()));
    }
  }

  private Duration masterWait() {
    return dirViewCache.longestDistance().extend(MASTER_WAIT, 1);
  }

  /** A member that does not serve its set refuses at once, which is better than a timeout. */
  private Optional<NodeId> anyMember(OsdId set) {
    return dirViewCache.view().set(set.set()).stream()
        .flatMap(s -> s.keepers().members().stream())
        .filter(this::isReachable)
        .findFirst();
  }

  /** The node of an OSD, or the master of a replica set if it is known. */
  public Optional<NodeId> nodeOf(OsdId osd) {
    if (!osd.isSet()) {
      return Optional.of(osd.node());
    }
    PartitionId log = ReplicaSet.log(osd.set());
    Optional<PartitionRecord> group = dirViewCache.view().partition(log);
    if (group.isEmpty()) {
      askForNewer();
    }
    return group.flatMap(k -> masters.of(ReplicationGroupIdFactory.of(log), k.keepers()));
  }

  /** Asks the DIR, waiting for a new master during a failover. */
  public <R> CompletionStage<R> ask(
      Function<ActorRef<R>, DirServiceCommand> command, Duration limit) {
    return askWhenKnown(
        this::dirMaster,
        isDirReplicated() ? limit.toNanos() - VIEW_REFRESH_INTERVAL.toNanos() : 0,
        limit,
        (node, left) ->
            node.flatMap(n -> regionAt(n, ShardedEntityTypes.DIRECTORY, dirRoutes))
                .<CompletionStage<R>>map(
                    d -> request(d, ShardedEntityIds.dir(node.orElseThrow()), command, left))
                .orElseGet(() -> unavailable("the node with role dir")));
  }

  private static <R> CompletionStage<R> unavailable(String who) {
    return CompletableFuture.failedFuture(
        new FsException(Errno.EIO, who + " is currently unavailable"));
  }

  /**
   * Whether a node is reachable. The local node always is, since its components need each other
   * even while it leaves.
   */
  private boolean isReachable(NodeId node) {
    return presence.isEmpty()
        || presence.get().isReachable(node)
        || node.equals(dirViewCache.self());
  }

  /** The master of a partition; empty if currently unknown. */
  public Optional<NodeId> masterOf(PartitionId partition) {
    Optional<RegisteredVolume> volume = dirViewCache.view().volume(partition.volume());
    if (presence.isEmpty() && volume.isEmpty()) {
      return Optional.of(dirViewCache.self());
    }
    if (volume.isEmpty()) {
      // The volume was deleted, or is so new that only the DIR knows it.
      askForNewer();
      return Optional.empty();
    }
    return volume
        .get()
        .partition(partition.number())
        .flatMap(
            p ->
                p.isReplicated()
                    ? masters.of(ReplicationGroupIdFactory.of(partition), p.keepers())
                    : Optional.of(p.members().getFirst()));
  }

  /** Requests a newer view from the DIR. Asynchronous and rate-limited. */
  public void askForNewer() {
    long now = System.nanoTime();
    long last = lastViewRefresh.get();
    if (now - last >= VIEW_REFRESH_INTERVAL.toNanos() && lastViewRefresh.compareAndSet(last, now)) {
      var unused = dirViewCache.refresh();
    }
  }

  /** This node's cache of group masters. */
  public MasterLocationCache masters() {
    return masters;
  }

  private Optional<ActorRef<ShardingEnvelope<VolumeCommand>>> volumeAt(NodeId node) {
    return regionAt(node, ShardedEntityTypes.VOLUME, volumes);
  }

  private Optional<ActorRef<ShardingEnvelope<FileCommand>>> fileAt(NodeId node) {
    return regionAt(node, ShardedEntityTypes.FILE, files);
  }

  private Optional<ActorRef<ShardingEnvelope<ReplicaCommand>>> replicaAt(NodeId node) {
    return regionAt(node, ShardedEntityTypes.REPLICA, replicas);
  }

  /**
   * Addresses a node's shard region directly, since the shard coordinator may have failed with
   * another node.
   */
  private <M> Optional<ActorRef<ShardingEnvelope<M>>> regionAt(
      NodeId node,
      EntityTypeKey<M> type,
      Optional<RemoteSystemActorRouter<ShardingEnvelope<M>>> routes) {
    if (routes.isEmpty() || node.equals(dirViewCache.self())) {
      return Optional.of(region(type));
    }
    return isReachable(node) ? routes.get().to(node) : Optional.empty();
  }

  /** The node that serves the DIR; empty if currently unknown. */
  Optional<NodeId> dirMaster() {
    if (presence.isEmpty()) {
      return Optional.of(dirViewCache.self());
    }
    ReachabilityTracker.DirNodes present = presence.get().dirNodes();
    return present.replicated()
        ? masters.of(ReplicationGroupIdFactory.DIR, present.nodes())
        : present.nodes().stream().findFirst();
  }

  private boolean isDirReplicated() {
    return presence.isPresent() && presence.get().dirNodes().replicated();
  }

  /** False while the master of a replicated DIR is unknown. */
  boolean knowsDirMaster() {
    return !isDirReplicated() || dirMaster().isPresent();
  }

  private <R> CompletionStage<R> untilFailover(
      CompletableFuture<R> reply, NodeId recipient, Supplier<Optional<NodeId>> master) {
    if (!reply.isDone() && !recipient.equals(dirViewCache.self())) {
      // Unlike a JDK timer, the scheduler wakes no thread for a request that is answered promptly.
      FailoverAwareReply.watch(
          reply,
          recipient,
          master,
          poll ->
              system
                  .scheduler()
                  .scheduleAtFixedRate(
                      FAILOVER_POLL_INTERVAL,
                      FAILOVER_POLL_INTERVAL,
                      poll,
                      system.executionContext()));
    }
    return reply;
  }

  private <M, R> CompletableFuture<R> request(
      ActorRef<ShardingEnvelope<M>> region,
      String entityId,
      Function<ActorRef<R>, ? extends M> command,
      Duration limit) {
    return InlineAskPattern.ask(
        region,
        (ActorRef<R> replyTo) -> new ShardingEnvelope<M>(entityId, command.apply(replyTo)),
        limit,
        system);
  }

  /**
   * Sends straight to a node's region, so that the message never waits for the shard coordinator.
   */
  private <M> void sendTo(
      NodeId node,
      EntityTypeKey<M> type,
      Optional<RemoteSystemActorRouter<ShardingEnvelope<M>>> routes,
      String entityId,
      M message) {
    if (routes.isEmpty() || node.equals(dirViewCache.self())) {
      send(type, entityId, message);
    } else {
      regionAt(node, type, routes)
          .ifPresent(r -> r.tell(new ShardingEnvelope<>(entityId, message)));
    }
  }

  /** Drops messages that arrive before the region has started; their senders retry. */
  private <M> void send(EntityTypeKey<M> type, String entityId, M message) {
    if (regions.containsKey(type)) {
      region(type).tell(new ShardingEnvelope<>(entityId, message));
    }
  }

  @SuppressWarnings("unchecked") // init returned the region of that type
  private <M> ActorRef<ShardingEnvelope<M>> region(EntityTypeKey<M> type) {
    return (ActorRef<ShardingEnvelope<M>>) Objects.requireNonNull(regions.get(type));
  }

  /** Uses the part of the entity id before the first {@code |} as the shard id. */
  private static final class PrefixShardExtractor<M>
      extends ShardingMessageExtractor<ShardingEnvelope<M>, M> {
    @Override
    public String entityId(ShardingEnvelope<M> envelope) {
      return envelope.entityId();
    }

    @Override
    public String shardId(String entityId) {
      return ShardedEntityIds.shard(entityId);
    }

    @Override
    public M unwrapMessage(ShardingEnvelope<M> envelope) {
      return envelope.message();
    }
  }
}
