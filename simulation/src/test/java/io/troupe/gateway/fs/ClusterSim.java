package io.troupe.gateway.fs;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistrationFixtures;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.osd.cache.SimCaches;
import io.troupe.osd.replica.SimMigrationTransport;
import io.troupe.osd.replica.SimOsd;
import io.troupe.osd.store.SimReplicaSet;
import io.troupe.testkit.SimEventLoop;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A whole cluster on one thread and one simulated clock: the real client on two or three machines
 * ({@link SimMount}), the real MRC ({@link SimMrc}) and three real OSDs or replica sets ({@link
 * SimOsd}). The seed decides the {@link ClusterSimScenario}, the {@link ClusterSimWorkload}, the
 * {@link ClusterFaultInjector} and the fate of each message. {@link CheckedSystemCalls} checks
 * every answer against the {@link ConsistencyModel}:
 *
 * <ul>
 *   <li>Coherence: the next call through any mount sees the names, sizes and content that a call
 *       through another mount has returned.
 *   <li>Durability: no crash loses what an fsync has acknowledged.
 *   <li>Liveness: every call returns, and none fails unless a fault was injected.
 * </ul>
 *
 * <p>{@code -Dseed=N -Dtrace=true} repeats a run and prints its calls, messages and faults.
 */
final class ClusterSim
    implements SimMrc.Cluster, SimOsd.EventScheduler, SimMigrationTransport.Network {
  static final int OBJECT_BYTES = 4096;
  private static final Duration LIMIT = Duration.ofMinutes(30);

  /**
   * The statistics of a run. Two runs of one seed have equal results.
   *
   * @param errors the calls that failed with EIO before the final power loss. After it, a read of
   *     lost unsynced data rightly fails, which the {@link ConsistencyModel} checks
   * @param moments counts all events and calls
   */
  record Counts(int calls, int errors, int fsyncs, int faults, long moments, long nanos) {}

  final SimEventLoop events;
  final DataBeforeMetadataCheck nameOrder;
  final ClusterSimSafetyRules rules;
  final ClusterSimSettings settings;
  final ClusterSimScenario scenario;
  final ConsistencyModel consistencyModel;
  ClusterView view;
  Optional<SimCaches> caches = Optional.empty();
  final SimMrc mrc;
  final SimSites sites;
  final List<SimOsd> osds = new ArrayList<>();
  final List<SimMount> mounts = new ArrayList<>();
  final List<Long> sharedFiles;

  /** The directory of the small files. */
  final long directory;

  final ClusterSimWorkload workload;
  final ClusterFaultInjector clusterFaultInjector;

  /** The share of the clients' requests that OSDs refuse with EBUSY. */
  int busyPercent;

  /** The share of the clients' requests to OSDs that fail with EIO, before or after they ran. */
  int errorPercent;

  /** The share of the requests to install a snapshot set that never reach their OSD. */
  int lostInstallPercent;

  int lostInstalls;

  /** Until then the servers count as alive, but take no request from a client. */
  long stalledUntilNanos;

  private final List<OsdId> osdIds = new ArrayList<>();
  private final long[] osdDownUntilNanos = new long[ClusterSimScenario.OSDS];
  private final SimNetworkLink mrcLink;

  /** The view shows the last OSD as full, so that writers keep ending their spans early. */
  private final boolean seemsFull;

  private int calls;
  private int errors;
  private int fsyncs;

  ClusterSim(long seed, ClusterSimSafetyRules rules) throws IOException {
    this(seed, rules, events -> SimScenarioFocus.of(seed).narrow(ClusterSimScenario.draw(events)));
  }

  ClusterSim(
      long seed, ClusterSimSafetyRules rules, Function<SimEventLoop, ClusterSimScenario> draw)
      throws IOException {
    this(seed, rules, ClusterSimSettings.DEFAULT, draw);
  }

  ClusterSim(
      long seed,
      ClusterSimSafetyRules rules,
      ClusterSimSettings settings,
      Function<SimEventLoop, ClusterSimScenario> draw)
      throws IOException {
    this.events = new SimEventLoop(seed);
    this.nameOrder = new DataBeforeMetadataCheck(events);
    this.settings = settings;
    this.seemsFull = settings.hasShortSpans() && seed % 5 == 0;
    this.sites = new SimSites(events);
    this.rules = rules;
    this.scenario = draw.apply(events);
    this.consistencyModel = new ConsistencyModel(events);
    this.mrcLink = new SimNetworkLink(events);
    Random disks = new Random(events.random.nextLong());
    for (int i = 0; i < ClusterSimScenario.OSDS; i++) {
      // Only a UUID of version 4 can name parts.
      UUID uuid = settings.hasShortSpans() ? new UUID(0x14000, Long.MIN_VALUE + i) : new UUID(1, i);
      osdIds.add(i < scenario.sets() ? OsdId.ofSet(i + 1) : new OsdId(uuid));
      osds.add(new SimOsd(osdIds.getLast(), this, disks, rules.disabled()));
    }
    StripingPolicy striping = new StripingPolicy(settings.objectBytes(), scenario.stripeWidth());
    VolumePolicy policy =
        new VolumePolicy(
            striping, 0755, 0, 0, Optional.of(scenario.durability()), 1, scenario.features());
    this.view = viewOf(policy);
    this.mrc = new SimMrc(events, policy, (i, copies) -> place(i, striping), rules.ofMrc(), this);
    mrc.setProtocol(settings.protocol());
    mrc.disableLockRule(rules.disabled());
    mrc.followOnly(rules.ofSnapshots());
    this.sharedFiles = List.of(mrc.prepareFile("shared-0"), mrc.prepareFile("shared-1"));
    this.directory =
        mrc.prepare(
                n ->
                    n.creates()
                        .makeDirectory(FileId.ROOT_INODE, Name.of("small"), 0755, Caller.ROOT))
            .inode();
    for (SimMount.Kind kind : scenario.mounts()) {
      mounts.add(new SimMount(mounts.size(), kind, this));
    }
    this.workload = new ClusterSimWorkload(this);
    this.clusterFaultInjector = new ClusterFaultInjector(this);
  }

  private ClusterView viewOf(VolumePolicy policy) {
    PartitionRecord partition = PartitionRecord.first(List.of(new NodeId(new UUID(2, 2))));
    RegisteredVolume volume =
        new RegisteredVolume(
            SimMrc.PARTITION.volume(),
            "simulated",
            policy,
            List.of(partition),
            VolumeRecord.State.ACTIVE);
    return new ClusterView(
        ViewVersion.NONE,
        services(),
        List.of(volume),
        Optional.empty(),
        settings.protocol(),
        List.of());
  }

  /** Only the scans of snapshots look for OSDs in the view. */
  private List<RegisteredNode> services() {
    return osdIds.stream()
        .filter(osd -> !osd.isSet())
        .map(
            osd ->
                NodeRegistrationFixtures.create(
                    osd.node(),
                    List.of(Role.OSD),
                    "simulated",
                    Optional.empty(),
                    1L << 30,
                    seemsFull && osd.equals(osdIds.getLast()) ? 0 : 1L << 30))
        .map(osd -> new RegisteredNode(osd, true, 0, 0, false, false, 0, false))
        .toList();
  }

  private Result<ReplicaLocationList> place(long inode, StripingPolicy striping) {
    List<OsdId> columns =
        IntStream.range(0, striping.width())
            .mapToObj(column -> osdIds.get(Math.floorMod(inode + column, ClusterSimScenario.OSDS)))
            .toList();
    ReplicaLocationList layout =
        new ReplicaLocationList(1, List.of(new ReplicaLocation(striping, columns)));
    return Result.ok(
        settings.hasShortSpans()
            ? ReplicaLocationList.ofSpans(1, striping, columns, layout.endingAt(1))
            : layout);
  }

  /** Has each store build its segment index, at once or under load, and keep it current. */
  void indexSegments() {
    osdIds.forEach(
        osd -> events.within(events.oneIn(2) ? 1 : 1_000, () -> updateSegmentIndex(osd, 1)));
  }

  /** The pauses grow, because most of a long run is idle. */
  private void updateSegmentIndex(OsdId osd, int round) {
    runningOsd(osd).ifPresent(o -> o.updateSegmentIndex(round));
    events.after(Duration.ofMillis(50L * round), () -> updateSegmentIndex(osd, round + 1));
  }

  void startServers() {
    events.trace(scenario);
    if (scenario.isNetworkReliable()) {
      repairNetwork();
    }
    mrc.start();
  }

  Counts run() {
    startServers();
    if (scenario.features().contains(VolumeFeature.QUOTAS)) {
      // Never reached: writers need vouchers, but EDQUOT is an error.
      Amount limit = new Amount(1L << 40, 1 << 20);
      mrc.ask(new VolumeCommand.SetQuota(Account.VOLUME, limit, SimActorRefs.to(Result::orThrow)));
    }
    mounts.forEach(workload::start);
    events.runUntil(workload::isDone, LIMIT);
    clusterFaultInjector.stop();
    repairNetwork();
    if (events.oneIn(2)) {
      readEverything();
    }
    int errorsBeforeBlackout = errors;
    clusterFaultInjector.blackout();
    events.runUntil(workload::isDone, LIMIT);
    readEverything();
    consistencyModel.names.check();
    return new Counts(
        calls,
        errorsBeforeBlackout,
        fsyncs,
        clusterFaultInjector.count(),
        events.moment(),
        events.nanos());
  }

  void setNetwork(SimNetworkLink.Profile profile) {
    mrcLink.setProfile(profile);
    mounts.forEach(mount -> mount.link.setProfile(profile));
  }

  void repairNetwork() {
    sites.heal();
    lostInstallPercent = 0;
    setNetwork(SimNetworkLink.Profile.RELIABLE);
    osds.forEach(osd -> osd.set().ifPresent(SimReplicaSet::healNetwork));
  }

  /** Whether all outages of servers and clients have ended. */
  boolean isEverythingUp() {
    return mrc.isRunning()
        && osdIds.stream().allMatch(this::isRunning)
        && mounts.stream().allMatch(SimMount::isResponsive);
  }

  private void readEverything() {
    AtomicBoolean isDone = new AtomicBoolean();
    workload.readEverything(events.oneOf(mounts), () -> isDone.set(true));
    events.runUntil(isDone::get, LIMIT);
  }

  void returned(Result<?> result) {
    calls++;
    errors += result instanceof Result.Failed<?> f && f.errno() == Errno.EIO ? 1 : 0;
    clusterFaultInjector.afterCall();
  }

  void fsynced() {
    fsyncs++;
  }

  // ---- OSDs

  @Override
  public Optional<SimOsd> runningOsd(OsdId id) {
    int index = osdIds.indexOf(id);
    return events.nanos() < osdDownUntilNanos[index]
        ? Optional.empty()
        : Optional.of(osds.get(index));
  }

  /** Returns the site of an OSD, or of a replica set's master. */
  int siteOf(OsdId osd) {
    int index = osdIds.indexOf(osd);
    if (index < 0) {
      return sites.of(caches.orElseThrow().siteOf(osd));
    }
    return sites.of(osds.get(index).set().map(SimReplicaSet::masterNumber).orElse(index));
  }

  void crashOsd(int index, Consumer<SimOsd> crash, long downUntilNanos) {
    osdDownUntilNanos[index] = downUntilNanos;
    crash.accept(osds.get(index));
  }

  /** Adds OSDs that have only a cache. The mounts are dealt to their sites in turn. */
  SimCaches addCaches(int siteCount, int cachesPerSite) {
    SimCaches added =
        new SimCaches(
            events,
            rules.ofCaches(),
            siteCount,
            cachesPerSite,
            view,
            new SimCaches.Cluster() {
              @Override
              public void send(OsdId from, OsdId to, Runnable arrives) {
                mrcLink.send(false, sites.across(siteOf(from), siteOf(to), arrives));
              }

              @Override
              public Optional<SimOsd> store(OsdId osd) {
                return runningOsd(osd);
              }
            });
    view = added.view();
    caches = Optional.of(added);
    return added;
  }

  boolean isRunning(OsdId osd) {
    return osdIds.contains(osd) ? runningOsd(osd).isPresent() : caches.orElseThrow().isRunning(osd);
  }

  /** An object request has arrived at the machine of an OSD. */
  void transfer(
      OsdId osd, ObjectRequest request, MemorySegment payload, SimTransferResponder responder) {
    if (request.kind() == ObjectRequest.Kind.CACHE) {
      caches.orElseThrow().deliver(osd, request, payload, responder);
    } else {
      runningOsd(osd).ifPresent(o -> o.transfer(request, payload, responder));
    }
  }

  /** A message has arrived at the machine of an OSD. */
  void deliver(OsdId osd, FileId file, ReplicaCommand command) {
    events.trace("    OSD", osd, file.inode(), command);
    runningOsd(osd).ifPresent(o -> o.tell(file, command));
  }

  @Override
  public void soon(Runnable event) {
    events.within(events.oneIn(30) ? 50 : 1, event);
  }

  @Override
  public void after(Duration delay, Runnable event) {
    events.after(delay, event);
  }

  @Override
  public void lost() {
    events.trace("an OSD loses unsynced data");
    consistencyModel.osdLostData();
  }

  @Override
  public void send(Runnable arrives) {
    mrcLink.send(false, arrives);
  }

  @Override
  public void tellMrc(FileId file, FileCommand command) {
    mrcLink.send(false, () -> mrc.askFile(file, command));
  }

  // ---- the MRC

  @Override
  public List<OsdId> stores() {
    return osdIds;
  }

  /** The directory service notices only some outages. */
  @Override
  public boolean isOnline(OsdId osd) {
    return runningOsd(osd).isPresent() || events.oneIn(2);
  }

  @Override
  public void tellReplica(OsdId osd, FileId file, ReplicaCommand command) {
    if (osd.part() != 0) {
      tellReplica(osd.store(), file.inPart(osd.part()), command);
    } else if (command instanceof ReplicaCommand.Snapshots(StoreSnapshotRequest.Install _)
        && events.chance(lostInstallPercent)) {
      lostInstalls++;
    } else {
      mrcLink.send(sites.across(SimSites.OF_MRC, siteOf(osd), () -> deliver(osd, file, command)));
    }
  }

  @Override
  public void holderExpired(long holder) {
    for (SimMount mount : mounts) {
      if (mount.isHolder(holder)) {
        events.trace("the MRC gives up", mount);
        consistencyModel.leaseExpired(mount);
      }
    }
  }

  @Override
  public void evicted(long holder) {
    events.trace("the MRC evicts holder", holder);
    mounts.stream().filter(mount -> mount.isHolder(holder)).forEach(consistencyModel::evicted);
  }

  @Override
  public void sessionExpired() {
    consistencyModel.opensExpired();
  }

  @Override
  public void sizeRecoveryIsLate(long inode) {
    consistencyModel.mayShowOldSize.add(inode);
    consistencyModel.onDataAtRisk.run();
  }

  @Override
  public void graceOver() {
    consistencyModel.opensExpired();
  }
}
