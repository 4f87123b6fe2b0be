package io.troupe.mrc.volume;

import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.Tree.Garbage;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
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
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Deletes the objects of files that are gone: works through the garbage records, a bounded number
 * at a time; a record goes when every OSD of the file has answered. An OSD that is away is asked
 * again later. New garbage is collected for a moment: an OSD syncs deletes that come together once,
 * and what people wait for is not behind each of them. The reaper also reminds File entities of
 * files without a name, so that a restart in between leaves none behind.
 */
final class Reaper {
  /** Of one partition. */
  sealed interface Command {}

  /** The partition serves. */
  record Begin() implements Command {}

  /** The Volume knows who has what open: files without a name may be looked after. */
  record OpensKnown() implements Command {}

  /** New garbage, as its records have it. */
  record Discarded(List<Garbage> files) implements Command {}

  /** There may be garbage that nobody told of. */
  record Rescan() implements Command {}

  /** The garbage that it was asked for is on the disk, or that is not known. */
  record Synced(boolean durable) implements Command {}

  /** Garbage has been collected for long enough. */
  private record Collected() implements Command {}

  private record Tick() implements Command {}

  private record Deleted(long inode, boolean everywhere) implements Command {}

  /** So long new garbage waits for more, unless there is enough for all that may be under way. */
  static final Duration COLLECTING = Duration.ofMillis(400);

  /** From so many files on an OSD is asked for all at once: it may leave each to be asked for. */
  static final int LEAST_TOGETHER = 4;

  /** Orphans reminded of per tick. */
  private static final int MAX_ORPHANS = 1_000;

  /** Files remembered to be deleted; the records know the rest. */
  private static final int MAX_TODO = 10_000;

  private final ActorContext<Command> context;
  private final PartitionId partition;
  private final Namespace namespace;
  private final ActorRef<VolumeCommand> volume;
  private final Entities entities;
  private final Registry registry;
  private final VolumeSettings settings;
  private final Set<Long> underWay = new HashSet<>();
  private final Deque<Garbage> todo = new ArrayDeque<>();

  /**
   * Garbage that may not be on the disk. To delete its objects then could leave the file without
   * them.
   */
  private List<Garbage> unsynced = new ArrayList<>();

  /** Garbage of which the Volume will tell that it is on the disk. */
  private List<Garbage> syncing = List.of();

  private boolean opensKnown;

  /** Records may exist that are neither under way nor to do. */
  private boolean incomplete = true;

  /** The looks through garbage and orphans go on behind these; 0 from the first. */
  private long garbageSeen;

  private long orphansSeen;

  private Reaper(
      ActorContext<Command> context,
      PartitionId partition,
      Namespace namespace,
      ActorRef<VolumeCommand> volume,
      Entities entities,
      VolumeSettings settings) {
    this.context = context;
    this.partition = partition;
    this.namespace = namespace;
    this.volume = volume;
    this.entities = entities;
    this.registry = Registry.get(context.getSystem());
    this.settings = settings;
  }

