package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.osd.store.SimOsdStorage;
import io.troupe.osd.store.SimReplicaSet;
import io.troupe.osd.store.SimStoreCoder;
import io.troupe.osd.store.SimStoreContents;
import io.troupe.transport.ObjectResponder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A simulated OSD with real replica cores and the real object store. Its in-memory disk and log
 * lose unsynced data, fail, fill up or hang. Requests that are pending at a crash get no reply. If
 * it is a {@link SimReplicaSet}, faults hit the master and another member takes over.
 */
public final class SimOsd {
  /** The simulation's scheduler. */
  public interface EventScheduler {
    /** Runs the event at an arbitrary later time. */
    void soon(Runnable event);

    void after(Duration delay, Runnable event);

    /** Reports that the OSD has lost its unsynced data, or is about to. */
    void lost();
  }

  private final Set<WriteSequenceTracker.ReplaySafetyRule> rules;
  private final EventScheduler eventScheduler;
  private final Random random;
  private final OsdId id;
  private final SimOsdStorage store;

  private final Map<FileId, Replica> replicas = new LinkedHashMap<>();

  /** Present once entities start on demand and can migrate. */
  private Optional<SimMigrationTransport.Network> network = Optional.empty();

  private Set<SnapshotSafetyRule> snapshotRules = EnumSet.allOf(SnapshotSafetyRule.class);

  /** How often its machine was started. */
  private int boots;

  private int crashes;

  /** Batches that wait for their commit, and own files until then. */
  private int batches;

  private boolean isRestarting;
  private boolean isWorkScheduled;
  private boolean isHung;
  private boolean stopsAfterTruncates;
  private Predicate<ReplicaCommand> isDropped = _ -> false;
  private int droppedCommands;
  private int transfersOfParts;
  private boolean hasCoded;
  private boolean isFull;
  private boolean wasWrittenWhileFull;

  /**
   * Creates an OSD.
   *
   * @param id determines whether it is a set
   * @param disabledRule the name of a {@link WriteSequenceTracker.ReplaySafetyRule} or {@link
   *     SimReplicaSet.Rule} to disable, or empty
   */
  public SimOsd(OsdId id, EventScheduler eventScheduler, Random random, String disabledRule)
      throws IOException {
    this.rules = EnumSet.allOf(WriteSequenceTracker.ReplaySafetyRule.class);
    this.rules.removeIf(rule -> rule.name().equals(disabledRule));
    this.eventScheduler = eventScheduler;
    this.random = random;
    this.id = id;
    this.store =
        id.isSet()
            ? new SimReplicaSet(id, random.nextLong(), this::after, disabledRule)
            : new SimOsdStorage.Unreplicated(
                SimObjectStore.stepwise(random.nextLong(), 0, random.nextInt(2) * 1000, 1 << 20));
  }

  /** Schedules a background event of a set, which may create work or end its master. */
  private void after(Duration delay, Runnable event) {
    eventScheduler.after(
        delay,
        () -> {
          event.run();
          advance();
        });
  }

  /**
   * Enables migrations and the staging of small syncs. A stopped entity then stays stopped until
   * its next request, so that bulk requests find unused files; call {@link
   * #wakeFilesWithPendingWork} periodically.
   */
  public void enableSnapshots(
      SimMigrationTransport.Network cluster, Set<SnapshotSafetyRule> followed) {
    network = Optional.of(cluster);
    snapshotRules = followed;
    if (store instanceof SimOsdStorage.Unreplicated single && random.nextBoolean()) {
      single.store().stage(0, 6, 8);
    }
  }

  /** Does the periodic housekeeping of a real OSD. */
  public void wakeFilesWithPendingWork() {
    if (isRestarting || isHung || store.isDead()) {
      return;
    }
    store.hold(false); // the housekeeping waits for the log
    List<FileId> pending = store.objectStore().filesWithPendingWork();
    while (store.runBackground()) {}
    store.hold(true);
    pending.stream()
        .map(file -> replicas.computeIfAbsent(file, Replica::new))
        .filter(r -> r.entity == null)
        .forEach(Replica::begin);
    advance();
  }

