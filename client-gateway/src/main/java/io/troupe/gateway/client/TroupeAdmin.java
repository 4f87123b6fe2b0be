package io.troupe.gateway.client;

import static io.troupe.gateway.client.TroupeClient.unwrap;

import com.typesafe.config.Config;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.metrics.NodeActivity;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.FileScanPage;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.actors.volume.LostAndFoundDirectory;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.gateway.fs.VolumeFeatureSwitch;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.SuspendExcludingClock;
import io.troupe.gateway.rpc.UpgradeRequired;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.annotation.InternalApi;

/**
 * The calls of {@link TroupeClient} that only the DIR answers: status, volumes and membership. They
 * need no sessions and no object streams, so a short-lived program connects much faster with this
 * class. Asynchronous and thread-safe; stages fail with an {@link FsException}.
 */
public final class TroupeAdmin implements AutoCloseable {
  /** How long an MRC may take to answer. */
  private static final Duration MRC_TIMEOUT = Duration.ofSeconds(5);

  private final ClusterRpcClient cluster;
  private final Config config;
  private final SuspendExcludingClock clock;
  private final Runnable disconnect;
  private final CodingRpcClient coding;
  private final SessionRpcClient sessions;

  TroupeAdmin(
      ClusterRpcClient cluster, Config config, SuspendExcludingClock clock, Runnable disconnect) {
    this.cluster = cluster;
    this.config = config;
    this.clock = clock;
    this.disconnect = disconnect;
    this.sessions = new SessionRpcClient(cluster, Timer.ofCommonPool(clock));
    this.coding = new CodingRpcClient(cluster, Timer.ofCommonPool(clock));
  }

  /**
   * Connects and fails as {@link TroupeClient#connect(String, Config)} does, but starts no
   * ActorSystem.
   *
   * @param address {@code host:port} of a node, or {@code host} for port 2551, with commas between
   *     several
   * @param config overrides the default settings
   */
  public static TroupeAdmin connect(String address, Config config) {
    JvmOptionsCheck.check();
    Config complete = ClientConfigLoader.complete(config);
    GatewaySettings settings = GatewaySettings.of(complete.getConfig("troupe.gateway"));
    RemoteClusterConnection remote =
        RemoteClusterConnection.connect(address, complete, settings, false);
    return new TroupeAdmin(remote.port(), complete, remote.links().clock(), remote::close);
  }

  /** See {@link TroupeClient#createVolume(String, VolumePolicy, int, int)}. */
  public CompletionStage<VolumeRecord> createVolume(
      String name, VolumePolicy policy, int metadataReplicas, int partitions) {
    return createVolume(name, policy, OptionalInt.of(metadataReplicas), partitions);
  }

  /**
   * Creates a volume, also across a failover of the DIR.
   *
   * @param metadataReplicas empty for {@code troupe.volume.metadata-replicas}
   */
  public CompletionStage<VolumeRecord> createVolume(
      String name, VolumePolicy policy, OptionalInt metadataReplicas, int partitions) {
    return createVolume(name, policy, metadataReplicas, partitions, VolumePolicyNames.DEFAULT);
  }

