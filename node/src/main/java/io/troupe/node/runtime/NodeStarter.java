package io.troupe.node.runtime;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.mrc.MrcRole;
import io.troupe.node.authorization.ClientConnectionHandlerFactory;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.login.NodePlugins;
import io.troupe.node.relay.ClientRequestDispatcher;
import io.troupe.node.relay.RequestForwardingActor;
import io.troupe.osd.OsdRole;
import io.troupe.osd.store.ObjectStore;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.HostedEntitySpec;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.PeerLinks;
import io.troupe.sharding.compat.LegacyRequestServer;
import io.troupe.sharding.compat.PortDiscoveryReply;
import io.troupe.sharding.directory.DirServiceRole;
import io.troupe.sharding.directory.LocalClusterCatalogReader;
import io.troupe.sharding.group.ReplicationGroupHost;
import io.troupe.sharding.joining.ClusterJoinSettings;
import io.troupe.sharding.joining.ClusterJoiner;
import io.troupe.sharding.joining.ClusterMemberLifecycle;
import io.troupe.sharding.security.CapabilitySigner;
import io.troupe.transport.ObjectStreamSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SpawnProtocol;
import org.apache.pekko.cluster.Cluster;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a node: opens its data directory, joins the cluster, and starts the roles in dependency
 * order.
 */
final class NodeStarter {
  /** Operators see one logger for the whole life of a node. */
  private static final Logger LOG = LoggerFactory.getLogger(NodeRuntime.class);

  private static final Duration FOREVER = Duration.ofDays(10_000);

  private NodeStarter() {}

  /** See {@link NodeRuntime#start}. */
  static NodeRuntime start(NodeOptions options) throws IOException, InterruptedException {
    checkSettings(options);
    DataDiskGuard disk = DataDiskGuard.ofThisMachine(options.config());
    disk.requireMounted(options.data());
    DataDirectory data =
        DataDirectory.open(
            options.data(),
            options.roles().contains(Role.OSD),
            options.config().getString(DataDirectory.ACCEPT_LOSS_SETTING));
    try {
      disk.record(data.root());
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
        StartupWaiter.failIfBeingEvicted(created.join(), data.node(), NodeRuntime.STOP_TIMEOUT);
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
      ClusterViewCache.get(system)
          .assumeDirMembers(LocalClusterCatalogReader.recordedMembers(system, data.node()));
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
            ClientRequestEnvelope.RECEIVER,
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
    // A DIR that is in the cluster may just be busy with other nodes that join.
    boolean hasDir =
        Cluster.get(system.classicSystem()).state().getAllRoles().contains(Role.DIR.label());
    Duration firstStart = hasDir ? ClusterJoiner.ADMISSION_LIMIT : NodeRuntime.READY_TIMEOUT;
    StartupWaiter.awaitRegistered(
        system, data.node(), hostsReplicatedDir || wasMember ? FOREVER : firstStart);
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
    long disk = Files.getFileStore(data.root()).getTotalSpace();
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

  private static NodeRegistration describe(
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
      var disk = Files.getFileStore(data.root());
      long capacity = osd.isPresent() ? osd.get().capacityBytes() : disk.getTotalSpace();
      // A node that cannot write must get no new files.
      long free =
          store.availableBytes(osd.isPresent() ? osd.get().freeBytes() : disk.getUsableSpace());
      return new NodeRegistration(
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
          osd.flatMap(OsdRole::storageFault),
          PeerLinks.get(system).broken());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot determine the free space of " + data.root(), e);
    }
  }
}
