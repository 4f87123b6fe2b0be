package io.troupe.gateway.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.backlog.BacklogShelf;
import io.troupe.gateway.backlog.WriteBackQueueFileStore;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.fs.VolumeGatewayActor;
import io.troupe.gateway.io.BackgroundExceptionHandler;
import io.troupe.gateway.io.BatchingObjectIo;
import io.troupe.gateway.io.CapabilityAttachingObjectIo;
import io.troupe.gateway.io.FileDataLocator;
import io.troupe.gateway.io.HeldCapabilities;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.io.ObjectStreamIo;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIo;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.journal.WriteJournalDirectory;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.InNodeRpcClient;
import io.troupe.gateway.rpc.SessionEventActor;
import io.troupe.gateway.rpc.SuspendExcludingClock;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamSettings;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.annotation.InternalApi;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client of a Troupe cluster, which creates, lists and opens volumes. Asynchronous and
 * thread-safe; stages fail with an {@link FsException} that names the error and the affected
 * object.
 *
 * <p>It runs in a node's process, or {@linkplain #connect connects} remotely without joining the
 * cluster. File data travels directly between this process and the OSDs.
 */
public final class TroupeClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TroupeClient.class);

  /** How long a close waits for the MRCs to end its sessions. */
  private static final Duration END_SESSIONS_TIMEOUT = Duration.ofSeconds(3);

  /**
   * A file system's previous session, kept until its open files have been reported under the new
   * one.
   */
  private record ReplacedSession(VolumeFileSystem fs, ActorRef<SessionEvent> session) {}

  private record VolumeActors(VolumeGatewayActor gateway, ActorRef<SessionEvent> session) {}

  private final ActorSystem<?> system;
  private final Optional<RemoteClusterConnection> remote;
  private final Optional<SessionHeartbeatSender> sessions;
  private final SuspendExcludingClock clock;
  private final ClusterRpcClient cluster;
  private final TroupeAdmin admin;
  private final Duration reportInterval;
  private final ObjectStreamClient streams;
  private final MetadataRpcClient mrc;
  private final MetadataRpcClient relaxedMrc;
  private final RetryExecutor retry;
  private final StripedIo io;
  private final WriteMemoryBudget unsynced;
  private final HeldCapabilities capabilities;
  private volatile CompletableFuture<?> sessionsEnded = CompletableFuture.completedFuture(true);

  private final Map<VolumeFileSystem, VolumeActors> open = new ConcurrentHashMap<>();

  private final List<ReplacedSession> replacedSessions = new CopyOnWriteArrayList<>();
  private final Cancellable reporter;

  private TroupeClient(
      ActorSystem<?> system,
      Optional<RemoteClusterConnection> remote,
      ClusterRpcClient cluster,
      GatewaySettings settings) {
    Config config = system.settings().config();
    MetadataDurability durability = MetadataDurability.of(config.getConfig("troupe.mrc"));
    this.system = system;
    this.remote = remote;
    this.sessions = remote.map(o -> new SessionHeartbeatSender(system, o.links()));
    this.cluster = cluster;
    this.reportInterval = settings.reportInterval();
    this.streams = ObjectStreamClient.startWithInProcessLinks(ObjectStreamSettings.of(system));
    this.clock = remote.map(o -> o.links().clock()).orElseGet(SuspendExcludingClock::start);
    this.admin = new TroupeAdmin(cluster, config, clock, () -> {});
    Timer timer = Timer.of(system, clock);
    RetryExecutor metadataRetry =
        new RetryExecutor(
            timer, settings.metadataTimeout(), settings.metadataTimeout(), settings.isHard());
    this.mrc = new MetadataRpcClient(cluster, metadataRetry, durability);
    this.relaxedMrc =
        MetadataRpcClient.relaxed(cluster, metadataRetry, durability, settings.staleness());
    this.retry =
        new RetryExecutor(
            timer, settings.contentTimeout(), settings.diskTimeout(), settings.isHard());
    ObjectIo streamed =
        new BatchingObjectIo(
            new ObjectStreamIo(cluster, streams),
            () -> ClusterFeature.BATCHES.isEnabled(cluster.view()),
            timer);
    this.capabilities = new HeldCapabilities(cluster, timer);
    this.io =
        new StripedIo(
            new ThrottledObjectIo(
                cluster.isLimited()
                    ? new CapabilityAttachingObjectIo(streamed, cluster, capabilities, timer)
                    : streamed,
                retry,
                fileLocator(cluster)));
    this.unsynced =
        new WriteMemoryBudget(
            Math.min(settings.unsyncedMemoryBytes(), Runtime.getRuntime().maxMemory() / 8),
            settings.contentTimeout(),
            timer);
    boolean started = false;
    try {
      this.reporter = startReporter(system);
      started = true;
    } finally {
      if (!started) {
        streams.close();
        clock.close();
      }
    }
  }

  private static FileDataLocator fileLocator(ClusterRpcClient cluster) {
    return file -> {
      CompletionStage<Result<AttributesAndLayout>> asked =
          cluster.askVolume(file.partition(), r -> new VolumeCommand.Describe(file.inode(), r));
      return asked.thenApply(
          result ->
              result instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
                      && d.xlocs().isPresent()
                  ? Result.ok(d.xlocs().get())
                  : Result.failed(Errno.EAGAIN, "the MRC did not return the file's locations"));
    };
  }

  private Cancellable startReporter(ActorSystem<?> actorSystem) {
    return actorSystem
        .scheduler()
        .scheduleAtFixedRate(
            reportInterval,
            reportInterval,
            () -> BackgroundExceptionHandler.run("report", this::report),
            actorSystem.executionContext());
  }

  /** Creates a client in a node's process. Closing it does not affect the node. */
  public static TroupeClient inProcess(ActorSystem<?> node, Entities entities) {
    return inProcess(node, entities, ConfigFactory.empty());
  }

  /**
   * Creates a client in a node's process, with overridden settings.
   *
   * @param gateway keys of the section {@code troupe.gateway}
   */
  public static TroupeClient inProcess(ActorSystem<?> node, Entities entities, Config gateway) {
    GatewaySettings settings =
        GatewaySettings.of(
            gateway.withFallback(node.settings().config().getConfig("troupe.gateway")));
    return new TroupeClient(
        node,
        Optional.empty(),
        new InNodeRpcClient(
            entities,
            ClusterViewCache.get(node),
            settings.metadataAttempt(),
            settings.requestTimeout(),
            settings.volumeTimeout()),
        settings);
  }

  /**
   * Connects to a cluster with the default settings. The program's own {@code application.conf} and
   * system properties override them.
   *
   * @param address {@code host:port} of a node, or {@code host} for port 2551, with commas between
   *     several
   * @throws FsException EIO if no node admits this client within 10 s, or within {@code
   *     troupe.gateway.metadata-timeout} while a node listens but does not answer; EACCES if its
   *     key cannot be read or has expired
   * @throws IllegalStateException if the JVM lacks an option, which the message names
   */
  public static TroupeClient connect(String address) {
    return connect(address, ClientConfigLoader.load());
  }

  /**
   * Connects to a cluster. The address is only a seed: if that node fails, the client uses others
   * that it has discovered. While no node is reachable, requests fail with EIO. They succeed again
   * once one returns, and open files stay open. Locks that other clients request are lost after
   * {@code troupe.mrc.lock-grace}, and their files then give EIO.
   *
   * @param address {@code host:port} of a node, or {@code host} for port 2551, with commas between
   *     several
   * @param config overrides the default settings
   * @throws FsException EIO if no node admits this client within 10 s, or within {@code
   *     troupe.gateway.metadata-timeout} while a node listens but does not answer; EACCES if its
   *     key cannot be read or has expired
   * @throws IllegalArgumentException if a setting is out of range
   * @throws IllegalStateException if the JVM lacks an option, which the message names
   */
  public static TroupeClient connect(String address, Config config) {
    JvmOptionsCheck.check();
    Config complete = ClientConfigLoader.complete(config);
    GatewaySettings settings = GatewaySettings.of(complete.getConfig("troupe.gateway"));
    RemoteClusterConnection remote =
        RemoteClusterConnection.connect(address, complete, settings, true);
    boolean created = false;
    try {
      TroupeClient client =
          new TroupeClient(remote.system(), Optional.of(remote), remote.port(), settings);
      created = true;
      return client;
    } finally {
      if (!created) {
        remote.close();
      }
    }
  }

  private void report() {
    ClusterView view = cluster.view();
    open.forEach((fs, actors) -> actors.gateway().reportDue(view));
    remote.ifPresent(o -> o.port().refresh());
    sessions.ifPresent(s -> s.tick(this::replaceSessions));
  }

  /** Does a volume's periodic work, in its gateway actor. */
  private void report(VolumeFileSystem fs, ClusterView view) {
    boolean removed = isRemoved(view, fs.volume());
    if (removed && !fs.isDone() && open.containsKey(fs)) {
      LOG.warn("volume={} event=removed effect=\"calls on it fail with ESTALE\"", fs.volume());
    }
    if (removed || fs.isDone()) {
      stopVolume(fs, !removed);
    } else if (open.containsKey(fs)) {
      fs.report();
      fs.reportActivity();
    }
    for (ReplacedSession replaced : List.copyOf(replacedSessions)) {
      if (replaced.fs().equals(fs) && (!open.containsKey(fs) || fs.hasToldOpens())) {
        replacedSessions.remove(replaced);
        stopSessionActor(replaced.session());
      }
    }
  }

  /**
   * Moves the open files to new sessions, after a node without durable sessions has expired the old
   * ones. Those are stopped once all MRCs know of the move.
   */
  private synchronized void replaceSessions() {
    open.replaceAll(
        (fs, former) -> {
          ActorRef<SessionEvent> session = session(fs::heard);
          former.gateway().sessionExpired(former.session(), session);
          return new VolumeActors(former.gateway(), session);
        });
  }

  private final class VolumeClient implements VolumeGatewayActor.Client {
    private final VolumeFileSystem fs;

    VolumeClient(VolumeFileSystem fs) {
      this.fs = fs;
    }

    @Override
    public void onReportDue(ClusterView view) {
      report(fs, view);
    }

    @Override
    public void onSessionExpired(ActorRef<SessionEvent> former, ActorRef<SessionEvent> next) {
      if (open.containsKey(fs)) {
        fs.continueAs(next);
        replacedSessions.add(new ReplacedSession(fs, former));
      } else { // the volume was closed meanwhile, and gets no further reports
        stopSessionActor(former);
      }
    }
  }

  private ActorRef<SessionEvent> session(Consumer<SessionEvent> client) {
    ActorRef<SessionEvent> session =
        system.systemActorOf(
            SessionEventActor.create(client), "session-" + UUID.randomUUID(), Props.empty());
    sessions.ifPresent(s -> s.register(session));
    return session;
  }

  private static boolean isRemoved(ClusterView view, VolumeId volume) {
    return !view.equals(ClusterView.EMPTY)
        && view.volumes().stream().noneMatch(v -> v.id().equals(volume));
  }

  /**
   * Unwraps the result on the common pool. The stage completes on an actor or stream thread, which
   * an application's callback must not block.
   */
  static <T> CompletionStage<T> unwrap(CompletionStage<Result<T>> stage) {
    return stage.thenApplyAsync(Result::orThrow);
  }

  /** The administration calls of this client, on its connection; closing them has no effect. */
  public TroupeAdmin admin() {
    return admin;
  }

  /** Creates a volume. Fails with EEXIST if the name is taken. */
  public CompletionStage<VolumeRecord> createVolume(String name, StripingPolicy striping) {
    return createVolume(name, new VolumePolicy(striping, 0755, 0, 0));
  }

  /**
   * Creates a volume whose root directory has the policy's owner and mode. Replica counts that the
   * policy does not set come from {@code troupe.volume}: by default 3 in a cluster with three or
   * more hosts, and otherwise 1.
   */
  public CompletionStage<VolumeRecord> createVolume(String name, VolumePolicy policy) {
    return admin.createVolume(name, policy, OptionalInt.empty(), 1);
  }

  /**
   * Creates a volume with one partition.
   *
   * @param metadataReplicas the number of MRCs that store its metadata, of which a majority must be
   *     available; EINVAL if the cluster has fewer
   */
  public CompletionStage<VolumeRecord> createVolume(
      String name, VolumePolicy policy, int metadataReplicas) {
    return createVolume(name, policy, metadataReplicas, 1);
  }

  /**
   * Creates a volume.
   *
   * @param metadataReplicas the number of MRCs that store each partition
   * @param partitions the number of partitions, 1 to 64, over which its directories are spread;
   *     each can have a different master
   */
  public CompletionStage<VolumeRecord> createVolume(
      String name, VolumePolicy policy, int metadataReplicas, int partitions) {
    return admin.createVolume(name, policy, metadataReplicas, partitions);
  }

  /**
   * Changes when a volume's metadata and the data of its closed files are synced to disk. Completes
   * when the setting is recorded; mounts and clients apply it within some seconds. Fails with
   * ENOENT if the volume does not exist, and with EAGAIN while a node runs an older release.
   */
  public CompletionStage<Done> changeDurability(String volume, MetadataDurability durability) {
    return admin.changeDurability(volume, durability);
  }

  /**
   * Enables or disables a volume's audit log, effective within some seconds. Existing entries are
   * kept. Completes and fails like {@link #changeDurability}.
   */
  public CompletionStage<Done> changeAudit(String volume, boolean isOn) {
    return admin.changeAudit(volume, isOn);
  }

  /** Removes a volume with everything in it. Fails with ENOENT if it does not exist. */
  public CompletionStage<Done> removeVolume(String name) {
    return admin.removeVolume(name);
  }

  /**
   * Removes a volume if it is empty, and otherwise fails with ENOTEMPTY. Once it has been found
   * empty, no mount can create anything in it.
   */
  public CompletionStage<Done> removeEmptyVolume(String name) {
    CompletionStage<Result<Done>> retired =
        admin
            .clusterView()
            .thenCompose(
                view ->
                    view.volume(name)
                        .map(v -> retire(v.partitionIds().getFirst()))
                        .orElseGet(
                            () ->
                                CompletableFuture.completedFuture(
                                    Result.failed(Errno.ENOENT, "no volume " + name))));
    return unwrap(retired).thenCompose(done -> removeVolume(name));
  }

  private CompletionStage<Result<Done>> retire(PartitionId root) {
    return mrc.once(root, VolumeCommand.Retire::new);
  }

  /**
   * Changes the members or the master of a partition. Completes when the change is recorded. It
   * then proceeds despite failures, and {@link #partitions} shows its progress. Fails with ENOENT
   * if the partition does not exist, EINVAL if the nodes are unsuitable, and EAGAIN if they are
   * only temporarily so.
   *
   * @param partition the partition number; 0 holds the root directory
   */
  public CompletionStage<Done> changePartition(
      String volume, int partition, PartitionChange change) {
    return admin.changePartition(volume, partition, change);
  }

  /**
   * Returns the members' progress for each replicated partition, as its master recently reported
   * it. Partitions without a master are omitted.
   */
  public CompletionStage<List<PartitionStatus>> partitions() {
    return admin.partitions();
  }

  /**
   * Changes the members ("keepers") or the master of the DIR. Completes when the change is
   * recorded, like {@link #changePartition}; {@link #keepers} shows its progress. Fails with EINVAL
   * if the nodes are unsuitable or the DIR is a single node without a replicated log, and with
   * EAGAIN if they are only temporarily unsuitable.
   */
  public CompletionStage<Done> changeKeepers(PartitionChange change) {
    return admin.changeKeepers(change);
  }

  /**
   * Decommissions a permanently lost node, so that deletions no longer wait for it. Fails with
   * ENOENT if the node is unknown, and with EBUSY if it is online.
   */
  public CompletionStage<Done> giveUpNode(NodeId node) {
    return admin.giveUpNode(node);
  }

  /**
   * Starts or stops draining an OSD. Completes when the change is recorded; {@link #status} and
   * {@link #partitions} show its progress. Files with one replica are not moved. Fails with ENOENT
   * if the OSD is unknown, and with EAGAIN while a node runs an older release.
   *
   * @param drains true to move data off the OSD, false to let it store data again
   */
  public CompletionStage<Done> drainOsd(NodeId node, boolean drains) {
    return admin.drainOsd(node, drains);
  }

  /** Returns the members ("keepers") of the DIR and their replication progress. */
  public CompletionStage<KeepersStatus> keepers() {
    return admin.keepers();
  }

  public CompletionStage<List<VolumeRecord>> volumes() {
    return admin.volumes();
  }

  /** All nodes and volumes as the DIR knows them now. */
  public CompletionStage<DirectoryView> status() {
    return admin.status();
  }

  /** Like {@link #status}, for Troupe's own tools. Dependent stages must not block. */
  @InternalApi
  public CompletionStage<ClusterView> clusterView() {
    return admin.clusterView();
  }

  /** Opens a volume, which the caller must close. Fails with ENOENT if it does not exist. */
  public CompletionStage<TroupeVolume> openVolume(String name) {
    return openVolume(name, Consistency.STRICT);
  }

  /** Opens a volume with the given read consistency. */
  public CompletionStage<TroupeVolume> openVolume(String name, Consistency consistency) {
    return openFileSystem(name, consistency).thenApply(fs -> new TroupeVolume(name, fs));
  }

  /** Opens a volume as an inode-based file system, as the FUSE bridge uses it. */
  public CompletionStage<VolumeFileSystem> openFileSystem(String name) {
    return openFileSystem(name, Consistency.STRICT);
  }

  /** Opens a volume as an inode-based file system with the given read consistency. */
  public CompletionStage<VolumeFileSystem> openFileSystem(String name, Consistency consistency) {
    return admin
        .clusterView()
        .thenComposeAsync(
            view ->
                view.volume(name)
                    .filter(v -> v.state() == VolumeRecord.State.ACTIVE)
                    .map(v -> CompletableFuture.completedFuture(fileSystem(v, consistency)))
                    .orElseGet(
                        () ->
                            CompletableFuture.failedFuture(
                                new FsException(Errno.ENOENT, noVolume(name)))));
  }

  private String noVolume(String name) {
    return "no volume "
        + name
        + cluster
            .grant()
            .flatMap(ClientKeyPermissions::place)
            .map(p -> " for this key, which is restricted to " + p.label())
            .orElse("");
  }

  /**
   * Returns a store for metadata write-back queues in a local directory, for {@link
   * VolumeFileSystem#keepBacklogsIn}.
   */
  public BacklogShelf shelf(VolumeId volume, Path directory) {
    return new WriteBackQueueFileStore(
        directory,
        WriteBackQueueFileStore.idFor(volume, cluster.grant()),
        remote.map(o -> o.links().serializer()).orElseGet(() -> KryoSerializer.of(system)));
  }

  /**
   * Returns a store for write journals in a local directory, for {@link
   * VolumeFileSystem#keepWritesIn}.
   */
  public JournalStore journals(VolumeId volume, Path directory) {
    return new WriteJournalDirectory(
        directory, WriteBackQueueFileStore.idFor(volume, cluster.grant()));
  }

  private synchronized VolumeFileSystem fileSystem(RegisteredVolume v, Consistency consistency) {
    CompletableFuture<VolumeFileSystem> created = new CompletableFuture<>();
    ActorRef<SessionEvent> session =
        session(
            event -> {
              var unused = created.thenAccept(fs -> fs.heard(event));
            });
    MetadataRpcClient asked = consistency == Consistency.RELAXED ? relaxedMrc : mrc;
    VolumeGatewayActor gateway = VolumeGatewayActor.spawn(system);
    VolumeFileSystem fs =
        new VolumeFileSystem(
            v.id(),
            cluster,
            asked.of(v.id()).in(gateway),
            io,
            retry,
            session,
            Clock.systemUTC(),
            unsynced);
    fs.keepCapabilitiesIn(capabilities);
    if (remote.isEmpty()) {
      fs.hostedBy(new NodeProcess(ClusterViewCache.get(system).self(), system.startTime()));
    }
    if (consistency == Consistency.STRICT) {
      fs.offerDelegations();
    }
    gateway.openedBy(new VolumeClient(fs));
    created.complete(fs);
    open.put(fs, new VolumeActors(gateway, session));
    return fs;
  }

  private synchronized void stopVolume(VolumeFileSystem fs, boolean endsSession) {
    VolumeActors actors = open.remove(fs);
    if (actors == null) {
      return;
    }
    fs.giveUp();
    if (endsSession) {
      sessionsEnded = CompletableFuture.allOf(sessionsEnded, fs.endSession().toCompletableFuture());
    }
    stopSessionActor(actors.session());
    actors.gateway().stop();
  }

  /** Stops the actor of a session. */
  private void stopSessionActor(ActorRef<SessionEvent> session) {
    sessions.ifPresent(s -> s.unregister(session));
    Adapter.toClassic(session)
        .tell(PoisonPill.getInstance(), org.apache.pekko.actor.ActorRef.noSender());
  }

  /** Waits for a sync of all volumes, and logs those that fail. */
  private void awaitSync(
      Function<VolumeFileSystem, CompletionStage<Result<Done>>> sync, Duration timeout) {
    Map<VolumeFileSystem, CompletableFuture<Result<Done>>> syncs = new HashMap<>();
    for (VolumeFileSystem fs : open.keySet()) {
      syncs.put(
          fs,
          sync.apply(fs)
              .exceptionally(failure -> Result.failed(Errno.EIO, String.valueOf(failure)))
              .toCompletableFuture()
              .completeOnTimeout(
                  Result.failed(Errno.EIO, "no answer in time"),
                  timeout.toMillis(),
                  TimeUnit.MILLISECONDS));
    }
    syncs.forEach(
        (fs, synced) -> {
          if (synced.join() instanceof Result.Failed<Done> f && f.errno() != Errno.ESTALE) {
            LOG.error("volume={} event=not-synced-at-close cause=\"{}\"", fs.volume(), f.detail());
          }
        });
  }

  /**
   * Waits until all completed writes are on stable storage, for {@code
   * troupe.gateway.content-timeout} at most, and releases all resources. A failure is only logged;
   * call {@link TroupeVolume#sync} first to receive it.
   */
  @Override
  public void close() {
    reporter.cancel();
    awaitSync(VolumeFileSystem::syncDataBeforeExit, retry.limit());
    awaitSync(VolumeFileSystem::syncMetadataBeforeExit, END_SESSIONS_TIMEOUT);
    synchronized (this) {
      open.keySet().forEach(fs -> stopVolume(fs, true));
    }
    var unused =
        sessionsEnded
            .handle((done, failure) -> true)
            .completeOnTimeout(false, END_SESSIONS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .join();
    replacedSessions.forEach(replacedSession -> stopSessionActor(replacedSession.session()));
    streams.close();
    unsynced.close();
    sessions.ifPresent(SessionHeartbeatSender::close);
    remote.ifPresent(RemoteClusterConnection::close);
    clock.close();
  }
}