  /**
   * Creates a volume that names policies. Fails with EINVAL if a node lacks one of them, or if the
   * placement policy or one of its {@linkplain VolumePolicyNames#sites sites} has too few OSDs.
   */
  public CompletionStage<VolumeRecord> createVolume(
      String name,
      VolumePolicy policy,
      OptionalInt metadataReplicas,
      int partitions,
      VolumePolicyNames policies) {
    RetryingVolumeCreator.Request request =
        (view, id) -> {
          Optional<VolumePolicyNames> named =
              Optional.of(policies).filter(p -> !p.equals(VolumePolicyNames.DEFAULT));
          if (named.isPresent() && !ClusterFeature.CODES_AND_POLICIES.isEnabled(view)) {
            return UpgradeRequired.refusal(); // an older DIR would ignore them
          }
          SiteList sites = policies.sites();
          if (!sites.isEmpty() && !ClusterFeature.SITES.isEnabled(view)) {
            return UpgradeRequired.refusal();
          }
          DefaultReplicaCounts configured = DefaultReplicaCounts.of(config);
          return AsyncResultCombinators.then(
              sites.isEmpty() ? AsyncResultCombinators.ok(SiteTopology.NONE) : askSites(view),
              topology -> {
                ClusterView nodes = DefaultReplicaCounts.inSites(view, sites, topology);
                DefaultReplicaCounts defaults = configured.forSites(sites, nodes, topology);
                VolumePolicy decided = policy.withReplicas(defaults.dataReplicas(policy, nodes));
                int metadata =
                    metadataReplicas.orElseGet(() -> defaults.metadataReplicas(policy, nodes));
                return cluster.askDirectory(
                    r ->
                        new DirServiceCommand.CreateVolume(
                            name, decided, metadata, partitions, r, id, named));
              });
        };
    return unwrap(new RetryingVolumeCreator(cluster::refresh, request, clock::nanos).run())
        .thenApply(RegisteredVolume::toPublic);
  }

  /**
   * Creates a volume whose files are erasure-coded: its root directory has the code, and its policy
   * has the code's number of copies of new data. Fails with EINVAL if the cluster has too few OSDs.
   *
   * @param metadataReplicas empty for {@code troupe.volume.metadata-replicas}
   */
  public CompletionStage<VolumeRecord> createVolume(
      String name,
      VolumePolicy policy,
      ErasureCode code,
      OptionalInt metadataReplicas,
      int partitions) {
    return createVolume(
        name, policy, code, metadataReplicas, partitions, VolumePolicyNames.DEFAULT);
  }

  /** Creates an erasure-coded volume that names policies. */
  public CompletionStage<VolumeRecord> createVolume(
      String name,
      VolumePolicy policy,
      ErasureCode code,
      OptionalInt metadataReplicas,
      int partitions,
      VolumePolicyNames policies) {
    return createVolume(
            name,
            policy.withReplicas(code.copies()),
            metadataReplicas,
            partitions,
            policies.withCode(code))
        .thenCompose(volume -> unwrap(coding.setRootCode(volume, code)).thenApply(root -> volume));
  }

  /**
   * Asks the master of a coded replica set for its status. Fails with EIO if none answers within a
   * few seconds.
   *
   * @param codeBelow see {@link ReplicaCommand.Coding}; 0 changes nothing
   */
  public CompletionStage<CodingStatus> codingStatus(int set, int codeBelow) {
    return unwrap(coding.status(set, codeBelow));
  }

  /** Asks the master of a coded replica set where its stripes are. Needs protocol 22. */
  @InternalApi
  public CompletionStage<StripeHealth> stripeHealth(int set) {
    return unwrap(coding.stripeHealth(set));
  }

  /**
   * The number of replicas of new files in a volume's root directory: the volume's own, unless
   * {@code troupe replicas set} has changed it. This call asks an MRC, and fails with EIO if none
   * answers within a few seconds.
   */
  public CompletionStage<Integer> rootReplicas(VolumeRecord volume) {
    return rootRedundancy(volume).thenApply(Redundancy::copies);
  }

  /** Like {@link #rootReplicas}, but also reports an erasure code. */
  public CompletionStage<Redundancy> rootRedundancy(VolumeRecord volume) {
    return this.<AttributesAndLayout>askMrc(
            new PartitionId(volume.id(), 0), r -> new VolumeCommand.Describe(FileId.ROOT_INODE, r))
        .thenApply(
            d ->
                new Redundancy(
                    d.newFileRedundancy() > 0
                        ? d.newFileRedundancy()
                        : volume.policy().replicas()));
  }

  /**
   * Lists a partition's directories in {@code lost+found} that are not empty. Fails with EIO if no
   * MRC answers within a few seconds. All nodes must run release 0.4 or later.
   */
  @InternalApi
  public CompletionStage<List<LostAndFoundDirectory>> lostAndFound(PartitionId partition) {
    return askMrc(partition, VolumeCommand.ListLostAndFound::new);
  }

