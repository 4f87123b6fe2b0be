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
 * The sets that this OSD is a member of: its copies of their segments, and the stores of those that
 * it serves. Thread-safe.
 */
public final class OsdSets implements Memberships.Content, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OsdSets.class);

  /** An OSD serves some sets, each with a cache of its own. */
  private static final int PART_OF_CACHE = 4;

  private static final int INLINE_BLOCKS = 4096;

  /** Of a file: what a sync commits is one proposal. */
  private static final int MAX_DIRTY_OBJECTS = 64;

  private static final Duration LOOK_AGAIN = Duration.ofMillis(200);

  /** Within that time another one has taken over, or will not. */
  private static final Duration HANDED_OVER = Duration.ofSeconds(5);

  /** For all sets together. */
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(11);

  /** After a failure of its disk this node leaves a set to others for so long. */
  private static final Duration RESTS = Duration.ofMinutes(1);

  private final Path directory;
  private final Store records;
  private final ReplicaJournal journal;
  private final Registry registry;
  private final Entities entities;
  private final ObjectStreamClient streams;
  private final Elsewhere elsewhere;
  private final OsdSettings settings;

  /** May wait for disks and for other members. */
  private final Executor blocking;

  private final Scrubber scrubber;
  private final ReadSharing sharing;
  private final LocalMembers members;

  private final Map<Integer, Group> groups = new ConcurrentHashMap<>();

  private final Map<Integer, ServedSet> served = new ConcurrentHashMap<>();

  /** Those that another member is to take over. */
  private final Map<Integer, HandingOver> handingOver = new ConcurrentHashMap<>();

  /** Whoever opens or closes the store of a set has its lock; others look again later. */
  private final Map<Integer, ReentrantLock> locks = new ConcurrentHashMap<>();

  private final Map<Integer, Long> failedAt = new ConcurrentHashMap<>();
  private volatile boolean closed;

  private final ListedSets listed = new ListedSets();

  /**
   * A set that is closed here while its next master begins.
   *
   * @param closed still knows who has everything
   * @param epoch under which it was served
   */
  private record HandingOver(ServedSet closed, Epoch epoch) {}

  /**
   * Of a node with role osd.
   *
   * @param directory for the segments of all sets
   * @param scrubber checks this node's copies
   * @param sharing by whom readers of what it serves are answered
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
   * Deletes copies that nobody knows any more: this node ended while it left their sets. To be
   * called before it takes part in any, and only where its store has never lost anything: they may
   * be what that knew.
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

  // ---- what entities do here

  /** Of a segment that another member writes. */
  public static boolean isSegment(FileId file) {
    return Segment.is(file);
  }

  /**
   * This node's copy of a segment.
   *
   * @param reading threads for readers
   */
  public Behavior<ReplicaCommand> segment(FileId file, Executor reading) {
    Segment s = Segment.of(file);
    try {
      return members.segment(s, blocking, reading);
    } catch (IOException e) {
      throw new IllegalStateException("no directory for set " + s.set(), e);
    }
  }

  /** Before this node takes part in any set. */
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

  /** A file of a set; refuses unless this node serves that. */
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

  /** Before its content can be looked at nobody is known to have any of it. */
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

  /** Looks again later where somebody else is at it, which may take a while. */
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

  /** Serves if the group says so. */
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
    handingOver.remove(set); // it came back, since nobody has taken it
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

  /** Another member serves: what this one has open, of deleted segments for one, takes room. */
  private void over(int set) {
    ServedSet before = served.get(set);
    if (before != null && before.tenure().isOver()) {
      served.remove(set);
      before.close();
    }
  }

  /** This node's disk is to blame: others have the same content. */
  private void failed(int set, IOException why) {
    LOG.error("set={} event=disk-fault cause=\"{}\"", set, why.getMessage());
    failedAt.put(set, System.nanoTime());
    Group group = groups.get(set);
    if (group != null) {
      group.stepDown();
    }
  }

  /** What was acknowledged is synced first: then whoever serves next has all of it. */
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
      before.rest(); // while clients are served: it may take some seconds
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
      // If nobody takes it this node goes on.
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
      group.stepDown(); // somebody else may do better
    } catch (RuntimeException | Error e) {
      LOG.error("set={} event=not-served", set, e);
      group.stepDown();
      throw e;
    }
  }

  /** Its copy goes, too: if it is a member again, it begins with nothing. */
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

  /** Gives up what it serves, in order: nothing that was acknowledged is lost. Once. */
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
        LOG.warn("event=sets-not-closed detail=\"their next masters find what was synced\"");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Somebody may just be opening it. */
  private void closeNow(int set) {
    ReentrantLock lock = locks.computeIfAbsent(set, s -> new ReentrantLock());
    lock.lock();
    try {
      ServedSet before = served.remove(set);
      if (before != null) {
        before.close();
      }
    } catch (RuntimeException e) {
      LOG.error("set={} event=close-failed", set, e); // the others are to be closed all the same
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
