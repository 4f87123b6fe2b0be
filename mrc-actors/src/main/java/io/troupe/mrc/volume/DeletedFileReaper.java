package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.PartitionMetadataReader.DeletedFile;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Deletes the objects of deleted files. It processes a bounded number of garbage records at a time,
 * and removes a record when all the file's OSDs have replied. Unreachable OSDs are retried later.
 * New garbage is batched briefly, so that an OSD syncs once for many deletes and foreground
 * requests do not queue behind each. The reaper also rechecks orphans, so that a restart leaks
 * none.
 */
final class DeletedFileReaper {
  /** The messages of one partition's reaper. */
  sealed interface Command {}

  /** The partition has started serving. */
  record Begin() implements Command {}

  /** The Volume knows all opens, so orphans may be processed. */
  record OpensKnown() implements Command {}

  /** Reports new garbage records. */
  record Discarded(List<DeletedFile> files) implements Command {}

  /** There may be unreported garbage records. */
  record Rescan() implements Command {}

  /** Reports whether the requested sync of the garbage records is known to have succeeded. */
  record Synced(boolean durable) implements Command {}

  private record BatchDelayElapsed() implements Command {}

  private record Tick() implements Command {}

  private record Deleted(DeletedFile file, boolean everywhere) implements Command {}

  /** How long new garbage waits for more, unless it already fills the concurrency limit. */
  static final Duration BATCH_DELAY = Duration.ofMillis(400);

  /**
   * The minimum number of files for a bulk delete. The OSD may leave any to individual requests.
   */
  static final int MIN_BULK_DELETE = 4;

  /** Orphans rechecked per tick. */
  private static final int MAX_ORPHANS = 1_000;

  /** The limit of the in-memory queue. A rescan of the records finds the rest. */
  private static final int MAX_TODO = 10_000;

  private final ActorContext<Command> context;
  private final PartitionId partition;
  private final NamespaceReader namespace;
  private final ActorRef<VolumeCommand> volume;
  private final Entities entities;
  private final ClusterViewCache dirViewCache;
  private final MrcSettings settings;
  private final Set<Long> inFlight = new HashSet<>();
  private final Deque<DeletedFile> todo = new ArrayDeque<>();

  /** Garbage that may not be durable. After a crash the file could reappear without its objects. */
  private List<DeletedFile> unsynced = new ArrayList<>();

  /** Garbage whose sync the Volume has yet to confirm. */
  private List<DeletedFile> syncing = List.of();

  private boolean opensKnown;

  /** Whether there may be records that are neither in flight nor queued. */
  private boolean incomplete = true;

  /** The inodes after which the garbage and orphan scans continue; 0 to start over. */
  private long garbageCursor;

  private long orphanCursor;

  private DeletedFileReaper(
      ActorContext<Command> context,
      PartitionId partition,
      NamespaceReader namespace,
      ActorRef<VolumeCommand> volume,
      Entities entities,
      MrcSettings settings) {
    this.context = context;
    this.partition = partition;
    this.namespace = namespace;
    this.volume = volume;
    this.entities = entities;
    this.dirViewCache = ClusterViewCache.get(context.getSystem());
    this.settings = settings;
  }

  static Behavior<Command> create(
      PartitionId partition,
      NamespaceReader namespace,
      ActorRef<VolumeCommand> volume,
      Entities entities,
      MrcSettings settings) {
    Behavior<Command> reaper =
        Behaviors.setup(
            context ->
                Behaviors.withTimers(
                    timers ->
                        new DeletedFileReaper(
                                context, partition, namespace, volume, entities, settings)
                            .behavior(timers)));
    // An unreadable record must not block the deletion of all other files' objects.
    return Behaviors.supervise(reaper).onFailure(SupervisorStrategy.resume());
  }

  private Behavior<Command> behavior(TimerScheduler<Command> timers) {
    return Behaviors.receive(Command.class)
        .onMessage(
            Begin.class,
            b -> {
              timers.startTimerWithFixedDelay(new Tick(), settings.reapInterval());
              return rescan();
            })
        .onMessage(
            OpensKnown.class,
            o -> {
              opensKnown = true;
              recheckOrphans();
              return Behaviors.same();
            })
        .onMessage(
            Discarded.class,
            d -> {
              add(d.files());
              if (todo.size() + unsynced.size() >= settings.maxConcurrentReaps()) {
                return work();
              }
              if (!timers.isTimerActive(BatchDelayElapsed.class)) {
                timers.startSingleTimer(
                    BatchDelayElapsed.class, new BatchDelayElapsed(), BATCH_DELAY);
              }
              return Behaviors.same();
            })
        .onMessage(BatchDelayElapsed.class, c -> work())
        .onMessage(
            Synced.class,
            s -> {
              if (s.durable()) {
                todo.addAll(syncing);
              } else {
                incomplete = true;
              }
              syncing = List.of();
              return work();
            })
        .onMessage(
            Rescan.class,
            r -> {
              incomplete = true;
              return rescan();
            })
        .onMessage(
            Tick.class,
            t -> {
              if (opensKnown) {
                recheckOrphans();
              }
              return rescan();
            })
        .onMessage(
            Deleted.class,
            d -> {
              inFlight.remove(d.file().inode());
              if (d.everywhere()) {
                volume.tell(new VolumeEntity.Reaped(d.file()));
              } else {
                incomplete = true;
              }
              boolean enough = inFlight.isEmpty() || todo.size() >= settings.maxConcurrentReaps();
              return enough ? work() : Behaviors.same();
            })
        .build();
  }

