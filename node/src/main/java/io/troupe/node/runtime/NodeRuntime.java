package io.troupe.node.runtime;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.DirectoryCommand;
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
import io.troupe.actors.metrics.ClientActivity;
import io.troupe.actors.security.Security;
import io.troupe.actors.stream.StreamSettings;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.fuse.FuseMount;
import io.troupe.fuse.FuseSettings;
import io.troupe.gateway.client.Consistency;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.gate.Gate;
import io.troupe.gateway.journal.JournalDirectory;
import io.troupe.gateway.relay.DirectRequests;
import io.troupe.gateway.relay.GatewayActor;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.MrcRole;
import io.troupe.node.config.Part;
import io.troupe.node.metrics.Metrics;
import io.troupe.node.metrics.QuotaReader;
import io.troupe.osd.OsdRole;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.Scrubber;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.ClusterSettings;
import io.troupe.sharding.DirectoryRole;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Hosting;
import io.troupe.sharding.Registry;
import io.troupe.sharding.directory.DirectoryStore;
import io.troupe.sharding.group.Groups;
import io.troupe.sharding.link.NodePort;
import io.troupe.sharding.link.RequestServer;
import io.troupe.sharding.security.Signer;
import io.troupe.sharding.security.Signpost;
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
  private static final Duration STOP_LIMIT = Duration.ofSeconds(30);

  private static final Duration READY_LIMIT = Duration.ofSeconds(30);
  private static final Duration DIRECTORY_LIMIT = Duration.ofSeconds(10);

  /** Well below the 10 s after which Prometheus abandons a scrape by default. */
  private static final Duration SCRAPE_LIMIT = Duration.ofSeconds(2);

  private static final Duration FOREVER = Duration.ofDays(10_000);

  private final DataDirectory data;
  private final NodeKeys keys;
  private final NodeOptions options;
  private final ActorSystem<SpawnProtocol.Command> system;
  private final Entities entities;
  private final Groups groups;
  private final Optional<OsdRole> osd;
  private final Optional<RequestServer> requests;
  private final Optional<TroupeClient> client;
  private final RangeCopier copier;
  private final Deque<FuseMount> mounts = new ArrayDeque<>();
  private final CompletableFuture<Optional<String>> ended;
  private Optional<Metrics> metrics = Optional.empty();

  private NodeRuntime(
      DataDirectory data,
      NodeKeys keys,
      NodeOptions options,
      ActorSystem<SpawnProtocol.Command> system,
      Entities entities,
      Groups groups,
      Optional<OsdRole> osd,
      Optional<RequestServer> requests,
      Optional<TroupeClient> client,
      RangeCopier copier,
      CompletableFuture<Optional<String>> ended) {
    this.ended = ended;
    this.entities = entities;
    this.groups = groups;
    this.data = data;
    this.keys = keys;
    this.options = options;
    this.system = system;
    this.osd = osd;
    this.requests = requests;
    this.client = client;
    this.copier = copier;
    system
        .getWhenTerminated()
        .thenRun(() -> ended.complete(Optional.of(Startup.whyEvicted(system, data.node()))));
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
            options.config().getString(DataDirectory.GIVE_UP));
    try {
      return start(options, data);
    } catch (IOException | InterruptedException | RuntimeException e) {
      data.close();
      Optional<String> damage = StoreWatch.damage(data.lsm(), e);
      if (damage.isPresent()) {
        throw new IOException(damage.get(), e);
      }
      throw e;
    }
  }

  private static NodeRuntime start(NodeOptions options, DataDirectory data)
      throws IOException, InterruptedException {
    Peers peers = new Peers(data.root());
    List<String> known = peers.read();
    String host = ListenAddress.of(options.config(), options.seeds(), known);
    Config config = withStore(options.config(), data, host);
    ClusterSettings settings =
        new ClusterSettings(
            host,
            config.getInt("troupe.node.port"),
            data.node(),
            options.roles(),
            options.seeds(),
            peers.places(),
            peers,
            config);
    // After a full outage, the other nodes may be started much later.
    Duration limit = known.isEmpty() ? config.getDuration("troupe.node.join-timeout") : FOREVER;
    NodeKeys keys = NodeKeys.of(options, data);
    Optional<ActorSystem<SpawnProtocol.Command>> system = Optional.empty();
    try {
      system = Optional.of(join(settings, keys, data, limit));
      return started(options, data, config, peers, keys, system.get());
    } catch (IOException | InterruptedException | RuntimeException e) {
      system.ifPresent(ActorSystem::terminate);
      keys.close();
      throw e;
    }
  }

  private static ActorSystem<SpawnProtocol.Command> join(
      ClusterSettings settings, NodeKeys keys, DataDirectory data, Duration limit)
      throws InterruptedException {
    long begun = System.nanoTime();
    try {
      return ClusterNode.start(
          settings,
          keys.security(),
          limit,
          first -> {
            openStore(first, data, settings.roles());
            try {
              keys.start(first);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    } catch (IllegalStateException e) {
      Optional<String> why =
          System.nanoTime() - begun < limit.toNanos()
              ? Optional.empty()
              : keys.whyRefused(settings.seeds());
      throw why.map(w -> new IllegalStateException("cannot join the cluster: " + w)).orElse(e);
    }
  }

  private static void openStore(ActorSystem<?> system, DataDirectory data, Set<Role> roles) {
    Store store = LsmStores.get(system).store();
    if (roles.contains(Role.DIR)) {
      // Fail here if the DIR's state is corrupt, because its entity would retry the read forever.
      var unused = DirectoryStore.isEmpty(system);
    }
    store.setVolunteers(CarryingThread::takeLast);
    boolean osd = roles.contains(Role.OSD);
    try {
      data.settle(osd, ObjectStore.isKnownTo(store));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static NodeRuntime started(
      NodeOptions options,
      DataDirectory data,
      Config config,
      Peers peers,
      NodeKeys keys,
      ActorSystem<SpawnProtocol.Command> system)
      throws IOException, InterruptedException {
    Optional<OsdRole> osd =
        options.roles().contains(Role.OSD)
            ? Optional.of(OsdRole.open(system, data.objects(), OsdId.of(data.node())))
            : Optional.empty();
    CompletableFuture<Optional<String>> ended = new CompletableFuture<>();
    StoreWatch store =
        new StoreWatch(
            LsmStores.get(system).store(), data.lsm(), why -> ended.complete(Optional.of(why)));
    DirectoryRole directory = new DirectoryRole(system);
    List<Hosting<?>> hostings = new ArrayList<>();
    if (options.roles().contains(Role.DIR)) {
      hostings.add(directory.hosting());
    }
    Optional<MrcRole> mrc =
        options.roles().contains(Role.MRC) ? Optional.of(new MrcRole(system)) : Optional.empty();
    mrc.ifPresent(m -> hostings.addAll(m.hostings()));
    osd.ifPresent(o -> hostings.add(o.hosting()));
    AtomicReference<@Nullable StreamEndpoint> endpoint = new AtomicReference<>();
    AtomicInteger requestPort = new AtomicInteger();
    DiskLoad load = new DiskLoad(Path.of("/proc/self/io"), System::nanoTime);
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
                    keys.officePort(),
                    store,
                    load),
            hostings);
    directory.started(all);
    Groups groups = Groups.start(system, data.node(), all, LsmStores.get(system).store());
    boolean keepsDirectory = directory.isReplicated() && options.roles().contains(Role.DIR);
    if (keepsDirectory) {
      // No timeout: a new cluster waits for the operator to start the other nodes.
      Startup.await(system, data.node(), directory.takePart(all, groups));
    }
    mrc.ifPresent(m -> m.started(all, groups));
    osd.ifPresent(o -> o.started(all, groups, StreamSettings.of(system)));
    Signer signer = Signer.start(system, data.node());
    osd.ifPresent(
        o ->
            endpoint.set(
                o.serve(
                    all,
                    StreamSettings.of(system),
                    config.getString("troupe.node.host"),
                    signer::secret)));
    RangeCopier copier = new RangeCopier(system, all);
    osd.ifPresent(o -> o.copiesBy(copier::copy));
    Optional<TroupeClient> client = Optional.empty();
    // Every node runs this cheap actor, so that the command line can connect to any node.
    ActorRef<RelayCommand> gateway =
        system.systemActorOf(
            GatewayActor.create(all),
            GatewayActor.NAME,
            DispatcherSelector.fromConfig("troupe.dispatchers.metadata"));
    Security security = keys.security();
    Optional<RequestServer> requests =
        DirectRequests.serve(system, data.node(), all, gateway, Gate.start(system, all, signer));
    requests.ifPresent(
        r -> {
          requestPort.set(r.port());
          security
              .key()
              .ifPresent(key -> security.tellGuests(new Signpost(data.node(), r.port()).encode()));
          system.getWhenTerminated().thenRun(r::close); // also if this start fails
        });
    if (options.roles().contains(Role.GATEWAY)) {
      client = Optional.of(TroupeClient.inProcess(system, all));
    }
    // After a full outage, the node also waits for the operator to start a majority.
    boolean wasMember = !peers.read().isEmpty();
    Startup.awaitRegistered(
        system, data.node(), osd.isPresent(), keepsDirectory || wasMember ? FOREVER : READY_LIMIT);
    peers.follow(Cluster.get(system.classicSystem()));
    LOG.info(
        "node={} roles={} address={} event=started",
        data.node(),
        options.roles(),
        ClusterNode.addressOf(system));
    return new NodeRuntime(
            data, keys, options, system, all, groups, osd, requests, client, copier, ended)
        .withMetrics(config);
  }

  /**
   * Adds the store's settings, scaled to the disk so that empty log segments do not fill a small
   * one.
   */
  static Config withStore(Config config, DataDirectory data, String host) throws IOException {
    Map<String, Object> decided = new HashMap<>();
    decided.put("troupe.node.host", host);
    decided.put("lsm-journal.directory", data.lsm().toString());
    // Only the MRC's changes use interval durability.
    decided.put(
        "lsm-journal.store.sync-interval",
        MetadataDurability.syncInterval(config.getConfig("troupe.mrc")));
    long disk = java.nio.file.Files.getFileStore(data.root()).getTotalSpace();
    if (disk < 8L << 30) {
      decided.put("lsm-journal.store.wal-segment-size", "1MiB");
      decided.put("lsm-journal.store.memtable-size", "4MiB");
      decided.put("lsm-journal.store.table-size", "2MiB");
      decided.put("lsm-journal.store.reserve", Long.toString(Math.max(8L << 20, disk / 12)));
    }
    return ConfigFactory.parseMap(decided).withFallback(config);
  }

  /** Reports invalid settings before anything is started. */
  private static void checkSettings(NodeOptions options) {
    Set<Part> parts =
        EnumSet.of(Part.NODE, Part.SECURITY, Part.LEASES, Part.DIRECTORY, Part.DURABILITY);
    for (Role role : options.roles()) {
      parts.addAll(
          switch (role) {
            case DIR -> Set.of();
            case MRC -> Set.of(Part.METADATA);
            case OSD -> Set.of(Part.CONTENT, Part.STREAMS);
            case GATEWAY -> Set.of(Part.CLIENT, Part.STREAMS, Part.MOUNT);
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
      int officePort,
      StoreWatch store,
      DiskLoad load) {
    try {
      var disk = java.nio.file.Files.getFileStore(data.root());
      long capacity = osd.isPresent() ? osd.get().capacityBytes() : disk.getTotalSpace();
      // A node that cannot write must get no new files.
      long free = store.free(osd.isPresent() ? osd.get().freeBytes() : disk.getUsableSpace());
      // Advertise role osd only once the object stream is listening.
      List<Role> roles =
          options.roles().stream()
              .filter(r -> r != Role.OSD || endpoint.isPresent())
              .sorted()
              .toList();
      return new ServiceRecord(
          data.node(),
          roles,
          ClusterNode.addressOf(system),
          endpoint,
          capacity,
          free,
          Optional.of(Build.ofNodeStartedAt(Instant.ofEpochMilli(system.startTime()))),
          options.config().getString("troupe.node.zone"),
          osd.flatMap(OsdRole::onlyHere),
          osd.flatMap(OsdRole::filesOnlyHere),
          osd.map(o -> o.found().damagedObjects()).orElse(0),
          requestPort,
          osd.flatMap(OsdRole::whyItStays),
          osd.isPresent() ? load.mibPerSecond() : 0,
          officePort,
          osd.flatMap(OsdRole::storageFault));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot determine the free space of " + data.root(), e);
    }
  }

  /** Starts the metrics server if {@code troupe.node.metrics} is set. */
  private NodeRuntime withMetrics(Config config) {
    String address = config.getString("troupe.node.metrics");
    if (!address.isEmpty()) {
      Registry registry = Registry.get(system);
      Store store = LsmStores.get(system).store();
      metrics =
          Optional.of(
              Metrics.serve(
                  address,
                  new Metrics.Sources(
                      node(),
                      registry::view,
                      () -> partitions(SCRAPE_LIMIT),
                      store::stats,
                      () -> behind().partitions(),
                      () -> osd.map(OsdRole::found).orElse(Scrubber.Found.NOTHING),
                      () -> osd.map(OsdRole::readsForOthers).orElse(0L),
                      ClientActivity.of(system).orElseThrow(),
                      new QuotaReader(registry, entities, SCRAPE_LIMIT)::read)));
    }
    return this;
  }

  public NodeId node() {
    return data.node();
  }

  /** Returns how far this node lags in its replicated groups. */
  public Behind behind() {
    return Behind.of(Registry.get(system).view(), node(), groups.progress());
  }

  /** Returns the replica sets that this node belongs to or is joining. */
  public Set<Integer> sets() {
    return Registry.get(system).view().setsOf(node()).stream()
        .map(OsdSet::number)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the sets in which this node's replica is complete, according to the masters' latest
   * reports. Empty if the DIR does not answer.
   */
  public Set<Integer> wholeSets() {
    return partitions(DIRECTORY_LIMIT).stream()
        .filter(p -> p.members().stream().anyMatch(m -> m.node().equals(node()) && m.isWhole()))
        .map(p -> OsdSet.ofLog(p.partition()))
        .filter(set -> set != 0)
        .collect(Collectors.toSet());
  }

  /** The masters' latest reports to the DIR; empty if the DIR does not answer in time. */
  private List<PartitionStatus> partitions(Duration limit) {
    CompletionStage<Result<List<PartitionStatus>>> reply =
        entities.ask(DirectoryCommand.GetPartitions::new, limit);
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
  public boolean keepsWithOthers() {
    return !groups.progress().isEmpty();
  }

  public String address() {
    return ClusterNode.addressOf(system);
  }

  /**
   * Completes when the node needs to be closed without a request: with the reason after a failure,
   * or empty when its last mount is gone.
   */
  public CompletionStage<Optional<String>> whenEnded() {
    return ended;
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
    if (Registry.get(system).view().volume(name).isPresent()) {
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
        client().shelf(fs.volume(), options.data().resolve("backlogs")),
        options.config().getBoolean("troupe.fuse.defer"));
    fs.keepWritesIn(
        new JournalDirectory(options.data().resolve("backlogs"), fs.volume()),
        options.config().getBoolean("troupe.fuse.write-back"));
    FuseSettings settings = FuseSettings.parse(options.config().getConfig("troupe.fuse"), volume);
    FuseMount mount;
    try {
      mount = FuseMount.mount(fs, directory, settings);
    } catch (IOException | RuntimeException e) {
      fs.close();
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
  public void endWhenUnmounted() {
    var unused =
        CompletableFuture.allOf(
                mounts.stream()
                    .map(m -> m.onUnmounted().toCompletableFuture())
                    .toArray(CompletableFuture<?>[]::new))
            .whenComplete((nothing, failure) -> ended.complete(Optional.empty()));
  }

  private static <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get(READY_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | CompletionException e) {
      throw e.getCause() instanceof RuntimeException r ? r : new IllegalStateException(e);
    } catch (TimeoutException e) {
      throw new IllegalStateException("no answer within " + READY_LIMIT.toSeconds() + " s", e);
    }
  }

  @Override
  public void close() {
    ended.complete(Optional.empty());
    metrics.ifPresent(Metrics::close);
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
    NodePort.of(system).ifPresent(NodePort::stopServing);
    requests.ifPresent(RequestServer::close); // clients now use other nodes
    try {
      if (!ClusterNode.stop(system, STOP_LIMIT)) {
        LOG.warn("node={} event=stop-incomplete", data.node());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // Both stores have closed with the system, unless its shutdown has not finished.
    osd.ifPresent(OsdRole::close);
    try (data) {
      LsmStores.get(system).store().close();
    } catch (IOException | UncheckedIOException e) {
      LOG.warn("node={} event=close-failed", data.node(), e);
    }
    LOG.info("node={} event=stopped", data.node());
  }
}