  /** Enables and checks the segment index, and begins a round that runs among the other work. */
  public void updateSegmentIndex(int round) {
    if (isRestarting || isHung || store.isDead()) {
      return;
    }
    store.requireCorrectSegmentIndex();
    // Rounds are a minute apart, but no timeout of the store may expire early.
    Duration jump = Duration.ofMinutes(round % 2 == 0 ? 1 : -1);
    store.advanceTime(jump);
    store.objectStore().indexSegmentsWhen(() -> true);
    while (!store.isDead() && store.runBackground()) {}
    store.advanceTime(jump.negated());
    advance();
  }

  public SimStoreContents contents() {
    return store.contents();
  }

  public Optional<SimReplicaSet> set() {
    return store instanceof SimReplicaSet set ? Optional.of(set) : Optional.empty();
  }

  /** The entity of one file. */
  private final class Replica {
    private final FileId file;

    /** Absent if the file could not be opened: the next request tries again. */
    private @Nullable SimReplicaEntity entity;

    private @Nullable FileDataHandle objects;

    /** Counts the cores, so that callbacks of an earlier one are dropped. */
    private int generation;

    /** Why the file could not be opened. */
    private Errno refusal = Errno.EIO;

    Replica(FileId file) {
      this.file = file;
    }

    void forget() {
      generation++;
      entity = null;
      objects = null;
    }

    void begin() {
      forget();
      if (network.isPresent()) {
        store.finishCommitOf(file);
      }

      store.hold(false); // a new inode number may have to be recorded first
      try {
        store.followOnly(snapshotRules);
        objects = store.open(file);
        EntityHost host = new EntityHost(this);
        entity =
            network.isEmpty()
                ? new SimReplicaEntity(objects, 200, host, rules)
                : new SimReplicaEntity(
                    objects,
                    host,
                    new SimMigrationTransport(id, file, network.get(), host),
                    MigrationSafetyRules.ALL);
      } catch (ObjectStoreException e) {
        // Refuse requests, like an entity that cannot read its state.
        refusal = e.errno() == Errno.EBUSY ? Errno.EBUSY : Errno.EIO;
      }
      store.hold(true);
      if (entity != null) {
        entity.core.begin();
      }
    }

    /** Starts the next core at once, unless cores start on demand. */
    void resume() {
      if (network.isEmpty()) {
        begin();
      } else {
        forget();
      }
    }

    void stop() {
      if (entity != null) {
        entity.stop();
      }
    }

    /** Ends a core that was told to stop and has finished its work. */
    void closeIfStopped() {
      if (entity != null && entity.hasStopped()) {
        entity.core.onStopped();
        if (isRestarting) {
          forget();
        } else {
          resume();
        }
      }
    }
  }

  /** Runs the events of one entity on the simulation's scheduler, until the entity is replaced. */
  private final class EntityHost implements SimReplicaEntity.Host, SimMigrationTransport.Entity {
    private final Replica replica;
    private final int generation;
    private int timers;

    EntityHost(Replica replica) {
      this.replica = replica;
      this.generation = replica.generation;
    }

    private void run(Runnable event) {
      if (generation == replica.generation) {
        event.run();
        advance();
      }
    }

    @Override
    public void soon(Runnable event) {
      eventScheduler.soon(() -> run(event));
    }

    @Override
    public void soon(Consumer<PerFileRequestScheduler> event) {
      soon(() -> deliver(event));
    }

    @Override
    public void after(Duration delay, Consumer<PerFileRequestScheduler> event) {
      eventScheduler.after(delay, () -> run(() -> deliver(event)));
    }

    private void deliver(Consumer<PerFileRequestScheduler> event) {
      event.accept(Objects.requireNonNull(replica.entity).core);
    }

    @Override
    public void read(Runnable read, Runnable done) {
      soon(
          () -> {
            read.run();
            done.run();
          });
    }

    @Override
    public void setTimer(Duration delay, Runnable event) {
      int timer = ++timers;
      eventScheduler.after(
          delay,
          () -> {
            if (timer == timers) {
              run(event);
            }
          });
    }

    @Override
    public void failed() {
      eventScheduler.lost();
    }

    @Override
    public void unsyncedDataDropped() {
      eventScheduler.lost();
    }
  }