  /**
   * Runs one step of {@link VolumeCommand.FindName}, under the conditions of {@link #lostAndFound}.
   */
  @InternalApi
  public CompletionStage<InodeNameLookupResult> findName(
      PartitionId partition, long inode, long directory, long cookie) {
    return askMrc(partition, r -> new VolumeCommand.FindName(inode, directory, cookie, r));
  }

  /**
   * Sends a {@link SnapshotRequest.ListRetained}, under the conditions of {@link #lostAndFound}.
   */
  @InternalApi
  public CompletionStage<FileScanPage> retainedFiles(PartitionId partition, long afterInode) {
    return askMrc(
        partition,
        r -> new VolumeCommand.Snapshots(new SnapshotRequest.ListRetained(afterInode, r)));
  }

  /**
   * Sends a {@link ReplicaCommand.ListVolumes}. Fails with EIO if the store does not answer within
   * a few seconds.
   */
  @InternalApi
  public CompletionStage<List<VolumeId>> volumesIn(OsdId store) {
    return unwrap(coding.volumesIn(store));
  }

  /**
   * Returns the requests about one volume.
   *
   * @param timeout how long each is retried before it fails with EIO
   */
  @InternalApi
  public VolumeAdmin volume(VolumeId volume, Duration timeout) {
    return new VolumeAdmin(cluster, volume, new RetryExecutor(Timer.ofCommonPool(clock), timeout));
  }

  /** Asks a node what its clients are doing. The key must be unrestricted. */
  @InternalApi
  public CompletionStage<Result<NodeActivity>> activity(NodeId node) {
    return ClusterFeature.USAGE_REPORTS.isEnabled(cluster.view())
        ? cluster.askActivity(node)
        : UpgradeRequired.refusal();
  }

  private <T> CompletionStage<T> askMrc(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return unwrap(
        new RetryExecutor(Timer.ofCommonPool(clock), MRC_TIMEOUT)
            .whileUnanswered(() -> cluster.askVolume(partition, command)));
  }

  /** See {@link TroupeClient#changeDurability(String, MetadataDurability)}. */
  public CompletionStage<Done> changeDurability(String volume, MetadataDurability durability) {
    CompletionStage<Result<Done>> changed =
        clusterView()
            .thenCompose(
                view ->
                    cluster.askDirectory(
                        r -> new DirServiceCommand.ChangeDurability(volume, durability, r)));
    return unwrap(changed);
  }

  /** See {@link TroupeClient#changeAudit(String, boolean)}. */
  public CompletionStage<Done> changeAudit(String volume, boolean isOn) {
    return unwrap(
        clusterView()
            .thenCompose(
                view -> VolumeFeatureSwitch.change(cluster, volume, VolumeFeature.AUDIT, isOn)));
  }

  /**
   * Changes a volume's placement, replica selection or authorization policy. Existing files stay
   * where they are. Fails with EINVAL if a node lacks the policy, or if a placement policy allows
   * too few OSDs.
   *
   * @param policy {@code NAME} or {@code NAME:ARGUMENT}; empty for the default
   */
  public CompletionStage<Done> changePolicy(String volume, PolicyKind kind, String policy) {
    return unwrap(
        clusterView()
            .thenCompose(
                view -> {
                  if (!ClusterFeature.CODES_AND_POLICIES.isEnabled(view)) {
                    return UpgradeRequired.<Done>refusal();
                  }
                  CompletionStage<Integer> root =
                      kind == PolicyKind.PLACEMENT
                          ? rootRedundancyNumber(view, volume)
                          : CompletableFuture.completedFuture(0);
                  return root.thenCompose(
                      redundancy ->
                          cluster.<Done>askDirectory(
                              r ->
                                  new DirServiceCommand.ChangePolicy(
                                      volume, kind, policy, redundancy, r)));
                }));
  }

