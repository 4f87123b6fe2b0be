package io.troupe.node.runtime;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.stream.ObjectStreamSettings;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.fuse.FuseMount;
import io.troupe.fuse.FuseSettings;
import io.troupe.gateway.authorization.ClientConnectionHandlerFactory;
import io.troupe.gateway.client.Consistency;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.journal.WriteJournalDirectory;
import io.troupe.gateway.relay.ClientRequestDispatcher;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.gateway.relay.RequestForwardingActor;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.MrcRole;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.login.NodePlugins;
import io.troupe.node.metrics.MetricsServer;
import io.troupe.node.metrics.QuotaMetricsFetcher;
import io.troupe.osd.OsdRole;
import io.troupe.osd.cache.CacheCounters;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.osd.store.ObjectStore;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.HostedEntitySpec;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.directory.DirServiceRole;
import io.troupe.sharding.directory.LocalClusterCatalogReader;
import io.troupe.sharding.group.ReplicationGroupHost;
import io.troupe.sharding.joining.ClusterJoinSettings;
import io.troupe.sharding.joining.ClusterMemberLifecycle;
import io.troupe.sharding.joining.NodeEvictedException;
import io.troupe.sharding.link.LegacyRequestServer;
import io.troupe.sharding.link.NodeConnectionListener;
import io.troupe.sharding.security.CapabilitySigner;
import io.troupe.sharding.security.PortDiscoveryReply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SpawnProtocol;
import org.apache.pekko.cluster.Cluster;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node. Its components start in dependency order and stop in reverse. Mounts stop first,
 * so that their last writes still find all services running.
 */
