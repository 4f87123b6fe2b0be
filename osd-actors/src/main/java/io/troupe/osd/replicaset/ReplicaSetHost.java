package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.osd.coding.CodedDisk;
import io.troupe.osd.coding.SlowOsdTracker;
import io.troupe.osd.persistence.ObjectIndexPersistenceAdapter;
import io.troupe.osd.replica.ObjectStoreWithLeadership;
import io.troupe.osd.replica.OsdSettings;
import io.troupe.osd.replica.ReplicaEntity;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStore;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.group.DamagedGroupMemberTracker;
import io.troupe.sharding.group.GroupMembershipReconciler;
import io.troupe.sharding.group.ReplicationGroupHandle;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ReadRedirect;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts the replica sets that this OSD is a member of: its replicas of their segments, and the
 * object stores of the sets that it is master of. Thread-safe.
 */
public final class ReplicaSetHost implements GroupMembershipReconciler.GroupAdapter, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaSetHost.class);

  private static final int INLINE_BLOCKS = 4096;

  /** A limit per file, because the changes of a sync must fit into one proposal. */
  private static final int MAX_DIRTY_OBJECTS = 64;

  private static final Duration LOCK_RETRY_DELAY = Duration.ofMillis(200);

  /** A successor that has not taken over within this time is not going to. */
  private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(5);

  /** For all sets together. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(11);

  /** After a disk failure this node declines to be a set's master for this long. */
  private static final Duration DISK_FAULT_BACKOFF = Duration.ofMinutes(1);

  private final Path directory;
  private final Store records;
  private final ObjectIndexPersistenceAdapter journal;
  private final ClusterViewCache dirViewCache;
  private final Entities entities;
  private final ObjectStreamClient streams;
  private final OsdSettings settings;
  private final boolean balancesShards;

  /** Runs tasks that may wait for disks or other members. */
  private final Executor blocking;

  private final Executor transitions = new SetTransitionExecutor();

  private final BackgroundDataScrubber scrubber;
  private final ReadLoadBalancer sharing;
  private final VolumeReplicaSelector selector;
  private final PlacementEvaluator placement;
  private final LocalReplicaRegistry members;
  private final SharedSetResources shared;
  private final SlowOsdTracker slowOsds = new SlowOsdTracker(System::nanoTime);

  private final Map<Integer, ReplicationGroupHandle> groups = new ConcurrentHashMap<>();

  private final Map<Integer, ReplicaSetMaster> served = new ConcurrentHashMap<>();

  /**
   * The closed masters of sets that another member is about to take over. They still know which
   * members are complete.
   */
  private final Map<Integer, ReplicaSetMaster> handingOver = new ConcurrentHashMap<>();

  /** Held while a set's store is opened or closed. Other tasks retry later. */
  private final Map<Integer, ReentrantLock> locks = new ConcurrentHashMap<>();

  private final Map<Integer, Long> failedAt = new ConcurrentHashMap<>();
  private volatile boolean closed;

  private final ReplicaSetLister listed = new ReplicaSetLister();

  /**
   * Creates the host of an OSD.
   *
   * @param directory holds the segments of all sets
   * @param scrubber scrubs this node's replicas
   * @param sharing spreads reads over the members
   * @param selector chooses the replica that serves a read
   * @param placement chooses the OSDs that may get shards
   */
  public ReplicaSetHost(
      Path directory,
      Store records,
      ObjectIndexPersistenceAdapter journal,
      ClusterViewCache dirViewCache,
      Entities entities,
      ObjectStreamClient streams,
      OsdSettings settings,
      Executor blocking,
      BackgroundDataScrubber scrubber,
      ReadLoadBalancer sharing,
      VolumeReplicaSelector selector,
      PlacementEvaluator placement,
      RecoveryThrottle pace,
      boolean balancesShards) {
    this.balancesShards = balancesShards;
    this.directory = directory;
    this.records = records;
    this.journal = journal;
    this.dirViewCache = dirViewCache;
    this.entities = entities;
    this.streams = streams;
    this.settings = settings.withMaxDirtyObjects(MAX_DIRTY_OBJECTS);
    this.blocking = blocking;
    this.scrubber = scrubber;
    this.sharing = sharing;
    this.selector = selector;
    this.placement = placement;
    this.shared = new SharedSetResources(pace, served::size);
    this.members =
        new LocalReplicaRegistry(
            directory, records, dirViewCache, settings, scrubber, sharing, shared);
  }

  /**
   * Deletes replicas that remain because the node stopped while leaving their sets. Call it before
   * the node joins any set, and only if its store has never lost data: a lost record could make a
   * valid replica look orphaned.
   */
  public void deleteOrphanedReplicas() {
    try {
      OrphanedReplicaDirectories left =
          OrphanedReplicaDirectories.renameIn(
              directory, localGroups().stream().map(ReplicaSet::ofLog).collect(Collectors.toSet()));
      blocking.execute(left::delete);
    } catch (IOException e) {
      LOG.warn("event=copies-not-deleted cause=\"{}\"", e.getMessage());
    }
  }

  // ---- entities

  /** Whether the id names a set's segment instead of a file. */
  public static boolean isSegment(FileId file) {
    return ReplicaSetSegmentId.isSegment(file);
  }

  /**
   * Creates the entity of this node's replica of a segment.
   *
   * @param reading threads for redirected reads
   */
  public Behavior<ReplicaCommand> segment(FileId file, Executor reading) {
    ReplicaSetSegmentId s = ReplicaSetSegmentId.of(file);
    try {
      return members.segment(s, blocking, reading);
    } catch (IOException e) {
      throw new IllegalStateException("no local data directory for replica set " + s.set(), e);
    }
  }

  /** Whether this OSD stores shards of any coded set. Reads the disk. */
  public boolean hasShards() {
    return members.hasShards();
  }

  /** Creates the entity that answers {@link ReplicaCommand.Coding} for a set. */
  public Behavior<ReplicaCommand> coding(int set) {
    return Behaviors.receiveMessage(
        command -> {
          if (command instanceof ReplicaCommand.Coding c) {
            c.replyTo().tell(askCoder(set, coder -> coder.request(c.codeBelow())));
          } else if (command instanceof ReplicaCommand.GetStripeHealth g) {
            g.replyTo().tell(askCoder(set, SetCoder::stripeHealth));
          } else {
            ReplicaEntity.refuse(
                command, Errno.EINVAL, "a request for a file was sent to a replica set itself");
          }
          return command instanceof ReplicaEntity.Stop ? Behaviors.stopped() : Behaviors.same();
        });
  }

  private <T> Result<T> askCoder(int set, Function<SetCoder, Result<T>> request) {
    return serving(set)
        .map(master -> master.askCoder(request))
        .orElseGet(
            () ->
                Result.failed(
                    Errno.EREMCHG, "this OSD is not the active master of replica set " + set));
  }

  /** Returns the status of the coded sets that this node serves, by set. */
  public Map<Integer, CodingStatus> codingStatus() {
    Map<Integer, CodingStatus> all = new TreeMap<>();
    for (int set : served.keySet()) {
      if (askCoder(set, coder -> coder.request(0))
          instanceof Result.Ok<CodingStatus>(CodingStatus status)) {
        all.put(set, status);
      }
    }
    return all;
  }

  /** Returns the set's object store if this node may answer for the set now. */
  public Optional<ObjectStoreWithLeadership> servedStore(int set) {
    return serving(set)
        .map(
            master ->
                new ObjectStoreWithLeadership(
                    master.store(),
                    settings,
                    master.leadership(),
                    (range, reader) -> redirect(master, range, reader),
                    master.servedSince()));
  }

  private Optional<ReplicaSetMaster> serving(int set) {
    return Optional.ofNullable(served.get(set)).filter(s -> s.leadership().serves());
  }

  private Optional<ReadRedirect> redirect(
      ReplicaSetMaster master, ObjectReadPlan range, ReadRedirectRequestFields reader) {
    if (reader.step() == ReadRedirectRequestFields.Step.ASKS) {
      return master.redirect(range, reader, sharing, selector);
    }
    if (reader.about() != 0) {
      sharing.redirectFailed(reader.about(), System.nanoTime());
    }
    if (reader.step() == ReadRedirectRequestFields.Step.DOUBTS) {
      master.verifyReplicas(range, blocking);
    }
    return Optional.empty();
  }

  // ---- membership

  @Override
  public DamagedGroupMemberTracker.Kind kind() {
    return DamagedGroupMemberTracker.Kind.SETS;
  }

  @Override
  public Collection<PartitionId> localGroups() {
    return GroupMemberStorageLifecycle.names(ReplicationGroupBackingStore.of(records))
        .values()
        .stream()
        .filter(name -> !name.isEmpty() && name.indexOf('/') > 0)
        .map(PartitionId::of)
        .filter(id -> ReplicaSet.ofLog(id) != 0)
        .toList();
  }

  @Override
  public List<GroupMembershipReconciler.CatalogEntry> catalogGroups(ClusterView view) {
    return listed.of(view.sets());
  }

  @Override
  public GroupRanges ranges(PartitionId id) {
    return ReplicatedRecordStore.ranges(ReplicaSet.ofLog(id));
  }

  /** Sets are not removed. */
  @Override
  public boolean isRemoved(PartitionId id) {
    return false;
  }

  @Override
  public CompletionStage<?> stopUnloggedWrites(PartitionId id) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void joined(PartitionId id, ReplicationGroupHandle group) {
    int set = ReplicaSet.ofLog(id);
    members.join(
        set, group, new StreamPeerSegmentClient(set, group, dirViewCache, entities, streams));
    groups.put(set, group);
    group.backfillProgress((node, member) -> recoveredPercent(set, node, member));
    group.bytes(() -> serving(set).map(ReplicaSetMaster::bytes).orElse(0L));
    group.files(wanted -> serving(set).flatMap(s -> s.files(wanted)));
    group.beforeHandOver(to -> moveMaster(id, group, to));
  }

  /** Returns how much of a set a member has, in percent, or 0 until the set's store is open. */
  private int recoveredPercent(int set, NodeId node, GroupMemberId member) {
    ReplicaSetMaster leaving = handingOver.get(set);
    return leaving == null
        ? serving(set).map(s -> s.recoveredPercent(node, member)).orElse(0)
        : leaving.recoveredPercent(node, member);
  }

  @Override
  public void mastershipChanged(PartitionId id) {
    int set = ReplicaSet.ofLog(id);
    transitions.execute(() -> locked(set, () -> serveIfMaster(set)));
  }

  /**
   * Runs work under the set's lock. If the lock is taken, which may last long, it retries later.
   */
  private void locked(int set, Runnable work) {
    ReentrantLock lock = locks.computeIfAbsent(set, s -> new ReentrantLock());
    if (lock.tryLock()) {
      try {
        work.run();
      } finally {
        lock.unlock();
      }
    } else {
      CompletableFuture.delayedExecutor(
              LOCK_RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS, transitions)
          .execute(() -> locked(set, work));
    }
  }

  /** Starts or resumes serving if this node is the group's master. */
  private void serveIfMaster(int set) {
    ReplicationGroupHandle group = groups.get(set);
    if (closed || group == null || !group.mastership().isValid(Instant.now())) {
      return;
    }
    MasterEpoch epoch = group.mastership().epoch();
    ReplicaSetMaster leaving = handingOver.get(set);
    if (leaving != null && leaving.leadership().epoch().equals(epoch)) {
      return;
    }
    handingOver.remove(set); // no other member has taken over
    if (hasDiskFault(set)) {
      group.stepDown();
      return;
    }
    ReplicaSetMaster before = served.get(set);
    if (before != null && before.resume(epoch)) {
      return;
    }
    if (before != null) {
      served.remove(set);
      before.leadership().end();
      transitions.execute(before::close);
    }
    serve(set, group);
  }

  /**
   * Closes the store after another member has taken over. Its open files would keep deleted
   * segments on the disk.
   */
  private void closeIfDeposed(int set) {
    ReplicaSetMaster before = served.get(set);
    if (before != null && before.leadership().hasEnded()) {
      served.remove(set);
      before.close();
    }
  }

  /** Steps down after a failure of the local disk, since other members have the same data. */
  private void failed(int set, IOException why) {
    LOG.error("set={} event=disk-fault cause=\"{}\"", set, why.getMessage());
    failedAt.put(set, System.nanoTime());
    ReplicationGroupHandle group = groups.get(set);
    if (group != null) {
      group.stepDown();
    }
  }

  private boolean hasDiskFault(int set) {
    return System.nanoTime() - failedAt.getOrDefault(set, Long.MIN_VALUE / 2)
            < DISK_FAULT_BACKOFF.toNanos()
        || members.isStalled(set);
  }

  @Override
  public boolean declinesMastership(PartitionId id) {
    return hasDiskFault(ReplicaSet.ofLog(id));
  }

  /** Syncs all acknowledged writes first, so that the next master has them. */
  @Override
  public void moveMaster(PartitionId id, ReplicationGroupHandle group, NodeId to) {
    int set = ReplicaSet.ofLog(id);
    transitions.execute(() -> locked(set, () -> handOver(set, group, to)));
  }

  private void handOver(int set, ReplicationGroupHandle group, NodeId to) {
    ReplicaSetMaster before = served.get(set);
    if (closed || before == null || !before.leadership().serves() || !before.canHandOverTo(to)) {
      LOG.debug("set={} to={} event=not-handed-over", set, to);
      return;
    }
    try {
      before.stopMonitor(); // may take seconds, so clients are still served
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    handingOver.put(set, before);
    served.remove(set);
    try {
      before.close(Optional.of(to));
    } finally {
      Runnable resume = () -> locked(set, () -> cancelHandOver(set, before));
      group.moveTo(to, () -> transitions.execute(resume));
      CompletableFuture.delayedExecutor(
              HANDOVER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS, transitions)
          .execute(resume);
    }
  }

  /** Resumes serving if no other member has taken over. */
  private void cancelHandOver(int set, ReplicaSetMaster leaving) {
    if (handingOver.remove(set, leaving)) {
      serveIfMaster(set);
    }
  }

  private long smallestDiskBytes(int set) {
    var view = dirViewCache.view();
    return view.set(set).stream()
        .flatMap(s -> s.keepers().keepers().stream())
        .flatMap(member -> view.service(member).stream())
        .mapToLong(s -> s.record().capacityBytes())
        .filter(bytes -> bytes > 0)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private void serve(int set, ReplicationGroupHandle group) {
    StreamPeerSegmentClient peers =
        new StreamPeerSegmentClient(set, group, dirViewCache, entities, streams);
    long segmentBytes =
        ReplicaSet.codeOf(set).isPresent()
            ? Math.min(settings.segmentBytes(), CodedDisk.maxSegmentBytes(smallestDiskBytes(set)))
            : settings.segmentBytes();
    try {
      ReplicaSetMaster serving =
          new ReplicaSetMaster(
              set,
              group,
              records,
              journal,
              members.member(set),
              peers,
              new ObjectStore.Sizes(
                  segmentBytes,
                  settings.reserveBytes(),
                  settings.blockMapCacheBytes() / SharedSetResources.FULL_CACHES,
                  0,
                  INLINE_BLOCKS,
                  256),
              (file, message) -> entities.tellHere(OsdId.ofSet(set), file, message),
              why -> failed(set, why),
              () -> transitions.execute(() -> locked(set, () -> closeIfDeposed(set))),
              scrubber,
              new SetCoder.Environment(
                  settings,
                  new StreamShardClient(
                      set, peers, dirViewCache, entities, placement, slowOsds, balancesShards),
                  shared));
      serving.stageSyncsWhen(() -> ClusterFeature.BATCHES.isEnabled(dirViewCache.view()));
      serving
          .store()
          .indexSegmentsWhen(() -> ClusterFeature.SEGMENT_INDEX.isEnabled(dirViewCache.view()));
      serving.extendVersionsWhen(
          () -> ClusterFeature.CODES_AND_POLICIES.isEnabled(dirViewCache.view()));
      served.put(set, serving);
      LOG.info("set={} epoch={} event=serves", set, serving.leadership().epoch().number());
    } catch (IOException | StoreException e) {
      LOG.warn("set={} event=not-served cause=\"{}\"", set, e.getMessage());
      group.stepDown(); // another member may succeed
    } catch (RuntimeException | Error e) {
      LOG.error("set={} event=not-served", set, e);
      group.stepDown();
      throw e;
    }
  }

  /** Also deletes the replica, so that a rejoining node starts empty. */
  @Override
  public void left(PartitionId id) {
    int set = ReplicaSet.ofLog(id);
    groups.remove(set);
    ReplicaSetMaster before = served.remove(set);
    if (before != null) {
      before.leadership().end();
      transitions.execute(before::close);
    }
    members.leave(set);
  }

  /** Why this node cannot keep its copies, if it cannot. */
  public Optional<String> storageFault() {
    return members.fault();
  }

  /**
   * Cleanly closes all sets that this node serves, without losing acknowledged writes. Idempotent.
   */
  public synchronized void handOver() {
    if (closed) {
      return;
    }
    closed = true;
    ExecutorService each = Executors.newVirtualThreadPerTaskExecutor();
    groups.keySet().forEach(set -> each.execute(() -> closeNow(set)));
    each.shutdown();
    try {
      if (!each.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("event=sets-not-closed detail=\"the next masters have only synced data\"");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for the lock, because another thread may be opening the set. */
  private void closeNow(int set) {
    ReentrantLock lock = locks.computeIfAbsent(set, s -> new ReentrantLock());
    lock.lock();
    try {
      ReplicaSetMaster before = served.remove(set);
      if (before != null) {
        before.close();
      }
    } catch (RuntimeException e) {
      LOG.error("set={} event=close-failed", set, e); // the other sets must still be closed
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    handOver();
    members.close();
    shared.scheduler.close();
    streams.close();
  }
}