  /** Schedules the follow-up work after each event. */
  private void advance() {
    if (store.isDead()) {
      losePower();
      return;
    }
    replicas.values().forEach(Replica::closeIfStopped);
    if (isRestarting
        && batches == 0
        && replicas.values().stream().allMatch(r -> r.entity == null)) {
      isRestarting = false;
      try {
        store.stop();
      } catch (IOException e) { // an injected fault: no clean shutdown marker is written
        crash(false);
        return;
      }
      replicas.values().forEach(Replica::resume);
    }
    if (!isWorkScheduled) {
      isWorkScheduled = true;
      if (isHung) {
        eventScheduler.after(Duration.ofMillis(100), this::work);
      } else {
        eventScheduler.soon(this::work);
      }
    }
  }

  /** Runs one pending step of the disk or the log. */
  private void work() {
    isWorkScheduled = false;
    if (isHung) {
      advance();
      return;
    }
    boolean logFirst = random.nextBoolean();
    if ((logFirst && store.commit())
        || store.runSync()
        || store.runBackground()
        || store.commit()
        || store.isDead()) {
      advance();
    }
  }

  // ---- requests

  private void submit(FileId file, ReplicaRequest request) {
    Replica replica = replicas.computeIfAbsent(file, Replica::new);
    if (replica.entity == null && isRestarting) {
      return; // the process is shutting down
    }
    if (replica.entity == null) {
      replica.begin();
    }
    if (replica.entity == null) {
      request.refuse(replica.refusal, "the replica cannot be read");
    } else {
      replica.entity.core.submit(request);
    }
    advance();
  }

  public void transfer(ObjectRequest request, MemorySegment payload, ObjectResponder answer) {
    wasWrittenWhileFull |= isFull && request.kind() == ObjectRequest.Kind.WRITE;
    transfersOfParts += request.file().part() == 0 ? 0 : 1;
    ObjectRequestWithPayload task = new ObjectRequestWithPayload(request, payload, answer);
    if (request.kind() != ObjectRequest.Kind.BATCH) {
      submit(request.file(), new ReplicaRequest.ObjectIo(task));
    } else if (!isRestarting) {
      serveBatch(task);
    }
  }

  private void serveBatch(ObjectRequestWithPayload carrier) {
    Replica root = replicas.computeIfAbsent(carrier.request().file(), Replica::new);
    if (root.objects == null) {
      root.begin();
    }
    FileDataHandle objects = root.objects;
    if (objects == null) {
      carrier.responder().failed(root.refusal, "the replica cannot be read");
    } else {
      int generation = crashes;
      AtomicBoolean isOver = new AtomicBoolean();
      BooleanSupplier replies = // the last thing that a batch asks
          () -> {
            isOver.set(true);
            return true;
          };
      SmallFileBatchExecutor.Scheduler disk =
          (delay, work) ->
              eventScheduler.after(
                  delay,
                  () -> {
                    if (generation == crashes) {
                      work.run();
                      batches -= isOver.get() ? 1 : 0;
                      advance();
                    }
                  });
      if (carrier.responder().begin()) {
        store.hold(false); // a new inode number may have to be recorded first
        new SmallFileBatchExecutor(
                objects, new SmallIoBatchRequest(carrier, member -> true), replies, disk)
            .run();
        store.hold(true);
        batches += isOver.get() ? 0 : 1;
      }
    }
    advance();
  }

  /** Runs a request for the whole store, which the entity of the root directory receives. */
  private void serveStore(FileId root, Consumer<FileDataHandle> request) {
    Replica replica = replicas.computeIfAbsent(root, Replica::new);
    if (isRestarting || isHung) {
      return;
    }
    if (replica.objects == null) {
      replica.begin();
    }
    if (replica.objects != null) {
      store.hold(false); // a new inode number may have to be recorded first
      request.accept(replica.objects);
      store.hold(true);
    }
    advance();
  }