public final class NodeRuntime implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeRuntime.class);

  /** On a busy machine, two phases of Pekko's shutdown may each run into their timeout of 10 s. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration READY_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration DIR_TIMEOUT = Duration.ofSeconds(10);

  /** Well below the 10 s after which Prometheus abandons a scrape by default. */
  private static final Duration SCRAPE_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration FOREVER = Duration.ofDays(10_000);

  private final DataDirectory data;
  private final NodeCertificateServices keys;
  private final NodeOptions options;
  private final ActorSystem<SpawnProtocol.Command> system;
  private final Entities entities;
  private final ReplicationGroupHost replicationGroupHost;
  private final Optional<OsdRole> osd;
  private final Optional<LegacyRequestServer> requests;
  private final Optional<TroupeClient> client;
  private final ServerSideCopier copier;
  private final Deque<FuseMount> mounts = new ArrayDeque<>();
  private final CompletableFuture<Optional<String>> ended;
  private final MountBufferFiles bufferFiles;
  private Optional<MetricsServer> metrics = Optional.empty();

  private NodeRuntime(
      DataDirectory data,
      NodeCertificateServices keys,
      NodeOptions options,
      ActorSystem<SpawnProtocol.Command> system,
      Entities entities,
      ReplicationGroupHost replicationGroupHost,
      Optional<OsdRole> osd,
      Optional<LegacyRequestServer> requests,
      Optional<TroupeClient> client,
      ServerSideCopier copier,
      CompletableFuture<Optional<String>> ended) {
    this.ended = ended;
    this.entities = entities;
    this.replicationGroupHost = replicationGroupHost;
    this.data = data;
    this.keys = keys;
    this.options = options;
    this.system = system;
    this.osd = osd;
    this.requests = requests;
    this.client = client;
    this.copier = copier;
    this.bufferFiles = new MountBufferFiles(options.data().resolve("backlogs"));
    system
        .getWhenTerminated()
        .thenRun(
            () -> ended.complete(Optional.of(StartupWaiter.evictionReason(system, data.node()))));
  }

  /**
   * Starts the roles and returns when the node is registered.
   *
   * @throws IOException if the data directory cannot be used
   * @throws IllegalStateException if the node cannot join, or the DIR does not answer
   */
  public static NodeRuntime start(NodeOptions options) throws IOException, InterruptedException {
    checkSettings(options);
    DataDirectory data =
        DataDirectory.open(
            options.data(),
            options.roles().contains(Role.OSD),
            options.config().getString(DataDirectory.ACCEPT_LOSS_SETTING));
    try {
      return start(options, data);
    } catch (IOException | InterruptedException | RuntimeException e) {
      data.close();
      Optional<String> damage = LsmStoreHealthMonitor.corruptionMessage(data.lsm(), e);
      if (damage.isPresent()) {
        throw new IOException(damage.get(), e);
      }
      throw e;
    }
  }

  private static NodeRuntime start(NodeOptions options, DataDirectory data)
      throws IOException, InterruptedException {
    ClusterPeerStore clusterPeerStore = new ClusterPeerStore(data.root());
    List<String> known = clusterPeerStore.read();
    String host = ListenAddressResolver.resolve(options.config(), options.seeds(), known);
    Config config = withStore(options.config(), data, host);
    ClusterJoinSettings settings =
        new ClusterJoinSettings(
            host,
            config.getInt("troupe.node.port"),
            data.node(),
            options.roles(),
            options.seeds(),
            clusterPeerStore.discoveryAddresses(),
            clusterPeerStore,
            config);
    // After a full outage, the other nodes may be started much later.
    Duration limit = known.isEmpty() ? config.getDuration("troupe.node.join-timeout") : FOREVER;
    // A broken plug-in prevents the start, as an invalid setting does.
    NodePlugins plugins =
        NodePlugins.load(options.config(), NodeCertificateServices.servesLogins(options));
    plugins.loaded().stream()
        .filter(p -> !p.isBuiltIn())
        .forEach(
            p ->
                LOG.info(
                    "kind={} policy={} source={} hash={} event=plugin-loaded",
                    p.kind().label(),
                    p.name(),
                    p.source(),
                    p.hash()));
    NodeCertificateServices keys = NodeCertificateServices.of(options, data, plugins);
    CompletableFuture<ActorSystem<?>> created = new CompletableFuture<>();
    try {
      return startRoles(
          options,
          data,
          config,
          clusterPeerStore,
          keys,
          join(settings, keys, plugins.registry(), data, limit, created::complete));
    } catch (IOException | InterruptedException | RuntimeException e) {
      var unused = created.thenAccept(ActorSystem::terminate);
      keys.close();
      if (created.isDone() && !(e instanceof InterruptedException)) {
        StartupWaiter.failIfBeingEvicted(created.join(), data.node(), STOP_TIMEOUT);
      }
      throw e;
    }
  }

  private static ActorSystem<SpawnProtocol.Command> join(
      ClusterJoinSettings settings,
      NodeCertificateServices keys,
      PolicyRegistry policies,
      DataDirectory data,
      Duration limit,
      Consumer<ActorSystem<?>> onCreated)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    try {
      return ClusterMemberLifecycle.start(
          settings,
          keys.security(),
          policies,
          limit,
          first -> {
            onCreated.accept(first);
            openStore(first, data, settings.roles());
            try {
              keys.start(first);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    } catch (IllegalStateException e) {
      Optional<String> reason =
          System.nanoTime() - startNanos < limit.toNanos()
              ? Optional.empty()
              : keys.refusalReason(settings.seeds());
      throw reason.map(w -> new IllegalStateException("cannot join the cluster: " + w)).orElse(e);
    }
  }

  private static void openStore(ActorSystem<?> system, DataDirectory data, Set<Role> roles) {
    Store store = LsmStores.get(system).store();
    if (roles.contains(Role.DIR)) {
      // Fail here if the DIR's state is corrupt, because its entity would retry the read forever.
      var unused = LocalClusterCatalogReader.isEmpty(system);
    }
    store.setVolunteers(CallerRunsThread::tryEnqueueBlocking);
    boolean osd = roles.contains(Role.OSD);
    try {
      data.recordOwnership(osd, ObjectStore.hasEntriesIn(store));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static NodeRuntime startRoles(
      NodeOptions options,
      DataDirectory data,
      Config config,
      ClusterPeerStore clusterPeerStore,
      NodeCertificateServices keys,
      ActorSystem<SpawnProtocol.Command> system)
      throws IOException, InterruptedException {
    Optional<OsdRole> osd =
        options.roles().contains(Role.OSD)
            ? Optional.of(OsdRole.open(system, data.objects(), OsdId.of(data.node())))
            : Optional.empty();
    CompletableFuture<Optional<String>> ended = new CompletableFuture<>();
    LsmStoreHealthMonitor store =
        new LsmStoreHealthMonitor(
            LsmStores.get(system).store(),
            data.lsm(),
            reason -> ended.complete(Optional.of(reason)));
    DirServiceRole directory = new DirServiceRole(system);
    List<HostedEntitySpec<?>> hostings = new ArrayList<>();
    if (options.roles().contains(Role.DIR)) {
      hostings.add(directory.hosting(data.node()));
    }
    Optional<MrcRole> mrc =
        options.roles().contains(Role.MRC) ? Optional.of(new MrcRole(system)) : Optional.empty();
    mrc.ifPresent(m -> hostings.addAll(m.hostings()));
    osd.ifPresent(o -> hostings.add(o.hosting()));
    AtomicReference<@Nullable StreamEndpoint> endpoint = new AtomicReference<>();
    AtomicInteger requestPort = new AtomicInteger();
    DiskThroughputMeter load = new DiskThroughputMeter(Path.of("/proc/self/io"), System::nanoTime);
    Entities all =
        Entities.start(
            system,
            data.node(),
            () ->
                describe(
                    options,
                    data,
                    system,
                    osd,
                    Optional.ofNullable(endpoint.get()),
                    requestPort.get(),
                    keys.caPort(),
                    store,
                    load),
            hostings);
    directory.started(all);
    ReplicationGroupHost replicationGroupHost =
        ReplicationGroupHost.start(system, data.node(), all, LsmStores.get(system).store());
    boolean hostsReplicatedDir = directory.isReplicated() && options.roles().contains(Role.DIR);
    if (hostsReplicatedDir) {
      // No timeout: a new cluster waits for the operator to start the other nodes.
      StartupWaiter.await(system, data.node(), directory.participate(all, replicationGroupHost));
    }
    mrc.ifPresent(m -> m.started(all, replicationGroupHost));
    osd.ifPresent(o -> o.started(all, replicationGroupHost, ObjectStreamSettings.of(system)));
    CapabilitySigner signer = CapabilitySigner.start(system, data.node());
    osd.ifPresent(
        o ->
            endpoint.set(
                o.serve(
                    all,
                    ObjectStreamSettings.of(system),
                    config.getString("troupe.node.host"),
                    signer::secret)));
    // An eviction may have closed the OSD before it began to listen.
    osd.ifPresent(o -> system.getWhenTerminated().thenRun(o::stopServing));
    ServerSideCopier copier = new ServerSideCopier(system, all);
    system.getWhenTerminated().thenRun(copier::close); // also if this start fails

    osd.ifPresent(o -> o.setCopyRangeHandler(copier::copy));

    // Every node runs this cheap actor, so that the command line can connect to any node.
    ActorRef<ClientRequestEnvelope> gateway =
        system.systemActorOf(
            RequestForwardingActor.create(all),
            RequestForwardingActor.NAME,
            DispatcherSelector.fromConfig("troupe.dispatchers.metadata"));
    TlsContext tlsContext = keys.security();
    Optional<LegacyRequestServer> requests =
        ClientRequestDispatcher.serve(
            system,
            data.node(),
            all,
            gateway,
            ClientConnectionHandlerFactory.start(system, all, signer));
    requests.ifPresent(
        r -> {
          requestPort.set(r.port());
          tlsContext
              .key()
              .ifPresent(
                  tlsCredentials ->
                      tlsContext.setDiscoveryReply(
                          new PortDiscoveryReply(data.node(), r.port()).encode()));
          system.getWhenTerminated().thenRun(r::close); // also if this start fails
        });

    // After a full outage, the node also waits for the operator to start a majority.
    boolean wasMember = !clusterPeerStore.read().isEmpty();
    StartupWaiter.awaitRegistered(
        system, data.node(), hostsReplicatedDir || wasMember ? FOREVER : READY_TIMEOUT);
    Optional<TroupeClient> client =
        options.roles().contains(Role.GATEWAY)
            ? Optional.of(TroupeClient.inProcess(system, all))
            : Optional.empty();
    osd.ifPresent(o -> FreeSpaceReporter.start(system, o));
    DataFormatUpgrader.start(system, data.root());
    clusterPeerStore.track(Cluster.get(system.classicSystem()));
    LOG.info(
        "node={} roles={} address={} event=started",
        data.node(),
        options.roles(),
        NodeAddresses.addressOf(system));
    return new NodeRuntime(
            data,
            keys,
            options,
            system,
            all,
            replicationGroupHost,
            osd,
            requests,
            client,
            copier,
            ended)
        .withMetrics(config);
  }

  /**
   * Adds the store's settings, scaled to the disk so that empty log segments do not fill a small
   * one.
   */
  static Config withStore(Config config, DataDirectory data, String host) throws IOException {
    Map<String, Object> overrides = new HashMap<>();
    overrides.put("troupe.node.host", host);
    overrides.put("lsm-journal.directory", data.lsm().toString());
    // Only the MRC's changes use interval durability.
    overrides.put(
        "lsm-journal.store.sync-interval",
        MetadataDurability.syncInterval(config.getConfig("troupe.mrc")));
    long disk = java.nio.file.Files.getFileStore(data.root()).getTotalSpace();
    if (disk < 8L << 30) {
      overrides.put("lsm-journal.store.wal-segment-size", "1MiB");
      overrides.put("lsm-journal.store.memtable-size", "4MiB");
      overrides.put("lsm-journal.store.table-size", "2MiB");
      overrides.put("lsm-journal.store.reserve", Long.toString(Math.max(8L << 20, disk / 12)));
    }
    return ConfigFactory.parseMap(overrides).withFallback(config);
  }

  /** Reports invalid settings before anything is started. */
  private static void checkSettings(NodeOptions options) {
    Set<SettingsSection> parts =
        EnumSet.of(
            SettingsSection.NODE,
            SettingsSection.SECURITY,
            SettingsSection.LEASES,
            SettingsSection.DIRECTORY,
            SettingsSection.DURABILITY);
    for (Role role : options.roles()) {
      parts.addAll(
          switch (role) {
            case DIR -> Set.of();
            case MRC -> Set.of(SettingsSection.METADATA);
            case OSD -> Set.of(SettingsSection.CONTENT, SettingsSection.STREAMS);
            case GATEWAY ->
                Set.of(SettingsSection.CLIENT, SettingsSection.STREAMS, SettingsSection.MOUNT);
          });
    }
    parts.forEach(p -> p.check(options.config()));
  }

  private static ServiceRecord describe(
      NodeOptions options,
      DataDirectory data,
      ActorSystem<?> system,
      Optional<OsdRole> osd,
      Optional<StreamEndpoint> endpoint,
      int requestPort,
      int caPort,
      LsmStoreHealthMonitor store,
      DiskThroughputMeter load) {
    try {
      var disk = java.nio.file.Files.getFileStore(data.root());
      long capacity = osd.isPresent() ? osd.get().capacityBytes() : disk.getTotalSpace();
      // A node that cannot write must get no new files.
      long free =
          store.availableBytes(osd.isPresent() ? osd.get().freeBytes() : disk.getUsableSpace());
      return new ServiceRecord(
          data.node(),
          options.roles().stream().sorted().toList(),
          NodeAddresses.addressOf(system),
          endpoint,
          capacity,
          free,
          Optional.of(Build.ofNodeStartedAt(Instant.ofEpochMilli(system.startTime()))),
          options.config().getString("troupe.node.zone"),
          osd.flatMap(OsdRole::unreplicatedBytes),
          osd.flatMap(OsdRole::unreplicatedFiles),
          osd.map(o -> o.scrubResults().damagedObjects()).orElse(0),
          requestPort,
          osd.flatMap(OsdRole::drainBlockedReason),
          osd.isPresent() ? load.mibPerSecond() : 0,
          caPort,
          osd.flatMap(OsdRole::storageFault));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot determine the free space of " + data.root(), e);
    }
  }

  /** Starts the metrics server if {@code troupe.node.metrics} is set. */
  private NodeRuntime withMetrics(Config config) {
    String address = config.getString("troupe.node.metrics");
    if (!address.isEmpty()) {
      ClusterViewCache dirViewCache = ClusterViewCache.get(system);
      Store store = LsmStores.get(system).store();
      metrics =
          Optional.of(
              MetricsServer.serve(
                  address,
                  new MetricsServer.Sources(
                      node(),
                      dirViewCache::view,
                      () -> partitions(SCRAPE_TIMEOUT),
                      store::stats,
                      () -> catchUpStatus().partitions(),
                      () ->
                          osd.map(OsdRole::scrubResults)
                              .orElse(BackgroundDataScrubber.ScrubStats.NOTHING),
                      () -> osd.map(OsdRole::redirectedReadsServed).orElse(0L),
                      ClientOperationMetrics.of(system).orElseThrow(),
                      new QuotaMetricsFetcher(dirViewCache, entities, SCRAPE_TIMEOUT)::read,
                      () -> osd.map(OsdRole::codingStatus).orElse(Map.of()),
                      osd.map(OsdRole::cacheCounters).orElseGet(CacheCounters::new))));
    }
    return this;
  }

  public NodeId node() {
    return data.node();
  }

  /** Returns how far this node lags in its replicated groups. */
  public NodeCatchUpStatus catchUpStatus() {
    return NodeCatchUpStatus.of(
        ClusterViewCache.get(system).view(), node(), replicationGroupHost.progress());
  }

  /** Returns the replica sets that this node belongs to or is joining. */
  public Set<Integer> assignedSets() {
    return ClusterViewCache.get(system).view().setsOf(node()).stream()
        .map(OsdSet::number)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the sets in which this node's replica is complete, according to the masters' latest
   * reports. Empty if the DIR does not answer.
   */
  public Set<Integer> completeSets() {
    return partitions(DIR_TIMEOUT).stream()
        .filter(p -> p.members().stream().anyMatch(m -> m.node().equals(node()) && m.isWhole()))
        .map(p -> OsdSet.ofLog(p.partition()))
        .filter(set -> set != 0)
        .collect(Collectors.toSet());
  }

  /** The masters' latest reports to the DIR; empty if the DIR does not answer in time. */
  private List<PartitionStatus> partitions(Duration limit) {
    CompletionStage<Result<List<PartitionStatus>>> reply =
        entities.ask(DirServiceCommand.GetPartitions::new, limit);
    try {
      return reply.toCompletableFuture().get(limit.toMillis(), TimeUnit.MILLISECONDS)
              instanceof Result.Ok<List<PartitionStatus>>(List<PartitionStatus> all)
          ? all
          : List.of();
    } catch (ExecutionException | TimeoutException e) {
      return List.of();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }

  /** Whether this node is a member of any replicated group. */
  public boolean isInReplicatedGroup() {
    return !replicationGroupHost.progress().isEmpty();
  }

  public String address() {
    return NodeAddresses.addressOf(system);
  }

  /**
   * Completes when the node needs to be closed without a request: with the reason after a failure,
   * or empty when its last mount is gone.
   */
  public CompletionStage<Optional<String>> whenTerminated() {
    return ended;
  }

  /** Whether the node has terminated because the cluster evicted it, so that it can join again. */
  public boolean wasEvicted() {
    return ended.getNow(Optional.empty()).equals(Optional.of(NodeEvictedException.MESSAGE));
  }

  /**
   * If an eviction is stopping the node, waits until {@link #wasEvicted} shows it. Calls fail from
   * the beginning of that shutdown, with errors that do not name the cause.
   */
  public void awaitPendingEviction() {
    if (StartupWaiter.isBeingEvicted(system)) {
      var unused =
          ended
              .copy()
              .completeOnTimeout(Optional.empty(), STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
              .join();
    }
  }

  ActorSystem<?> system() {
    return system;
  }

  /**
   * Returns the node's own client, which closes with the node.
   *
   * @throws IllegalStateException if the node has no role gateway
   */
  public TroupeClient client() {
    return client.orElseThrow(
        () -> new IllegalStateException("this node does not have the gateway role"));
  }

  /**
   * Creates a volume with the default settings unless one of that name exists. Its root directory
   * belongs to the user of this process.
   */
  public void makeVolumeIfMissing(String name) throws InterruptedException {
    if (ClusterViewCache.get(system).view().volume(name).isPresent()) {
      return;
    }
    Config c = options.config().getConfig("troupe.volume");
    StripingPolicy striping =
        new StripingPolicy(Math.toIntExact(c.getBytes("object-size")), c.getInt("width"));
    ProcessUser user = ProcessUser.current();
    try {
      await(
          client()
              .admin()
              .createVolume(
                  name,
                  new VolumePolicy(striping, 0755, user.uid(), user.gid()),
                  OptionalInt.empty(),
                  c.getInt("partitions")));
    } catch (FsException e) {
      if (e.errno() != Errno.EEXIST) {
        throw e;
      }
    }
  }

  /** Mounts a volume on a directory, until the node stops or somebody unmounts it. */
  public void mount(String volume, Path directory, Consistency consistency)
      throws IOException, InterruptedException {
    VolumeFileSystem fs = await(client().openFileSystem(volume, consistency));
    fs.keepBacklogsIn(
        bufferFiles.trackQueues(client().shelf(fs.volume(), bufferFiles.directory())),
        options.config().getBoolean("troupe.fuse.metadata-write-back"));
    fs.keepWritesIn(
        bufferFiles.trackJournals(new WriteJournalDirectory(bufferFiles.directory(), fs.volume())),
        options.config().getBoolean("troupe.fuse.write-back"));
    FuseSettings settings = FuseSettings.parse(options.config().getConfig("troupe.fuse"), volume);
    FuseMount mount;
    try {
      mount = FuseMount.mount(fs, directory, settings);
    } catch (IOException | RuntimeException e) {
      fs.close();
      fs.giveUp(); // releases the files of earlier mounts for the next attempt
      throw e;
    }
    mounts.push(mount);
    var unused =
        mount
            .onUnmounted()
            .thenRun(
                () -> {
                  fs.close();
                  LOG.info("mount={} event=unmounted", directory);
                });
  }

  /** Makes the node terminate once all its volumes are unmounted. */
  public void terminateWhenUnmounted() {
    var unused =
        CompletableFuture.allOf(
                mounts.stream()
                    .map(m -> m.onUnmounted().toCompletableFuture())
                    .toArray(CompletableFuture<?>[]::new))
            .whenComplete((nothing, failure) -> ended.complete(Optional.empty()));
  }

  /** Fails when the node ends, because the timers of a terminated system never fire. */
  private <T> T await(CompletionStage<T> stage) throws InterruptedException {
    CompletableFuture<T> result = stage.toCompletableFuture();
    try {
      var unused =
          CompletableFuture.anyOf(result, ended)
              .get(READY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      if (!result.isDone()) {
        throw new IllegalStateException(ended.join().orElse("this node has stopped"));
      }
      return result.join();
    } catch (ExecutionException | CompletionException e) {
      throw e.getCause() instanceof RuntimeException r ? r : new IllegalStateException(e);
    } catch (TimeoutException e) {
      throw new IllegalStateException("no answer within " + READY_TIMEOUT.toSeconds() + " s", e);
    }
  }

  @Override
  public void close() {
    ended.complete(Optional.empty());
    metrics.ifPresent(MetricsServer::close);
    while (!mounts.isEmpty()) {
      try {
        mounts.pop().close();
      } catch (IOException e) {
        LOG.warn("event=unmount-failed", e);
      }
    }
    client.ifPresent(TroupeClient::close);
    copier.close();
    keys.close();
    osd.ifPresent(OsdRole::stopServing);
    NodeConnectionListener.of(system).ifPresent(NodeConnectionListener::stopServing);
    requests.ifPresent(LegacyRequestServer::close); // clients now use other nodes
    try {
      if (!ClusterMemberLifecycle.stop(system, STOP_TIMEOUT)) {
        LOG.warn("node={} event=stop-incomplete", data.node());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // The port and both stores have closed with the system, unless its shutdown has not finished.
    NodeConnectionListener.of(system).ifPresent(NodeConnectionListener::close);
    osd.ifPresent(OsdRole::close);
    try (data) {
      LsmStores.get(system).store().close();
    } catch (IOException | UncheckedIOException e) {
      LOG.warn("node={} event=close-failed", data.node(), e);
    }
    if (wasEvicted()) {
      try {
        bufferFiles.abandon();
      } catch (IOException e) {
        throw new UncheckedIOException(
            "cannot hand over the buffered changes in "
                + bufferFiles.directory()
                + "; restart this node",
            e);
      }
    }
    LOG.info("node={} event=stopped", data.node());
  }
}