  private void add(List<DeletedFile> files) {
    for (DeletedFile g : files) {
      if (todo.size() + unsynced.size() + syncing.size() < MAX_TODO) {
        unsynced.add(g);
      } else {
        incomplete = true;
      }
    }
  }

  /**
   * Scans the records only if some may have been missed, since tombstones slow the scan. It resumes
   * where it stopped, so that files on an unreachable OSD do not starve the others.
   */
  private Behavior<Command> rescan() {
    if (incomplete && todo.isEmpty() && unsynced.isEmpty() && syncing.isEmpty()) {
      List<DeletedFile> found = namespace.garbage(garbageCursor, MAX_TODO);
      boolean all = garbageCursor == 0 && found.size() < MAX_TODO;
      garbageCursor = found.size() < MAX_TODO ? 0 : found.getLast().inode();
      incomplete = !all;
      add(found);
    }
    return work();
  }

  private void recheckOrphans() {
    List<Long> found = namespace.orphans(orphanCursor, MAX_ORPHANS);
    for (long inode : found) {
      volume.tell(new VolumeEntity.RecheckOrphan(inode));
    }
    orphanCursor = found.size() < MAX_ORPHANS ? 0 : found.getLast();
  }

  private Behavior<Command> work() {
    if (syncing.isEmpty() && !unsynced.isEmpty()) {
      syncing = unsynced;
      unsynced = new ArrayList<>();
      volume.tell(new VolumeEntity.SyncForReaper());
    }
    if (inFlight.size() <= settings.maxConcurrentReaps() / 2) {
      // otherwise files would be deleted one by one
      deleteNext();
    }
    return Behaviors.same();
  }

  private void deleteNext() {
    Map<DeletedFile, List<OsdId>> locations = new LinkedHashMap<>();
    Map<OsdId, List<DeletedFile>> byOsd = new HashMap<>();
    while (inFlight.size() < settings.maxConcurrentReaps() && !todo.isEmpty()) {
      DeletedFile g = todo.remove();
      if (!inFlight.add(g.inode())) {
        incomplete = true; // the record may have changed from a truncate to a deletion

        continue;
      }
      List<OsdId> osds =
          g.xlocs().osds().stream()
              .filter(
                  osd ->
                      osd.isSet()
                          || !dirViewCache.isDecommissioned(
                              osd.store().node())) // nothing is left there
              .toList();
      if (osds.stream().allMatch(osd -> osd.isSet() || dirViewCache.isOnline(osd.store().node()))) {
        locations.put(g, osds);
        osds.forEach(osd -> byOsd.computeIfAbsent(osd, o -> new ArrayList<>()).add(g));
      } else {
        context.getSelf().tell(new Deleted(g, false));
      }
    }
    Map<OsdId, CompletableFuture<Set<Long>>> bulkResults = new HashMap<>();
    byOsd.forEach((osd, files) -> bulkResults.put(osd, bulkDelete(osd, files)));
    locations.forEach((file, osds) -> delete(file, osds, bulkResults));
  }

  /** Returns the files that the OSD has deleted in bulk. The others are requested individually. */
  private CompletableFuture<Set<Long>> bulkDelete(OsdId osd, List<DeletedFile> files) {
    List<Long> deleted =
        files.stream().filter(f -> f.retention().isEmpty()).map(DeletedFile::inode).toList();
    List<StoreSnapshotRequest.RetainedFile> retained =
        files.stream().flatMap(f -> f.retention().stream()).toList();
    return askInBulk(osd, deleted.size(), r -> new ReplicaCommand.DeleteFiles(deleted, r))
        .thenCombine(
            askInBulk(
                osd,
                retained.size(),
                r -> new ReplicaCommand.Snapshots(new StoreSnapshotRequest.Retain(retained, r))),
            (one, other) ->
                Stream.concat(one.stream(), other.stream()).collect(Collectors.toSet()));
  }

  private CompletableFuture<Set<Long>> askInBulk(
      OsdId osd, int files, Function<ActorRef<Result<List<Long>>>, ReplicaCommand> command) {
    if (files < MIN_BULK_DELETE || osd.part() != 0) {
      return CompletableFuture.completedFuture(Set.of());
    }
    return entities
        .<Result<List<Long>>>ask(osd, file(FileId.ROOT_INODE), command, settings.requestTimeout())
        .handle(
            (answer, failure) ->
                answer instanceof Result.Ok<List<Long>>(List<Long> deleted)
                    ? Set.copyOf(deleted)
                    : Set.<Long>of())
        .toCompletableFuture();
  }

  private FileId file(long inode) {
    return new FileId(partition.volume(), inode);
  }

  private void delete(
      DeletedFile file, List<OsdId> osds, Map<OsdId, CompletableFuture<Set<Long>>> bulkResults) {
    long inode = file.inode();
    List<CompletableFuture<Result<Done>>> answers = new ArrayList<>();
    for (OsdId osd : osds) {
      answers.add(
          Objects.requireNonNull(bulkResults.get(osd))
              .thenCompose(
                  deleted ->
                      deleted.contains(inode)
                          ? CompletableFuture.completedFuture(Result.ok(Done.DONE))
                          : entities.<Result<Done>>ask(
                              osd, file(inode), file::command, settings.requestTimeout())));
    }
    CompletableFuture<Void> all =
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new));
    context.pipeToSelf(
        all,
        (nothing, failure) ->
            new Deleted(
                file,
                failure == null
                    && answers.stream().allMatch(a -> a.join() instanceof Result.Ok<Done>)));
  }
}