  public void tell(FileId file, ReplicaCommand command) {
    if (isDropped.test(command)) {
      droppedCommands++;
      return;
    }
    switch (command) {
      case ReplicaCommand.Snapshots c ->
          serveStore(file, root -> root.versions().ofStore().execute(c.request()));
      case ReplicaCommand.GetFreeSpace c -> serveStore(file, _ -> c.replyTo().tell(freeBytes()));
      case ReplicaCommand.DeleteFiles c ->
          serveStore(
              file,
              root -> {
                var unused =
                    root.deleteOthers(c.inodes())
                        .thenAccept(deleted -> c.replyTo().tell(Result.ok(deleted)));
              });
      case ReplicaCommand.Truncate _ when stopsAfterTruncates -> {
        tellEntity(file, command);
        replicas.computeIfAbsent(file, Replica::new).stop();
        advance();
      }
      default -> tellEntity(file, command);
    }
  }

  private Result<Long> freeBytes() {
    try {
      return Result.ok(store.objectStore().freeBytes());
    } catch (IOException e) {
      return Result.failed(Errno.EIO, e.toString());
    }
  }

  public boolean hasCoded() {
    return hasCoded;
  }

  public boolean wasWrittenWhileFull() {
    return wasWrittenWhileFull;
  }

  public int transfersOfParts() {
    return transfersOfParts;
  }