  /**
   * Changes the sites of a volume. Its metadata moves in the background, and gets at least one
   * replica for each entry. Existing files stay where they are. Fails with EINVAL if a site has too
   * few OSDs or MRCs.
   */
  public CompletionStage<Done> changeSites(String volume, SiteList sites) {
    return unwrap(
        clusterView()
            .thenCompose(
                view -> {
                  if (!ClusterFeature.SITES.isEnabled(view)) {
                    return UpgradeRequired.<Done>refusal();
                  }
                  return rootRedundancyNumber(view, volume)
                      .thenCompose(
                          root ->
                              AsyncResultCombinators.then(
                                  askSites(view),
                                  topology -> {
                                    int metadata =
                                        DefaultReplicaCounts.minMetadataReplicas(
                                            sites, view, topology);
                                    return cluster.<Done>askDirectory(
                                        r ->
                                            new DirServiceCommand.ChangeSites(
                                                volume, sites.names(), root, metadata, r));
                                  }));
                }));
  }

  /**
   * Adds metadata partitions to a volume until it has the given total, and returns how many are
   * ready. The others follow within seconds; repeat the call to wait for them. Fails with EINVAL if
   * the volume has more.
   */
  public CompletionStage<Integer> addPartitions(String volume, int total) {
    return clusterView()
        .thenCompose(
            view -> {
              if (!ClusterFeature.ADDED_PARTITIONS.isEnabled(view)) {
                return unwrap(UpgradeRequired.<Integer>refusal());
              }
              VolumeId id =
                  view.volume(volume)
                      .filter(v -> v.state() == VolumeRecord.State.ACTIVE)
                      .orElseThrow(() -> new FsException(Errno.ENOENT, "no volume " + volume))
                      .id();
              return this.<Integer>askMrc(
                      new PartitionId(id, 0), r -> new VolumeCommand.CountPartitions(true, r))
                  .thenCompose(
                      ready ->
                          unwrap(
                                  cluster.<Done>askDirectory(
                                      r -> new DirServiceCommand.AddPartitions(id, total, r)))
                              .thenApply(done -> ready));
            });
  }

  /** Returns 0 for an unknown volume, which the DIR then refuses. */
  private CompletionStage<Integer> rootRedundancyNumber(ClusterView view, String volume) {
    return view.volume(volume)
        .filter(v -> v.state() == VolumeRecord.State.ACTIVE)
        .map(v -> rootRedundancy(v.toPublic()).thenApply(Redundancy::number))
        .orElseGet(() -> CompletableFuture.completedFuture(0));
  }

  /**
   * Returns the sites of the nodes and the round trips between them, without a site of this client.
   */
  public CompletionStage<SiteTopology> sites() {
    return unwrap(clusterView().thenCompose(this::askSites));
  }

  private CompletionStage<Result<SiteTopology>> askSites(ClusterView view) {
    return !ClusterFeature.SITES.isEnabled(view)
        ? AsyncResultCombinators.ok(SiteTopology.NONE)
        : cluster.askDirectory(DirServiceCommand.GetSites::new);
  }

  /** See {@link TroupeClient#removeVolume(String)}. */
  public CompletionStage<Done> removeVolume(String name) {
    CompletionStage<Result<Done>> s =
        cluster.askDirectory(r -> new DirServiceCommand.RemoveVolume(name, r));
    return unwrap(s);
  }

  /** See {@link TroupeClient#changePartition(String, int, PartitionChange)}. */
  public CompletionStage<Done> changePartition(
      String volume, int partition, PartitionChange change) {
    CompletionStage<Result<Done>> s =
        cluster.askDirectory(
            r -> new DirServiceCommand.ChangePartition(volume, partition, change, r));
    return unwrap(s);
  }

  /** See {@link TroupeClient#partitions()}. */
  public CompletionStage<List<PartitionStatus>> partitions() {
    CompletionStage<Result<List<PartitionStatus>>> s =
        cluster.askDirectory(DirServiceCommand.GetPartitions::new);
    return unwrap(s);
  }

  /** See {@link TroupeClient#changeKeepers(PartitionChange)}. */
  public CompletionStage<Done> changeKeepers(PartitionChange change) {
    CompletionStage<Result<Done>> s =
        cluster.askDirectory(r -> new DirServiceCommand.ChangeKeepers(change, r));
    return unwrap(s);
  }

