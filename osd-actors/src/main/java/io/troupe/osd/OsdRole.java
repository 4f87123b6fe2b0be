package io.troupe.osd;

import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.metrics.ClientActivity;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectStreamClient;
import io.troupe.actors.stream.ObjectStreamServer;
import io.troupe.actors.stream.Referral;
import io.troupe.actors.stream.StreamSettings;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.osd.access.Capabilities;
import io.troupe.osd.move.ClusterMrcs;
import io.troupe.osd.move.Emptying;
import io.troupe.osd.names.DamagedFiles;
import io.troupe.osd.persistence.ReplicaJournal;
import io.troupe.osd.replica.BatchTask;
import io.troupe.osd.replica.Elsewhere;
import io.troupe.osd.replica.ObjectTask;
import io.troupe.osd.replica.ReplicaEntity;
import io.troupe.osd.set.HealingPace;
import io.troupe.osd.set.OsdSets;
import io.troupe.osd.set.ReadSharing;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.Scrubber;
import io.troupe.sharding.Entities;
import io.troupe.sharding.EntityIds;
import io.troupe.sharding.EntityTypes;
import io.troupe.sharding.Hosting;
import io.troupe.sharding.Registry;
import io.troupe.sharding.group.Groups;
import io.troupe.sharding.group.Memberships;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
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
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(9);

  /** How often the entities of files with a pending purge or migration are woken. */
  private static final Duration WAKE_INTERVAL = Duration.ofSeconds(10);

  private static final long LOGGED_BY_A_USE = 4096;

  private final ActorSystem<?> system;
  private final Path objects;
  private final OsdId osd;
  private final OsdSettings settings;
  private final ReplicaJournal journal;
  private final ObjectStore store;
  private final Executor disk;
  private final Scrubber scrubber;
  private final Elsewhere elsewhere;
  private final DamagedFiles damaged = new DamagedFiles();
  private final ReadSharing sharing;
  private final long openedAt = System.nanoTime();
  private final LongAdder clientRequests = new LongAdder();
  private final Optional<DataMeter> meter;
  private final AtomicBoolean closed = new AtomicBoolean();
  private @Nullable ObjectStreamServer server;
  private volatile @Nullable OsdSets sets;

  /** Whether this OSD was draining at the previous check. */
  private volatile boolean drained;

  private volatile @Nullable Emptying emptying;
  private volatile Optional<BiConsumer<FileId, ReplicaCommand.CopyRange>> copier = Optional.empty();

  private OsdRole(
      ActorSystem<?> system,
      Path objects,
      OsdId osd,
      OsdSettings settings,
      ReplicaJournal journal,
      ObjectStore store,
      Executor disk) {
    this.system = system;
    this.meter = ClientActivity.of(system).map(DataMeter::new);
    this.objects = objects;
    this.osd = osd;
    this.settings = settings;
    this.journal = journal;
    this.store = store;
    this.disk = disk;
    this.scrubber = new Scrubber(settings.scrubInterval(), Clock.systemUTC(), damaged::found);
    this.elsewhere = new Elsewhere(settings.healBytesPerSecond());
    this.sharing = new ReadSharing(settings.sharesReads());
    scrubber.add(store);
  }

  /**
   * Opens the object store in the given directory; its index is in the node's LSM store. The store
   * closes with the ActorSystem: after the entities, which still sync, and before the LSM store.
   */
  public static OsdRole open(ActorSystem<?> system, Path objects, OsdId osd) throws IOException {
    OsdSettings settings = OsdSettings.of(system.settings().config().getConfig("troupe.osd"));
    ReplicaJournal journal = new ReplicaJournal(system);
    ObjectStore store =
        ObjectStore.open(
            objects,
            LsmStores.get(system).store(),
            journal.local(),
            osd,
            new ObjectStore.Sizes(
                settings.segmentBytes(), settings.reserveBytes(), settings.blockMapCacheBytes()));
    Executor disk = system.dispatchers().lookup(DispatcherSelector.fromConfig(DISPATCHER));
    OsdRole role = new OsdRole(system, objects, osd, settings, journal, store, disk);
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

  public Hosting<ReplicaCommand> hosting() {
    return new Hosting<>(
        EntityTypes.REPLICA,
        context -> {
          EntityIds.ReplicaId id = EntityIds.replica(context.getEntityId());
          Behavior<ReplicaCommand> entity =
              Behaviors.intercept(
                  () -> new ToCopier(id.file()),
                  replica(
                      id, self -> context.getShard().tell(new ClusterSharding.Passivate<>(self))));
          return meter.isEmpty() ? entity : meter.get().around(id.file(), entity);
        },
        new ReplicaEntity.Stop(),
        settings.maxActive(),
        DISPATCHER);
  }

  /** Sets the handler of server-side copy requests. The handler must not block. */
  public void copiesBy(BiConsumer<FileId, ReplicaCommand.CopyRange> client) {
    copier = Optional.of(client);
  }

  /**
   * Diverts server-side copies from the entity to an internal client, which then writes to the
   * entity.
   */
  private final class ToCopier extends BehaviorInterceptor<ReplicaCommand, ReplicaCommand> {
    private final FileId file;

    ToCopier(FileId file) {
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
      EntityIds.ReplicaId id, Consumer<ActorRef<ReplicaCommand>> end) {
    OsdSets all = sets;
    if (OsdSets.isSegment(id.file())) {
      return all == null ? OsdSets.none(end) : all.segment(id.file(), disk);
    }
    if (id.osd().isSet()) {
      return all == null ? OsdSets.none(end) : all.replica(id.osd().set(), id.file(), disk, end);
    }
    return ReplicaEntity.create(
        () -> store.open(id.file()),
        settings,
        disk,
        ReplicaEntity.Service.ALWAYS,
        end,
        Optional.of(new ReplicaEntity.Place(id.osd(), id.file(), elsewhere, openedAt)));
  }

  /** Starts this node's participation in its replica sets. */
  public void started(Entities entities, Groups groups, StreamSettings streams) {
    Registry registry = Registry.get(system);
    store.ranking().tellWhen(() -> registry.view().protocol() >= Protocol.REWRITES);
    ObjectStreamClient client = ObjectStreamClient.startBesideServers(streams);
    elsewhere.connect(entities, registry, client);
    ClusterMrcs mrcs = new ClusterMrcs(entities, registry, osd);
    emptying = new Emptying(mrcs);
    damaged.connect(mrcs);
    OsdSets all =
        new OsdSets(
            objects.resolve("sets"),
            LsmStores.get(system).store(),
            journal,
            registry,
            entities,
            client,
            elsewhere,
            settings,
            system.dispatchers().lookup(DispatcherSelector.blocking()),
            scrubber,
            sharing,
            healingPace());
    if (!store.hasLost() && LsmStores.get(system).store().losses("").isEmpty()) {
      all.removeLeft();
    }
    sets = all;
    system.systemActorOf(
        // One set with unreadable records must not stop the others.
        Behaviors.supervise(
                Memberships.create(registry, entities, groups, all, settings.leaseDuration()))
            .onFailure(SupervisorStrategy.resume()),
        "osd-sets",
        DispatcherSelector.fromConfig(DISPATCHER));
  }

  /**
   * Detects client writes through other OSDs from the growth of the log. It counts bytes, not
   * commits, because a set that waits for a new member makes several empty commits a second.
   */
  private HealingPace healingPace() {
    Store records = LsmStores.get(system).store();
    return new HealingPace(
        settings.healBytesPerSecond(),
        settings.healSharePercent(),
        () -> clientRequests.sum() + records.stats().walBytes() / LOGGED_BY_A_USE,
        System.nanoTime());
  }

  /** Starts to accept object requests and to dispatch them to the Replica entities. */
  public StreamEndpoint serve(Entities entities, StreamSettings streams, String host) {
    return serve(
        entities,
        streams,
        host,
        (signer, number) -> CompletableFuture.completedFuture(Result.failed(Errno.ENOENT)));
  }

  /**
   * Starts to accept object requests, with the secrets that verify the capabilities of untrusted
   * clients.
   */
  public StreamEndpoint serve(
      Entities entities, StreamSettings streams, String host, Capabilities.Secrets secrets) {
    Capabilities capabilities =
        new Capabilities(osd, secrets, InstantSource.system(), streams.security()::refusedRequest);
    system
        .scheduler()
        .scheduleWithFixedDelay(
            WAKE_INTERVAL,
            WAKE_INTERVAL,
            () -> {
              drain();
              store
                  .toBeCleared()
                  .forEach(file -> entities.tell(osd, file, new ReplicaEntity.Wake()));
            },
            system.executionContext());
    ObjectStreamServer started =
        ObjectStreamServer.start(
            streams,
            host,
            (request, payload, responder) -> {
              if (!capabilities.admit(request, payload, responder)) {
                return;
              }
              if (request.kind() == ObjectRequest.Kind.READ
                  && request.lengthBytes() >= Referral.LEAST_BYTES) {
                sharing.asked(request.lengthBytes(), System.nanoTime());
              }
              if (!OsdSets.isSegment(request.file()) || request.referral().isPresent()) {
                clientRequests.increment();
              }
              ObjectTask task = new ObjectTask(request, payload, responder);
              dispatch(meter.isEmpty() ? task : meter.get().meter(task), entities, capabilities);
            });
    server = started;
    return started.endpoint();
  }

  private void dispatch(ObjectTask task, Entities entities, Capabilities capabilities) {
    ObjectRequest request = task.request();
    FileId file = request.file();
    OsdId owner = request.set() == 0 ? osd : OsdId.ofSet(request.set());
    if (request.kind() != ObjectRequest.Kind.BATCH) {
      entities.tellHere(owner, file, task);
    } else if (file.inode() != FileId.ROOT_INODE || OsdSets.isSegment(file)) {
      task.answer().failed(Errno.EINVAL, "a batch must name the root inode of a volume");
    } else {
      Optional<Bearer> guest = task.answer().guest();
      entities.tellHere(owner, file, new BatchTask(task, m -> capabilities.permits(guest, m)));
    }
  }

  public long capacityBytes() throws IOException {
    return store.capacityBytes();
  }

  public long freeBytes() throws IOException {
    return store.freeBytes();
  }

  /**
   * Returns the bytes of data that no other OSD has, or empty if they are not counted yet. During a
   * drain the result is at least 1 while any file is still placed here.
   */
  public Optional<Long> onlyHere() {
    Emptying moves = emptying;
    Optional<Long> bytes = store.contentBytes();
    return moves == null || moves.isDone() || !drains() ? bytes : bytes.map(b -> Math.max(1, b));
  }

  /** Returns why a drain cannot migrate any of the remaining data. */
  public Optional<String> whyItStays() {
    Emptying moves = emptying;
    return moves == null ? Optional.empty() : moves.stays();
  }

  /**
   * Returns the number of files with unreplicated data here. Counted only during a drain, to show
   * its progress.
   */
  public Optional<Long> filesOnlyHere() {
    return store.files();
  }

  private boolean drains() {
    return Registry.get(system)
        .view()
        .service(osd.node())
        .filter(ServiceStatus::drains)
        .isPresent();
  }

  /** Starts a drain one interval late, so that the MRCs have stopped placing new files here. */
  private void drain() {
    boolean now = drains();
    store.countFiles(now && drained);
    Emptying moves = emptying;
    if (moves != null && now && drained) {
      moves.begin(store.contentBytes().orElse(1L) > 0);
    } else if (moves != null) {
      moves.end();
    }
    drained = now;
  }

  /** Returns the number of reads that masters have redirected to this OSD. */
  public long readsForOthers() {
    return sharing.forOthers();
  }

  /** Returns the scrub results for all data on this OSD. */
  public Scrubber.Found found() {
    return scrubber.found();
  }

  /** Why this OSD cannot keep its replicas, with the remedy; empty while it can. */
  public Optional<String> storageFault() {
    return Optional.ofNullable(sets).flatMap(OsdSets::storageFault);
  }

  /** Stops accepting requests. The entities keep running, so that they can sync their data. */
  public void stopServing() {
    Emptying moves = emptying;
    if (moves != null) {
      moves.stop();
    }
    OsdSets all = sets;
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
      OsdSets all = sets;
      if (all != null) {
        all.close();
      }
      scrubber.close();
      try {
        boolean unbroken = store.close(CLOSE_LIMIT);
        LOG.info("osd={} event=closed unbroken={}", osd, unbroken);
      } catch (IOException e) {
        LOG.warn("osd={} event=close-failed cause=\"{}\"", osd, e.getMessage());
      }
    }
  }
}