  /** Makes a single OSD stand for a coded set, and codes its data in the background. */
  public void useCode(ErasureCode code) {
    if (store instanceof SimOsdStorage.Unreplicated(SimObjectStore single)) {
      try {
        keepCoding(single.useCode(code));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void keepCoding(SimStoreCoder coder) {
    after(
        Duration.ofMillis(random.nextInt(1_000)),
        () -> {
          if (!isRestarting && !isHung) {
            coder.request();
            try {
              for (int steps = random.nextInt(20); steps > 0 && coder.step(); steps--) {}
              hasCoded = hasCoded || !coder.stripes().isEmpty();
            } catch (IOException e) {
              // An injected fault has hit the removal of copies, which the next step repeats.

            }
          }
          keepCoding(coder);
        });
  }

  private void tellEntity(FileId file, ReplicaCommand command) {
    submit(
        file,
        switch (command) {
          case ReplicaCommand.Sync c ->
              new ReplicaRequest.Sync(c.soon(), r -> c.replyTo().tell(r.map(this::withBoot)));
          case ReplicaCommand.Truncate c -> ReplicaRequest.Truncate.of(c);
          case ReplicaCommand.RuleOutTruncate c -> ReplicaRequest.RuleOutTruncate.of(c);
          case ReplicaCommand.TrimVersions c -> ReplicaRequest.TrimVersions.of(c);
          case ReplicaCommand.FindSnapshotExtents c ->
              new ReplicaRequest.FindSnapshotExtents(
                  c.snapshot(), c.since(), c.fromObject(), c.replyTo()::tell);
          case ReplicaCommand.Move c ->
              new ReplicaRequest.Move(c.to(), c.replyTo()::tell, c.splits());
          case ReplicaCommand.Receive c ->
              new ReplicaRequest.PrepareTarget(
                  c.number(), c.truncateEpoch(), c.from(), c.newestSnapshot(), c.replyTo()::tell);
          case ReplicaCommand.Keep c ->
              new ReplicaRequest.TakeOwnership(
                  c.number(),
                  c.truncateEpoch(),
                  c.places(),
                  c.former(),
                  c.fences(),
                  c.replyTo()::tell);
          case ReplicaCommand.Fence c -> ReplicaRequest.Fence.of(c);
          case ReplicaCommand.Discard c ->
              new ReplicaRequest.Discard(c.number(), c.from(), c.replyTo()::tell);
          case ReplicaCommand.SyncOf c ->
              new ReplicaRequest.SyncOfFormerOsd(c.former(), c.replyTo()::tell);
          case ReplicaCommand.FindExtents c ->
              new ReplicaRequest.FindExtents(c.fromObject(), c.replyTo()::tell);
          case ReplicaCommand.Delete c -> new ReplicaRequest.Delete(c.replyTo()::tell);
          case ReplicaCommand.GetSyncedEnd c -> new ReplicaRequest.GetSyncedEnd(c.replyTo()::tell);
          default -> throw new AssertionError("not simulated: " + command);
        });
  }

  private DataSyncReply withBoot(DataSyncReply synced) {
    return new DataSyncReply(synced.incarnation(), boots, synced.takesRewrites());
  }

  // ---- faults

  /** Loses some or all of the unsynced data. */
  public void losePower() {
    crash(true);
  }

  /** Kills the process. Data in the disk's cache survives. */
  public void kill() {
    crash(false);
  }

  private void crash(boolean losesPower) {
    isRestarting = false;
    crashes++;
    batches = 0;
    eventScheduler.lost();
    replicas.values().forEach(Replica::forget);
    try {
      if (losesPower) {
        boots++;
        store.losePower();
      } else {
        store.kill();
      }
    } catch (IOException e) {
      throw new AssertionError("the store does not start any more", e);
    }
    replicas.values().forEach(Replica::resume);
    advance();
  }

  /** Stops all replicas cleanly, as if they were idle. Their successors reload the state. */
  public void passivateAll() {
    if (isServing()) {
      replicas.values().forEach(Replica::stop);
      advance();
    }
  }

  private boolean isServing() {
    return replicas.values().stream().anyMatch(r -> r.entity != null);
  }

  /** Restarts the process cleanly. */
  public void restart() {
    isRestarting = isServing();
    passivateAll();
  }

  public void advanceTime(Duration time) {
    store.advanceTime(time);
  }

  /** Makes one of the next disk operations fail. */
  public void failSoon() {
    store.failSoon(random.nextInt(4) == 0);
  }

  public void fill() {
    isFull = true;
    store.fill();
  }

  public void keepReserve() {
    store.keepReserve();
  }

  public void fillToReserve() {
    store.fillToReserve();
  }

  /** See {@link SimObjectStore#refuseStartRecords}; not for a replica set. */
  public void refuseStartRecords() {
    ((SimOsdStorage.Unreplicated) store).store().refuseStartRecords();
  }

  public void acceptStartRecords() {
    ((SimOsdStorage.Unreplicated) store).store().acceptStartRecords();
  }

  /** Restores free space and cancels all injected faults. */
  public void heal() {
    isFull = false;
    store.heal();
  }

  /** Stops an entity after each truncate, so that the purge is left to its successor. */
  public void stopAfterTruncates() {
    stopsAfterTruncates = true;
  }

  /** Drops the matching commands without a reply, until the next call. */
  public void dropCommands(Predicate<ReplicaCommand> matches) {
    isDropped = matches;
  }

  public int droppedCommands() {
    return droppedCommands;
  }

  public void setHung(boolean hung) {
    isHung = hung;
  }

  // ---- inspection

  /** Returns an object's data, durable or not, or empty if it cannot be read. */
  public Optional<byte[]> content(FileId file, long object, int length) {
    Replica replica = replicas.computeIfAbsent(file, Replica::new);
    if (replica.objects == null) {
      replica.begin();
    }
    FileDataHandle objects = replica.objects;
    if (objects == null) {
      return Optional.empty();
    }
    try {
      return Optional.of(read(objects, object, length));
    } catch (ObjectStoreException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns by object the data of an unreplicated file that no power loss can take.
   *
   * @param pending a truncate that the MRC has committed, and that this OSD may have yet to apply
   */
  public Map<Long, byte[]> durableContent(
      FileId file, List<Long> objects, int length, Optional<PendingTruncate> pending) {
    try {
      FileDataHandle durable = ((SimOsdStorage.Unreplicated) store).store().openDurable(file);
      Map<Long, byte[]> found = new HashMap<>();
      long end =
          pending
              .filter(cut -> cut.truncateEpoch() > durable.truncateEpoch())
              .map(PendingTruncate::sizeBytes)
              .orElse(Long.MAX_VALUE);
      for (long object : objects) {
        byte[] bytes = read(durable, object, length);
        Arrays.fill(bytes, Math.clamp(end - object * length, 0, length), length, (byte) 0);
        found.put(object, bytes);
      }
      return found;
    } catch (IOException | ObjectStoreException e) {
      throw new AssertionError("the synced state cannot be read", e);
    }
  }

  private static byte[] read(FileDataHandle file, long object, int length)
      throws ObjectStoreException {
    MemorySegment scratch = MemorySegment.ofArray(new byte[length]);
    return file.content().locate(object, 0, length).read(scratch).toArray(ValueLayout.JAVA_BYTE);
  }
}
