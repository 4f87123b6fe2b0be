package io.troupe.osd;

import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.CacheRequestCodec;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.osd.access.CapabilityVerifier;
import io.troupe.osd.cache.CacheCounters;
import io.troupe.osd.cache.ObjectCacheActor;
import io.troupe.osd.migration.DrainedCacheMarker;
import io.troupe.osd.migration.OsdDrainer;
import io.troupe.osd.migration.OsdToMrcClient;
import io.troupe.osd.paths.DamagedFileReporter;
import io.troupe.osd.persistence.ObjectIndexPersistenceAdapter;
import io.troupe.osd.replica.MigrationClient;
import io.troupe.osd.replica.ObjectRequestWithPayload;
import io.troupe.osd.replica.ObjectStoreWithLeadership;
import io.troupe.osd.replica.OsdSettings;
import io.troupe.osd.replica.ReplicaEntity;
import io.troupe.osd.replica.ReplicaStateMapping;
import io.troupe.osd.replica.SmallIoBatchRequest;
import io.troupe.osd.replicaset.ReadLoadBalancer;
import io.troupe.osd.replicaset.RecoveryThrottle;
import io.troupe.osd.replicaset.ReplicaSetHost;
import io.troupe.osd.replicaset.VolumeReplicaSelector;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.osd.store.IndexedFiles;
import io.troupe.osd.store.ObjectStore;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.HostedEntitySpec;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.ShardedEntityIds;
import io.troupe.sharding.ShardedEntityTypes;
import io.troupe.sharding.group.GroupMembershipReconciler;
import io.troupe.sharding.group.ReplicationGroupHost;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamServer;
import io.troupe.transport.ObjectStreamSettings;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The OSD role of a node: the object store, its Replica entities, and the object stream server. */
public final class OsdRole implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OsdRole.class);
  private static final String DISPATCHER = "troupe.dispatchers.disk";

  /** Shorter than the timeout of the shutdown phase in application.conf. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(9);

  /** How often the entities of files with a pending purge or migration are woken. */
  private static final Duration WAKE_INTERVAL = Duration.ofSeconds(10);

  private static final long WAL_BYTES_PER_REQUEST = 4096;

  private final ActorSystem<?> system;
  private final Path objects;
  private final OsdId osd;
  private final OsdSettings settings;
  private final ObjectIndexPersistenceAdapter journal;
  private final ObjectStore store;
  private final Executor disk;
  private final BackgroundDataScrubber scrubber;
  private final MigrationClient migrationClient;
  private final DamagedFileReporter damaged = new DamagedFileReporter();
  private final ReadLoadBalancer readBalancer;
  private final ObjectStoreWithLeadership ownStore;
  private final LongAdder clientRequests = new LongAdder();
  private final ClientIoMeter meter;
  private final AtomicBoolean closed = new AtomicBoolean();
  private @Nullable ObjectStreamServer server;
  private volatile @Nullable ReplicaSetHost sets;
  private final CacheCounters cacheCounters = new CacheCounters();
  private volatile Optional<ObjectCacheActor> cache = Optional.empty();
  private volatile Optional<ObjectStreamClient> cacheStreams = Optional.empty();

  /** Whether this OSD was draining at the previous check. */
  private volatile boolean wasDraining;

  private final DrainedCacheMarker drainedCache;
  private volatile Optional<OsdBalancing> balancing = Optional.empty();
  private volatile @Nullable OsdDrainer osdDrainer;
  private volatile Optional<BiConsumer<FileId, ReplicaCommand.CopyRange>> copier = Optional.empty();

  private OsdRole(
      ActorSystem<?> system,
      Path objects,
      OsdId osd,
      OsdSettings settings,
      ObjectIndexPersistenceAdapter journal,
      ObjectStore store,
      Executor disk,
      DrainedCacheMarker drainedCache) {
    this.system = system;
    this.drainedCache = drainedCache;
    this.meter = new ClientIoMeter(ClientOperationMetrics.of(system));
    this.objects = objects;
    this.osd = osd;
    this.settings = settings;
    this.journal = journal;
    this.store = store;
    this.ownStore = ObjectStoreWithLeadership.sole(store, settings);
    this.disk = disk;
    this.scrubber =
        new BackgroundDataScrubber(settings.scrubInterval(), Clock.systemUTC(), damaged::onDamaged);
    this.migrationClient = new MigrationClient(settings.healBytesPerSecond());
    this.readBalancer = new ReadLoadBalancer(settings.sharesReads());
    scrubber.add(store);
  }

  /**
   * Opens the object store in the given directory; its index is in the node's LSM store. The store
   * closes with the ActorSystem: after the entities, which still sync, and before the LSM store.
   */
  public static OsdRole open(ActorSystem<?> system, Path objects, OsdId osd) throws IOException {
    OsdSettings settings = OsdSettings.of(system.settings().config().getConfig("troupe.osd"));
    DrainedCacheMarker drainedCache =
        new DrainedCacheMarker(
            objects, NodeLabels.isCacheOnly(NodeLabels.of(system.settings().config())));
    ObjectIndexPersistenceAdapter journal = new ObjectIndexPersistenceAdapter(system);
    ObjectStore store =
        ObjectStore.open(
            objects,
            LsmStores.get(system).store(),
            journal.local(),
            osd,
            new ObjectStore.Sizes(
                settings.segmentBytes(), settings.reserveBytes(), settings.blockMapCacheBytes()));
    Executor disk = system.dispatchers().lookup(DispatcherSelector.fromConfig(DISPATCHER));
    OsdRole role = new OsdRole(system, objects, osd, settings, journal, store, disk, drainedCache);
    LsmStores.get(system)
        .mapStates(ReplicaStateMapping.ENTITY_TYPE, new ReplicaStateMapping(role::servedStore));
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseBeforeActorSystemTerminate(),
            "close-object-store",
            () ->
                CompletableFuture.supplyAsync(
                    () -> {
                      role.close();
                      return Done.getInstance();
                    },
                    closing -> Thread.ofPlatform().name("osd-close").start(closing)));
    return role;
  }

  private Optional<ObjectStore> servedStore(OsdId id) {
    return id.isSet()
        ? Optional.ofNullable(sets)
            .flatMap(all -> all.servedStore(id.set()))
            .map(ObjectStoreWithLeadership::files)
        : Optional.of(store).filter(_ -> id.equals(osd));
  }

  public HostedEntitySpec<ReplicaCommand> hosting() {
    return new HostedEntitySpec<>(
        ShardedEntityTypes.REPLICA,
        context -> {
          ShardedEntityIds.ReplicaId id = ShardedEntityIds.replica(context.getEntityId());
          Behavior<ReplicaCommand> entity =
              Behaviors.intercept(
                  () -> new CopyRangeInterceptor(id.file()),
                  replica(
                      id, self -> context.getShard().tell(new ClusterSharding.Passivate<>(self))));
          return meter.around(id.file(), entity);
        },
        new ReplicaEntity.Stop(),
        settings.maxActive(),
        DISPATCHER);
  }

  /** Sets the handler of server-side copy requests. The handler must not block. */
  public void setCopyRangeHandler(BiConsumer<FileId, ReplicaCommand.CopyRange> client) {
    copier = Optional.of(client);
  }

  /**
   * Diverts server-side copies from the entity to an internal client, which then writes to the
   * entity.
   */
  private final class CopyRangeInterceptor
      extends BehaviorInterceptor<ReplicaCommand, ReplicaCommand> {
    private final FileId file;

    CopyRangeInterceptor(FileId file) {
      super(ReplicaCommand.class);
      this.file = file;
    }

    @Override
    public Behavior<ReplicaCommand> aroundReceive(
        TypedActorContext<ReplicaCommand> context,
        ReplicaCommand command,
        ReceiveTarget<ReplicaCommand> entity) {
      if (command instanceof ReplicaCommand.CopyRange c && copier.isPresent()) {
        copier.get().accept(file, c);
        return Behaviors.same();
      }
      return entity.apply(context, command);
    }
  }

  private Behavior<ReplicaCommand> replica(
      ShardedEntityIds.ReplicaId id, Consumer<ActorRef<ReplicaCommand>> end) {
    if (id.file().equals(ReplicaCommand.ListVolumes.FILE)) {
      return StoredVolumesEntity.create(() -> servedStore(id.osd()), disk);
    }
    ReplicaSetHost all = sets;
    boolean isSegment = ReplicaSetHost.isSegment(id.file());
    if (!isSegment && !id.osd().isSet()) {
      return file(ownStore, id, end);
    }
    if (all == null) {
      return ReplicaEntity.refusing(Errno.EREMCHG, "the OSD is still starting; try again", end);
    }
    if (isSegment) {
      return id.osd().isSet() ? all.coding(id.osd().set()) : all.segment(id.file(), disk);
    }
    int set = id.osd().set();
    return all.servedStore(set)
        .map(served -> file(served, id, end))
        .orElseGet(
            () ->
                ReplicaEntity.refusing(
                    Errno.EREMCHG, "this OSD is not the active master of replica set " + set, end));
  }

  private Behavior<ReplicaCommand> file(
      ObjectStoreWithLeadership served,
      ShardedEntityIds.ReplicaId id,
      Consumer<ActorRef<ReplicaCommand>> end) {
    ReplicaEntity.MigrationContext migration =
        new ReplicaEntity.MigrationContext(
            id.osd(), id.file(), migrationClient, served.servedSince());
    return ReplicaEntity.create(served, id.file(), disk, end, Optional.of(migration));
  }

  /** Starts this node's participation in its replica sets. */
  public void started(
      Entities entities, ReplicationGroupHost replicationGroupHost, ObjectStreamSettings streams) {
    ClusterViewCache dirViewCache = ClusterViewCache.get(system);
    store.indexSegmentsWhen(() -> ClusterFeature.SEGMENT_INDEX.isEnabled(dirViewCache.view()));
    store.stageSyncsWhen(() -> ClusterFeature.BATCHES.isEnabled(dirViewCache.view()));
    store.extendVersionsWhen(
        () -> ClusterFeature.CODES_AND_POLICIES.isEnabled(dirViewCache.view()));
    ObjectStreamClient client = ObjectStreamClient.startWithInProcessLinks(streams);
    migrationClient.connect(entities, dirViewCache, client);
    OsdToMrcClient mrcs = new OsdToMrcClient(entities, dirViewCache, osd);
    OsdDrainer drainer = new OsdDrainer(mrcs, IndexedFiles.in(store));
    if (drainedCache.isSet()) {
      drainer.markDone();
    }
    osdDrainer = drainer;
    damaged.connect(mrcs);
    boolean balances =
        !system.settings().config().getDuration("troupe.directory.balance-interval").isZero();
    ReplicaSetHost all =
        new ReplicaSetHost(
            objects.resolve("sets"),
            LsmStores.get(system).store(),
            journal,
            dirViewCache,
            entities,
            client,
            settings,
            system.dispatchers().lookup(DispatcherSelector.blocking()),
            scrubber,
            readBalancer,
            VolumeReplicaSelector.of(system),
            PlacementEvaluator.get(system),
            healingPace(),
            balances);
    if (!store.hasIndexLoss() && LsmStores.get(system).store().losses("").isEmpty()) {
      all.deleteOrphanedReplicas();
    }
    sets = all;
    balancing =
        Optional.of(
            new OsdBalancing(
                mrcs,
                PlacementEvaluator.get(system),
                client,
                store,
                all,
                clientRequests::sum,
                balances));
    balancing.get().start();
    migrationClient.slowDown(balancing.get()::yields, settings.healSharePercent());
    startCache(entities, streams);
    new RemovedVolumeSweeper(system, entities, this::servedStore).start(disk);
    system.systemActorOf(
        // One set with unreadable records must not stop the others.
        Behaviors.supervise(
                GroupMembershipReconciler.create(
                    dirViewCache, entities, replicationGroupHost, all, settings.leaseDuration()))
            .onFailure(SupervisorStrategy.resume()),
        "osd-sets",
        DispatcherSelector.fromConfig(DISPATCHER));
  }

  private void startCache(Entities entities, ObjectStreamSettings streams) {
    Path directory = objects.resolve("cache");
    if (settings.cacheBytes() == 0) {
      ObjectCacheActor.deleteLeftovers(directory);
      return;
    }
    ObjectStreamClient client = ObjectStreamClient.startWithInProcessLinks(streams);
    cacheStreams = Optional.of(client);
    cache =
        Optional.of(
            new ObjectCacheActor(
                system,
                new ObjectCacheActor.Storage(directory, settings.cacheBytes(), store, disk),
                entities,
                client,
                cacheCounters));
  }

  /**
   * Detects client writes through other OSDs from the growth of the log. It counts bytes, not
   * commits, because a set that waits for a new member makes several empty commits a second.
   */
  private RecoveryThrottle healingPace() {
    Store records = LsmStores.get(system).store();
    return new RecoveryThrottle(
        settings.healBytesPerSecond(),
        settings.healSharePercent(),
        () -> clientRequests.sum() + records.stats().walBytes() / WAL_BYTES_PER_REQUEST,
        clientRequests::sum,
        System.nanoTime());
  }

  /**
   * Starts to accept object requests, with the secrets that verify the capabilities of untrusted
   * clients.
   */
  public StreamEndpoint serve(
      Entities entities,
      ObjectStreamSettings streams,
      String host,
      CapabilityVerifier.SigningKeySource signingKeySource) {
    CapabilityVerifier capabilityVerifier =
        new CapabilityVerifier(
            osd, signingKeySource, InstantSource.system(), streams.tlsContext()::logRefusedRequest);
    system
        .scheduler()
        .scheduleWithFixedDelay(
            WAKE_INTERVAL,
            WAKE_INTERVAL,
            () -> {
              drain();
              store
                  .filesWithPendingWork()
                  .forEach(file -> entities.tell(osd, file, new ReplicaEntity.Wake()));
            },
            system.executionContext());
    ObjectStreamServer started =
        ObjectStreamServer.start(
            streams,
            host,
            (request, payload, responder) -> {
              if (!capabilityVerifier.admit(request, payload, responder)) {
                return;
              }
              if (request.kind() == ObjectRequest.Kind.READ
                  && request.lengthBytes() >= ReadRedirectRequestFields.LEAST_BYTES) {
                readBalancer.recordRead(request.lengthBytes(), System.nanoTime());
              }
              if (!(request.target() instanceof ObjectTarget.SetStorage
                      || request.target() instanceof ObjectTarget.Migration)
                  || request.redirect().filter(reader -> !reader.isForRecovery()).isPresent()) {
                clientRequests.increment();
              }
              ObjectRequestWithPayload task =
                  new ObjectRequestWithPayload(request, payload, responder);
              if (request instanceof ObjectRequest.CacheCall) {
                dispatchCacheRequest(task, entities);
              } else {
                dispatch(meter.meter(task), entities, capabilityVerifier);
              }
            });
    server = started;
    return started.endpoint();
  }

  private void dispatchCacheRequest(ObjectRequestWithPayload task, Entities entities) {
    ObjectRequest request = task.request();
    Optional<CacheRequest> decoded = CacheRequestCodec.decode(request, task.payload());
    Optional<ObjectCacheActor> running = cache;
    if (decoded.isEmpty()) {
      task.responder().failed(Errno.EINVAL, "the request about read-only replicas is malformed");
    } else if (!(request.target() instanceof ObjectTarget.Cache)) {
      // The entity decodes a copy, because the stream frees the payload of a request that expires.
      ObjectRequestWithPayload copy =
          new ObjectRequestWithPayload(
              request,
              MemorySegment.ofArray(task.payload().toArray(ValueLayout.JAVA_BYTE)),
              task.responder());
      entities.tellHere(
          ownerOf(request),
          request.file(),
          decoded.get() instanceof CacheRequest.Fetch ? meter.meter(copy) : copy);
    } else if (running.isPresent()) {
      running.get().tell(request, decoded.get(), task.responder());
    } else {
      task.responder().failed(Errno.EOPNOTSUPP, "this OSD has no cache; set troupe.osd.cache-size");
    }
  }

  private OsdId ownerOf(ObjectRequest request) {
    int set = request.target().set();
    return set == 0 ? osd : OsdId.ofSet(set);
  }

  private void dispatch(
      ObjectRequestWithPayload task, Entities entities, CapabilityVerifier capabilityVerifier) {
    ObjectRequest request = task.request();
    FileId file = request.file();
    OsdId owner = ownerOf(request);
    if (request.kind() != ObjectRequest.Kind.BATCH) {
      entities.tellHere(owner, file, task);
    } else if (!(request.target() instanceof ObjectTarget.Volume)) {
      task.responder()
          .failed(Errno.EINVAL, "a batch of small reads and writes must be addressed to a volume");
    } else {
      Optional<CertificateSubject> clientSubject = task.responder().untrustedClient();
      entities.tellHere(
          owner,
          file,
          new SmallIoBatchRequest(task, m -> capabilityVerifier.permits(clientSubject, m)));
    }
  }

  public long capacityBytes() throws IOException {
    return store.capacityBytes();
  }

  /** Includes the space of the cache, which gives way to data. */
  public long freeBytes() throws IOException {
    return store.freeBytes() + cache.map(ObjectCacheActor::usedBytes).orElse(0L);
  }

  public CacheCounters cacheCounters() {
    return cacheCounters;
  }

  /**
   * Returns the bytes of data that no other OSD has, or empty if they are not counted yet. During a
   * drain the result is at least 1 while any file is still placed here, and then {@link
   * NodeRegistration#ONLY_SHARDS} while any shard file is left.
   */
  public Optional<Long> unreplicatedBytes() {
    OsdDrainer drainer = osdDrainer;
    Optional<Long> bytes = store.contentBytes();
    if (!isDraining()) {
      return bytes;
    }
    if (drainer != null && !drainer.isDone()) {
      return bytes.map(b -> Math.max(1, b));
    }
    return bytes.map(
        b ->
            b == 0 && Optional.ofNullable(sets).filter(ReplicaSetHost::hasShards).isPresent()
                ? NodeRegistration.ONLY_SHARDS
                : b);
  }

  /** Returns why a drain cannot migrate any of the remaining data. */
  public Optional<String> drainBlockedReason() {
    OsdDrainer drainer = osdDrainer;
    return drainer == null ? Optional.empty() : drainer.blockedReason();
  }

  /**
   * Returns the number of files with unreplicated data here. Counted only during a drain, to show
   * its progress.
   */
  public Optional<Long> unreplicatedFiles() {
    return store.files();
  }

  private boolean isDraining() {
    return ClusterViewCache.get(system)
        .view()
        .service(osd.node())
        .filter(RegisteredNode::drains)
        .isPresent();
  }

  /** Starts a drain one interval late, so that the MRCs have stopped placing new files here. */
  private void drain() {
    boolean now = isDraining();
    store.countFiles(now && wasDraining);
    OsdDrainer drainer = osdDrainer;
    if (drainer != null && now && wasDraining) {
      drainer.begin(store.contentBytes().orElse(1L) > 0);
      // An older release would not remove the marker.
      if (ClusterFeature.BALANCING.isEnabled(ClusterViewCache.get(system).view())) {
        disk.execute(() -> drainedCache.update(drainer.isDone()));
      }
    } else if (drainer != null && !drainedCache.isSet()) {
      drainer.cancel();
    }
    wasDraining = now;
  }

  /** Returns the number of reads that masters have redirected to this OSD. */
  public long redirectedReadsServed() {
    return readBalancer.redirectedReads();
  }

  /** Returns the scrub results for all data on this OSD. */
  public BackgroundDataScrubber.ScrubStats scrubResults() {
    return scrubber.stats();
  }

  /** Returns the status of the coded sets that this OSD is master of, by set. */
  public Map<Integer, CodingStatus> codingStatus() {
    return Optional.ofNullable(sets).map(ReplicaSetHost::codingStatus).orElse(Map.of());
  }

  /** Why this OSD cannot keep its replicas, with the remedy; empty while it can. */
  public Optional<String> storageFault() {
    return Optional.ofNullable(sets).flatMap(ReplicaSetHost::storageFault);
  }

  /** Stops accepting requests. The entities keep running, so that they can sync their data. */
  public void stopServing() {
    balancing.ifPresent(OsdBalancing::stop);
    OsdDrainer drainer = osdDrainer;
    if (drainer != null) {
      drainer.stop();
    }
    ReplicaSetHost all = sets;
    if (all != null) {
      all.handOver();
    }
    if (server != null) {
      server.close();
    }
  }

  /** Waits for the entities to stop and closes the store. Idempotent. */
  @Override
  public void close() {
    stopServing();
    if (closed.compareAndSet(false, true)) {
      ReplicaSetHost all = sets;
      if (all != null) {
        all.close();
      }
      scrubber.close();
      cacheStreams.ifPresent(ObjectStreamClient::close);
      try {
        boolean isClean = store.close(CLOSE_TIMEOUT);
        LOG.info("osd={} event=closed unbroken={}", osd, isClean);
      } catch (IOException e) {
        LOG.warn("osd={} event=close-failed cause=\"{}\"", osd, e.getMessage());
      }
    }
  }
}
