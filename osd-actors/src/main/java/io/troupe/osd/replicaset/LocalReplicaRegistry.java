package io.troupe.osd.replicaset;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.actors.time.Deadline;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.osd.replica.OsdSettings;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.osd.store.DirectorySegmentDisk;
import io.troupe.osd.store.OsdDiskReserveGuard;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.group.ReplicationGroupHandle;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.Behavior;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node's copies of all its sets, with the workers that maintain them. Thread-safe. */
final class LocalReplicaRegistry {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicaRegistry.class);
  private static final int OBJECTS_PER_STEP = 256;

  /** About 20 MiB at most: the changes of ten seconds at 13,000 objects per second. */
  private static final int RECENT_OBJECTS = 1 << 17;

  /** How long a check waits for this member to apply what the master has. */
  private static final Duration CATCH_UP = Duration.ofSeconds(2);

  /** A disk without replicas shows no errors, and must not get the replicas back at once. */
  private static final long FAULT_NANOS = Duration.ofHours(1).toNanos();

  /** One membership in a set. */
  private final class SetMembership {
    final ReplicationGroupHandle group;
    final ReadOnlyReplicaIndex records;
    final PeerSegmentClient others;
    final ReplicaMaintenanceWorker worker;
    volatile @Nullable LocalReplicaMaintainer member;
    private boolean hasEnded;

    SetMembership(int set, ReplicationGroupHandle group, PeerSegmentClient others) {
      this.group = group;
      this.records =
          new ReadOnlyReplicaIndex(set, ReplicationGroupBackingStore.of(store), group.id());
      this.others = others;
      this.worker =
          new ReplicaMaintenanceWorker(
              set,
              group,
              this::open,
              () -> storesBlocks(set),
              new ObjectIndexSstableScrubber(
                  store, set, settings.scrubInterval(), System.nanoTime()),
              scrubber,
              shared);
    }

    synchronized LocalReplicaMaintainer open() throws IOException {
      int set = records.set();
      if (hasEnded) {
        throw new IOException("this node has left replica set " + set);
      }
      LocalReplicaMaintainer opened = member;
      if (opened == null) {
        String membership =
            GroupMemberStorageLifecycle.member(records.store(), records.group())
                .map(GroupMemberId::value)
                .orElse("");
        opened =
            new LocalReplicaMaintainer(
                new LocalReplicaMaintainer.Id(OsdId.ofSet(set), dirViewCache.self(), membership),
                copy(set),
                records,
                others,
                new LocalReplicaMaintainer.Limits(
                    settings.reserveBytes(), OBJECTS_PER_STEP, RECENT_OBJECTS),
                shared.pace,
                System::nanoTime);
        member = opened;
      }
      return opened;
    }

    synchronized void end() {
      hasEnded = true;
      worker.stop();
    }
  }

  private final Path directory;
  private final Store store;
  private final ClusterViewCache dirViewCache;
  private final OsdSettings settings;
  private final BackgroundDataScrubber scrubber;
  private final ReadLoadBalancer readBalancer;
  private final SharedSetResources shared;
  private final LocalShardStore shards;
  private final Map<Integer, LocalReplicaDisk> copies = new ConcurrentHashMap<>();
  private final Map<Integer, SetMembership> joined = new ConcurrentHashMap<>();
  private volatile boolean isClosed;

  // Guarded by this.
  private Optional<String> fault = Optional.empty();
  private long faultAt;

  LocalReplicaRegistry(
      Path directory,
      Store store,
      ClusterViewCache dirViewCache,
      OsdSettings settings,
      BackgroundDataScrubber scrubber,
      ReadLoadBalancer readBalancer,
      SharedSetResources shared) {
    this.directory = directory;
    this.store = store;
    this.dirViewCache = dirViewCache;
    this.settings = settings;
    this.scrubber = scrubber;
    this.readBalancer = readBalancer;
    this.shared = shared;
    this.shards =
        new LocalShardStore(directory.resolveSibling("shards"), settings.reserveBytes(), scrubber);
  }

  private boolean storesBlocks(int set) {
    return dirViewCache
        .view()
        .set(set)
        .filter(s -> s.storesBlocks(dirViewCache.self()))
        .isPresent();
  }

  /** Creates the set's directory if it is missing. */
  private DirectorySegmentDisk disk(int set) throws IOException {
    return DirectorySegmentDisk.in(directory.resolve(Integer.toString(set)));
  }

  private LocalReplicaDisk copy(int set) throws IOException {
    DirectorySegmentDisk disk = disk(set);
    return copies.computeIfAbsent(
        set, s -> new LocalReplicaDisk(disk, ThreadLocalRandom.current().nextLong()));
  }

  void join(int set, ReplicationGroupHandle group, PeerSegmentClient others) {
    if (joined.containsKey(set)) { // under a new membership, which must not inherit any progress
      end(set);
      copies.remove(set);
    }
    SetMembership membership = new SetMembership(set, group, others);
    joined.put(set, membership);
    if (!isClosed) {
      membership.worker.start();
    }
  }

  private void end(int set) {
    Optional.ofNullable(joined.remove(set)).ifPresent(SetMembership::end);
    Optional.ofNullable(copies.get(set)).ifPresent(LocalReplicaDisk::retire);
  }

  /** Deletes the copy. If the node joins the set again, it begins with nothing. */
  void leave(int set) {
    end(set);
    try {
      copy(set).retire(); // so that no request opens a new one during the deletion
      disk(set).deleteAll();
    } catch (IOException e) {
      LOG.warn("set={} event=copy-not-deleted cause=\"{}\"", set, e.getMessage());
    } finally {
      copies.remove(set);
    }
  }

  private SetMembership membership(int set) throws IOException {
    return Optional.ofNullable(joined.get(set))
        .orElseThrow(() -> new IOException("this node has not joined replica set " + set));
  }

  LocalReplicaMaintainer member(int set) throws IOException {
    return membership(set).open();
  }

  boolean isStalled(int set) {
    LocalReplicaDisk copy = copies.get(set);
    return copy != null
        && copy.health().state(System.nanoTime()) == ReplicaDiskHealthMonitor.State.STALLED;
  }

  /** See {@link ReplicaDiskHealthMonitor#fault}; asked with each heartbeat. */
  synchronized Optional<String> fault() {
    long now = System.nanoTime();
    if (now - faultAt > FAULT_NANOS) {
      fault = Optional.empty();
    }
    for (LocalReplicaDisk copy :
        Stream.concat(copies.values().stream(), shards.disks().stream()).toList()) {
      Optional<String> found = copy.health().fault(now);
      if (found.isPresent()) {
        fault = fault.or(() -> found);
        faultAt = now;
      }
    }
    return fault;
  }

  /** See {@link SegmentReplicaEntity#create}. */
  Behavior<ReplicaCommand> segment(ReplicaSetSegmentId segment, Executor blocking, Executor reading)
      throws IOException {
    if (segment.isShard()) {
      return shards.entity(segment, blocking, reading);
    }
    LocalReplicaDisk copy = copy(segment.set());
    return SegmentReplicaEntity.create(
        copy,
        segment.id(),
        blocking,
        reading,
        new SegmentCallbacks(segment.set(), copy),
        settings.reserveBytes(),
        OsdDiskReserveGuard.Purpose.REPLICATION);
  }

  private final class SegmentCallbacks implements SegmentReplicaEntity.MemberCallbacks {
    private final int set;
    private final LocalReplicaDisk copy;

    SegmentCallbacks(int set, LocalReplicaDisk copy) {
      this.set = set;
      this.copy = copy;
    }

    @Override
    public ReplicaStatusReport report() throws IOException {
      SetMembership membership = joined.get(set);
      LocalReplicaMaintainer member = membership == null ? null : membership.member;
      if (member != null) {
        return member.report();
      }
      copy.probeAfterReadError();
      return new ReplicaStatusReport(
          ReplicaWatermark.of(copy, copy.incarnation()),
          true,
          ReplicaStatusReport.Progress.to(0),
          ReplicaDiskHealthMonitor.State.SLOW,
          false);
    }

    @Override
    public Result<ReplicaScrubResult> check(ReplicaCommand.CheckCopy request) {
      Deadline deadline = Deadline.after(CATCH_UP);
      try {
        while (membership(set).records.position() < request.position()) {
          if (deadline.hasExpired()) {
            return Result.failed(
                Errno.EBUSY, "this replica's object index has not caught up with the master");
          }
          membership(set).group.applyCommitted();
          LockSupport.parkNanos(CATCH_UP.toNanos() / 400);
        }
        return Result.ok(
            membership(set)
                .open()
                .stored()
                .check(request.file(), request.fromObject(), request.belowObject()));
      } catch (IOException | StoreException e) {
        LOG.warn("set={} event=not-mended cause=\"{}\"", set, e.getMessage());
        return Result.failed(Errno.EIO, String.valueOf(e.getMessage()));
      }
    }

    @Override
    public void recordActivity() {
      scrubber.recordActivity();
    }

    @Override
    public boolean acceptsRedirect(long load, int bytes) {
      return readBalancer.acceptsRedirect(load, bytes, System.nanoTime());
    }
  }

  /** After this, no worker changes a directory that the next process may own. */
  void close() {
    isClosed = true;
    shards.close();
    List.copyOf(joined.keySet()).forEach(this::end);
  }

  boolean hasShards() {
    return shards.hasShards();
  }
}