  /** See {@link TroupeClient#giveUpNode(NodeId)}. */
  public CompletionStage<Done> giveUpNode(NodeId node) {
    CompletionStage<Result<Done>> s =
        cluster.askDirectory(r -> new DirServiceCommand.GiveUpNode(node, r));
    return unwrap(s);
  }

  /** See {@link TroupeClient#drainOsd(NodeId, boolean)}. */
  public CompletionStage<Done> drainOsd(NodeId node, boolean drains) {
    CompletionStage<Result<Done>> s =
        cluster.askDirectory(r -> new DirServiceCommand.DrainOsd(node, drains, r));
    return unwrap(s);
  }

  /** See {@link DirServiceCommand.SetMaintenance}. */
  @InternalApi
  public CompletionStage<Done> setMaintenance(String host, Duration duration, boolean force) {
    return changeMaintenance(
        r -> new DirServiceCommand.SetMaintenance(host, duration.toSeconds(), force, r));
  }

  /** See {@link DirServiceCommand.ResumeReplacement}. */
  @InternalApi
  public CompletionStage<Done> resumeReplacement() {
    return changeMaintenance(DirServiceCommand.ResumeReplacement::new);
  }

  private CompletionStage<Done> changeMaintenance(
      Function<ActorRef<Result<Done>>, DirServiceCommand> command) {
    return unwrap(
        clusterView()
            .thenCompose(
                view ->
                    ClusterFeature.MAINTENANCE.isEnabled(view)
                        ? cluster.<Done>askDirectory(command)
                        : UpgradeRequired.<Done>refusal()));
  }

  /** See {@link TroupeClient#keepers()}. */
  public CompletionStage<KeepersStatus> keepers() {
    CompletionStage<Result<KeepersStatus>> s =
        cluster.askDirectory(DirServiceCommand.GetKeepers::new);
    return unwrap(s);
  }

  /**
   * Returns the labels and plug-ins of the nodes, and the policies of the volumes. There are none
   * while a node runs a release without them.
   */
  public CompletionStage<ClusterPolicies> policies() {
    return unwrap(
        clusterView()
            .thenCompose(
                view ->
                    !ClusterFeature.CODES_AND_POLICIES.isEnabled(view)
                        ? CompletableFuture.completedFuture(Result.ok(ClusterPolicies.NONE))
                        : cluster.askDirectory(DirServiceCommand.GetPolicies::new)));
  }

  /** See {@link TroupeClient#volumes()}. */
  public CompletionStage<List<VolumeRecord>> volumes() {
    return clusterView().thenApplyAsync(view -> view.toPublic().volumes());
  }

  /**
   * Lists the clients that hold delegations, locks or open files in a volume, by id. Needs an
   * unrestricted key.
   *
   * @param asksForLocks see {@link VolumeCommand.ListClients}
   */
  @InternalApi
  public CompletionStage<List<ClientStatus>> clients(VolumeRecord volume, boolean asksForLocks) {
    return unwrap(sessions.list(volume, asksForLocks));
  }

  /**
   * Releases a client's locks, open files and delegations, and does nothing for an unknown id.
   * Needs an unrestricted key. After a failure, some partitions may have evicted the client.
   */
  @InternalApi
  public CompletionStage<Done> evictClient(VolumeRecord volume, String id) {
    return unwrap(sessions.evict(volume, id));
  }

  /** See {@link TroupeClient#status()}. */
  public CompletionStage<DirectoryView> status() {
    return clusterView().thenApplyAsync(ClusterView::toPublic);
  }

  /** Like {@link #status}, for Troupe's own tools. Dependent stages must not block. */
  @InternalApi
  public CompletionStage<ClusterView> clusterView() {
    return ClusterViewFetcher.fetch(cluster::refresh, Timer.ofCommonPool(clock));
  }

  @Override
  public void close() {
    disconnect.run();
  }
}
