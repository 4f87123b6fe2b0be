package io.troupe.osd.set;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.ObjectStreamClient;
import io.troupe.actors.stream.Reference;
import io.troupe.actors.stream.Referral;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.GroupStart;
import io.troupe.lsm.group.GroupStore;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.osd.OsdSettings;
import io.troupe.osd.persistence.ReplicaJournal;
import io.troupe.osd.replica.Elsewhere;
import io.troupe.osd.replica.ReplicaEntity;
import io.troupe.osd.store.Extract;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.Scrubber;
import io.troupe.osd.store.StoreFailure;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
import io.troupe.sharding.group.Doubtful;
import io.troupe.sharding.group.Group;
import io.troupe.sharding.group.Memberships;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts the replica sets that this OSD is a member of: its replicas of their segments, and the
 * object stores of the sets that it is master of. Thread-safe.
 */
public final class OsdSets implements Memberships.Content, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OsdSets.class);

  /** An OSD serves several sets, each with its own cache. */
  private static final int PART_OF_CACHE = 4;

  private static final int INLINE_BLOCKS = 4096;

  /** A limit per file, because the changes of a sync must fit into one proposal. */
  private static final int MAX_DIRTY_OBJECTS = 64;

  private static final Duration LOOK_AGAIN = Duration.ofMillis(200);

  /** A successor that has not taken over within this time is not going to. */
  private static final Duration HANDED_OVER = Duration.ofSeconds(5);

  /** For all sets together. */
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(11);

  /** After a disk failure this node declines to be a set's master for this long. */
  private static final Duration RESTS = Duration.ofMinutes(1);

  private final Path directory;
  private final Store records;
  private final ReplicaJournal journal;
  private final Registry registry;
  private final Entities entities;
  private final ObjectStreamClient streams;
  private final Elsewhere elsewhere;
  private final OsdSettings settings;

  /** Runs tasks that may wait for disks or other members. */
  private final Executor blocking;

  private final Scrubber scrubber;
  private final ReadSharing sharing;
  private final LocalMembers members;

  private final Map<Integer, Group> groups = new ConcurrentHashMap<>();

  private final Map<Integer, ServedSet> served = new ConcurrentHashMap<>();

  /** The sets that another member is about to take over. */
  private final Map<Integer, HandingOver> handingOver = new ConcurrentHashMap<>();

  /** Held while a set's store is opened or closed. Other tasks retry later. */
  private final Map<Integer, ReentrantLock> locks = new ConcurrentHashMap<>();

  private final Map<Integer, Long> failedAt = new ConcurrentHashMap<>();
  private volatile boolean closed;

  private final ListedSets listed = new ListedSets();

  /**
   * A set that is closed here while its next master starts.
   *
   * @param closed still knows which members are complete
   * @param epoch the epoch in which this node was master
   */
  private record HandingOver(ServedSet closed, Epoch epoch) {}

  /**
   * Creates the host of an OSD.
   *
   * @param directory holds the segments of all sets
   * @param scrubber scrubs this node's replicas
   * @param sharing chooses the replica that serves a read
   */
  public OsdSets(
      Path directory,
      Store records,
      ReplicaJournal journal,
      Registry registry,
      Entities entities,
      ObjectStreamClient streams,
      Elsewhere elsewhere,
      OsdSettings settings,
      Executor blocking,
      Scrubber scrubber,
      ReadSharing sharing,
      HealingPace pace) {
    this.directory = directory;
    this.records = records;
    this.journal = journal;
    this.registry = registry;
    this.entities = entities;
    this.streams = streams;
    this.elsewhere = elsewhere;
    this.settings = settings.withMaxDirtyObjects(MAX_DIRTY_OBJECTS);
    this.blocking = blocking;
    this.scrubber = scrubber;
    this.sharing = sharing;
    this.members =
        new LocalMembers(directory, records, registry, settings, scrubber, sharing, pace);
  }

  /**
   * Deletes replicas that remain because the node stopped while leaving their sets. Call it before
   * the node joins any set, and only if its store has never lost data: a lost record could make a
   * valid replica look orphaned.
   */
  public void removeLeft() {
    try {
      LeftCopies left =
          LeftCopies.in(directory, known().stream().map(OsdSet::ofLog).collect(Collectors.toSet()));
      blocking.execute(left::delete);
    } catch (IOException e) {
      LOG.warn("event=copies-not-deleted cause=\"{}\"", e.getMessage());
    }
  }

  // ---- entities

  /** Whether the id names a set's segment instead of a file. */
  public static boolean isSegment(FileId file) {
    return Segment.is(file);
  }

  /**
   * Creates the entity of this node's replica of a segment.
   *
   * @param reading threads for redirected reads
   */
  public Behavior<ReplicaCommand> segment(FileId file, Executor reading) {
    Segment s = Segment.of(file);
    try {
      return members.segment(s, blocking, reading);
    } catch (IOException e) {
      throw new IllegalStateException("no directory for set " + s.set(), e);
    }
  }

  /** Creates an entity that refuses all requests, for use before the node has joined its sets. */
  public static Behavior<ReplicaCommand> none(Consumer<ActorRef<ReplicaCommand>> end) {
    return Behaviors.setup(
        context -> {
          end.accept(context.getSelf());
          return Behaviors.receiveMessage(
              command -> {
                if (command instanceof ReplicaEntity.Stop) {
                  return Behaviors.stopped();
                }
                ReplicaEntity.refuse(command, Errno.EREMCHG, "the OSD has just been started");
                return Behaviors.same();
              });
        });
  }

  /**
   * Creates the entity of a file in a set. It refuses requests unless this node is the set's
   * master.
   */
  public Behavior<ReplicaCommand> replica(
      int set, FileId file, Executor disk, Consumer<ActorRef<ReplicaCommand>> end) {
    Optional<ServedSet> serving = serving(set);
    return ReplicaEntity.create(
        () ->
            serving
                .orElseThrow(
                    () -> new StoreFailure(Errno.EREMCHG, "set " + set + " is not served here"))
                .open(file),
        settings,
        disk,
        serving.<ReplicaEntity.Service>map(Served::new).orElse(NOBODY),
        end,
        serving.map(
            s -> new ReplicaEntity.Place(OsdId.ofSet(set), file, elsewhere, s.servedSince())));
  }

  /** Whether this node may answer for a set now. */
  public boolean serves(int set) {
    return serving(set).isPresent();
  }

  private Optional<ServedSet> serving(int set) {
    return Optional.ofNullable(served.get(set)).filter(s -> s.tenure().serves());
  }

  private static final ReplicaEntity.Service NOBODY =
      new ReplicaEntity.Service() {
        @Override
        public boolean serves() {
          return false;
        }

        @Override
        public boolean isOver() {
          return true;
        }
      };

  private final class Served implements ReplicaEntity.Service {
    private final ServedSet set;

    Served(ServedSet set) {
      this.set = set;
    }

    @Override
    public boolean serves() {
      return set.tenure().serves();
    }

    @Override
    public boolean isOver() {
      return set.tenure().isOver();
    }

    @Override
    public Optional<Reference> refer(Extract range, Referral reader) {
      if (reader.step() == Referral.Step.ASKS) {
        return set.refer(range, reader, sharing);
      }
      if (reader.about() != 0) {
        sharing.missed(reader.about(), System.nanoTime());
      }
      if (reader.step() == Referral.Step.DOUBTS) {
        set.look(range, blocking);
      }
      return Optional.empty();
    }
  }

  // ---- membership

  @Override
  public Doubtful.Kind kind() {
    return Doubtful.Kind.SETS;
  }

  @Override
  public Collection<PartitionId> known() {
    return GroupStart.names(GroupStore.of(records)).values().stream()
        .filter(name -> !name.isEmpty() && name.indexOf('/') > 0)
        .map(PartitionId::of)
        .filter(id -> OsdSet.ofLog(id) != 0)
        .toList();
  }

  @Override
  public List<Memberships.Listed> listed(DirectoryView view) {
    return listed.of(view.sets());
  }

  @Override
  public GroupRanges ranges(PartitionId id) {
    return GroupRecords.ranges(OsdSet.ofLog(id));
  }

  /** Sets are not removed. */
  @Override
  public boolean isRemoved(PartitionId id) {
    return false;
  }

  @Override
  public CompletionStage<?> close(PartitionId id) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void joined(PartitionId id, Group group) {
    int set = OsdSet.ofLog(id);
    members.join(set, group, new StreamCopies(set, group, registry, entities, streams));
    groups.put(set, group);
    group.share((node, member) -> share(set, node, member));
    group.bytes(() -> serving(set).map(ServedSet::bytes).orElse(0L));
    group.files(wanted -> serving(set).flatMap(s -> s.files(wanted)));
    group.leaves(to -> handsOver(id, to, () -> group.moveTo(to)));
  }

  /** Returns how much of a set a member has, in percent, or 0 until the set's store is open. */
  private int share(int set, NodeId node, MemberId member) {
    HandingOver leaving = handingOver.get(set);
    return leaving == null
        ? serving(set).map(s -> s.share(node, member)).orElse(0)
        : leaving.closed().share(node, member);
  }

  @Override
  public void changed(PartitionId id) {
    int set = OsdSet.ofLog(id);
    blocking.execute(() -> locked(set, () -> follow(set)));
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
      CompletableFuture.delayedExecutor(LOOK_AGAIN.toMillis(), TimeUnit.MILLISECONDS, blocking)
          .execute(() -> locked(set, work));
    }
  }

  /** Starts or resumes serving if this node is the group's master. */
  private void follow(int set) {
    Group group = groups.get(set);
    if (closed || group == null || !group.mastership().isValid(Instant.now())) {
      return;
    }
    Epoch epoch = group.mastership().epoch();
    HandingOver leaving = handingOver.get(set);
    if (leaving != null && leaving.epoch().equals(epoch)) {
      return;
    }
    handingOver.remove(set); // no other member has taken over
    if (System.nanoTime() - failedAt.getOrDefault(set, Long.MIN_VALUE / 2) < RESTS.toNanos()
        || members.isStalled(set)) {
      group.stepDown();
      return;
    }
    ServedSet before = served.get(set);
    if (before != null && before.resume(epoch)) {
      return;
    }
    if (before != null) {
      served.remove(set);
      before.tenure().end();
      blocking.execute(before::close);
    }
    serve(set, group);
  }

  /**
   * Closes the store after another member has taken over. Its open files would keep deleted
   * segments on the disk.
   */
  private void over(int set) {
    ServedSet before = served.get(set);
    if (before != null && before.tenure().isOver()) {
      served.remove(set);
      before.close();
    }
  }

  /** Steps down after a failure of the local disk, since other members have the same data. */
  private void failed(int set, IOException why) {
    LOG.error("set={} event=disk-fault cause=\"{}\"", set, why.getMessage());
    failedAt.put(set, System.nanoTime());
    Group group = groups.get(set);
    if (group != null) {
      group.stepDown();
    }
  }

  /** Syncs all acknowledged writes first, so that the next master has them. */
  @Override
  public void handsOver(PartitionId id, NodeId to, Runnable handOver) {
    int set = OsdSet.ofLog(id);
    blocking.execute(() -> locked(set, () -> handOver(set, to, handOver)));
  }

  private void handOver(int set, NodeId to, Runnable handOver) {
    ServedSet before = served.get(set);
    if (closed || before == null || !before.tenure().serves() || !before.isComplete(to)) {
      LOG.debug("set={} to={} event=not-handed-over", set, to);
      return;
    }
    try {
      before.rest(); // may take seconds, so clients are still served
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    HandingOver leaving = new HandingOver(before, before.tenure().epoch());
    handingOver.put(set, leaving);
    served.remove(set);
    try {
      before.close(Optional.of(to));
    } finally {
      handOver.run();
      // Resume serving if no other member takes over.
      CompletableFuture.delayedExecutor(HANDED_OVER.toMillis(), TimeUnit.MILLISECONDS, blocking)
          .execute(
              () ->
                  locked(
                      set,
                      () -> {
                        if (handingOver.remove(set, leaving)) {
                          follow(set);
                        }
                      }));
    }
  }

  private void serve(int set, Group group) {
    try {
      ServedSet serving =
          new ServedSet(
              set,
              group,
              records,
              journal,
              members.member(set),
              new StreamCopies(set, group, registry, entities, streams),
              new ObjectStore.Sizes(
                  settings.segmentBytes(),
                  settings.reserveBytes(),
                  settings.blockMapCacheBytes() / PART_OF_CACHE,
                  0,
                  INLINE_BLOCKS,
                  256),
              (file, message) -> entities.tellHere(OsdId.ofSet(set), file, message),
              why -> failed(set, why),
              () -> blocking.execute(() -> locked(set, () -> over(set))),
              scrubber);
      serving.tellRanksWhen(() -> registry.view().protocol() >= Protocol.REWRITES);
      serving.stageSyncsWhen(() -> registry.view().protocol() >= Protocol.BULK_TRANSFERS);
      served.put(set, serving);
      LOG.info("set={} epoch={} event=serves", set, serving.tenure().epoch().number());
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
    int set = OsdSet.ofLog(id);
    groups.remove(set);
    ServedSet before = served.remove(set);
    if (before != null) {
      before.tenure().end();
      blocking.execute(before::close);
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
      if (!each.awaitTermination(CLOSE_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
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
      ServedSet before = served.remove(set);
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
    streams.close();
  }
}