  static Behavior<Command> create(
      PartitionId partition,
      Namespace namespace,
      ActorRef<VolumeCommand> volume,
      Entities entities,
      VolumeSettings settings) {
    Behavior<Command> reaper =
        Behaviors.setup(
            context ->
                Behaviors.withTimers(
                    timers ->
                        new Reaper(context, partition, namespace, volume, entities, settings)
                            .behavior(timers)));
    // A record that cannot be read must not keep all other files' objects for ever.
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
              remindOrphans();
              return Behaviors.same();
            })
        .onMessage(
            Discarded.class,
            d -> {
              add(d.files());
              if (todo.size() + unsynced.size() >= settings.reapAtOnce()) {
                return work();
              }
              if (!timers.isTimerActive(Collected.class)) {
                timers.startSingleTimer(Collected.class, new Collected(), COLLECTING);
              }
              return Behaviors.same();
            })
        .onMessage(Collected.class, c -> work())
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
                remindOrphans();
              }
              return rescan();
            })
        .onMessage(
            Deleted.class,
            d -> {
              underWay.remove(d.inode());
              if (d.everywhere()) {
                volume.tell(new VolumeEntity.Reaped(d.inode()));
              } else {
                incomplete = true;
              }
              boolean enough = underWay.isEmpty() || todo.size() >= settings.reapAtOnce();
              return enough ? work() : Behaviors.same();
            })
        .build();
  }

  private void add(List<Garbage> files) {
    for (Garbage g : files) {
      if (todo.size() + unsynced.size() + syncing.size() < MAX_TODO) {
        unsynced.add(g);
      } else {
        incomplete = true;
      }
    }
  }

  /**
   * Looks the records through only when some may have been missed: deleted ones slow the look down.
   * It goes on where it ended before, so that files of an OSD that stays away hold up nobody.
   */
  private Behavior<Command> rescan() {
    if (incomplete && todo.isEmpty() && unsynced.isEmpty() && syncing.isEmpty()) {
      List<Garbage> found = namespace.garbage(garbageSeen, MAX_TODO);
      boolean all = garbageSeen == 0 && found.size() < MAX_TODO;
      garbageSeen = found.size() < MAX_TODO ? 0 : found.getLast().inode();
      incomplete = !all;
      add(found);
    }
    return work();
  }

  private void remindOrphans() {
    List<Long> found = namespace.orphans(orphansSeen, MAX_ORPHANS);
    for (long inode : found) {
      volume.tell(new VolumeEntity.Nameless(inode));
    }
    orphansSeen = found.size() < MAX_ORPHANS ? 0 : found.getLast();
  }

  private Behavior<Command> work() {
    if (syncing.isEmpty() && !unsynced.isEmpty()) {
      syncing = unsynced;
      unsynced = new ArrayList<>();
      volume.tell(new VolumeEntity.SyncForReaper());
    }
    if (underWay.size() <= settings.reapAtOnce() / 2) { // else they would go one by one
      deleteNext();
    }
    return Behaviors.same();
  }

  private void deleteNext() {
    Map<Long, List<OsdId>> places = new LinkedHashMap<>();
    Map<OsdId, List<Long>> byOsd = new HashMap<>();
    while (underWay.size() < settings.reapAtOnce() && !todo.isEmpty()) {
      Garbage g = todo.remove();
      if (!underWay.add(g.inode())) {
        continue;
      }
      List<OsdId> osds =
          g.xlocs().replicas().stream()
              .flatMap(replica -> replica.osds().stream())
              .filter(
                  osd -> osd.isSet() || !registry.isGivenUp(osd.node())) // nothing is left there
              .toList();
      if (osds.stream().allMatch(osd -> osd.isSet() || registry.isOnline(osd.node()))) {
        places.put(g.inode(), osds);
        osds.forEach(osd -> byOsd.computeIfAbsent(osd, o -> new ArrayList<>()).add(g.inode()));
      } else {
        context.getSelf().tell(new Deleted(g.inode(), false));
      }
    }
    Map<OsdId, CompletableFuture<Set<Long>>> together = new HashMap<>();
    byOsd.forEach((osd, inodes) -> together.put(osd, deleteTogether(osd, inodes)));
    places.forEach((inode, osds) -> delete(inode, osds, together));
  }

  /** Those that the OSD has deleted; it is asked for each of the others then. */
  private CompletableFuture<Set<Long>> deleteTogether(OsdId osd, List<Long> inodes) {
    if (inodes.size() < LEAST_TOGETHER || registry.view().protocol() < Protocol.BULK) {
      return CompletableFuture.completedFuture(Set.of());
    }
    return entities
        .<Result<List<Long>>>ask(
            osd,
            file(FileId.ROOT_INODE),
            r -> new ReplicaCommand.DeleteFiles(inodes, r),
            settings.requestTimeout())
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
      long inode, List<OsdId> osds, Map<OsdId, CompletableFuture<Set<Long>>> together) {
    List<CompletableFuture<Result<Done>>> answers = new ArrayList<>();
    for (OsdId osd : osds) {
      answers.add(
          Objects.requireNonNull(together.get(osd))
              .thenCompose(
                  deleted ->
                      deleted.contains(inode)
                          ? CompletableFuture.completedFuture(Result.ok(Done.DONE))
                          : entities.<Result<Done>>ask(
                              osd,
                              file(inode),
                              ReplicaCommand.Delete::new,
                              settings.requestTimeout())));
    }
    CompletableFuture<Void> all =
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new));
    context.pipeToSelf(
        all,
        (nothing, failure) ->
            new Deleted(
                inode,
                failure == null
                    && answers.stream().allMatch(a -> a.join() instanceof Result.Ok<Done>)));
  }
}
