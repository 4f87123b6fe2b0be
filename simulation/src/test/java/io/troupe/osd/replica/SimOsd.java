package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Responder;
import io.troupe.osd.OsdSettings;
import io.troupe.osd.store.Extract;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.SimSet;
import io.troupe.osd.store.SimStorage;
import io.troupe.osd.store.SimStore;
import io.troupe.osd.store.StoreFailure;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated OSD with real replica cores and the real object store. Its in-memory disk and log
 * lose unsynced data, fail, fill up or hang. Requests that are pending at a crash get no reply. If
 * it is a {@link SimSet}, faults hit the master and another member takes over.
 */
public final class SimOsd {
  /** The simulation's scheduler. */
  public interface Events {
    /** Runs the event at an arbitrary later time. */
    void soon(Runnable event);

    void after(Duration delay, Runnable event);

    /** Reports that the OSD has lost its unsynced data, or is about to. */
    void lost();
  }

  private static final OsdSettings SETTINGS =
      new OsdSettings(
          1 << 20, 0, 1 << 20, Duration.ofSeconds(5), 4, 200, 10, Duration.ofSeconds(3));

  private final Set<Ranks.Rule> rules;
  private final Events events;
  private final Random random;
  private final SimStorage store;

  private final Map<FileId, Replica> replicas = new LinkedHashMap<>();

  /** How often its machine was started. */
  private int boots;

  private int crashes;

  /** Batches that wait for their commit, and own files until then. */
  private int batches;

  private boolean restarts;
  private boolean works;
  private boolean standsStill;

  /**
   * Creates an OSD.
   *
   * @param id determines whether it is a set
   * @param leftOut the name of a {@link Ranks.Rule} or {@link SimSet.Rule} to disable, or empty
   */
  public SimOsd(OsdId id, Events events, Random random, String leftOut) throws IOException {
    this.rules = EnumSet.allOf(Ranks.Rule.class);
    this.rules.removeIf(rule -> rule.name().equals(leftOut));
    this.events = events;
    this.random = random;
    this.store =
        id.isSet()
            ? new SimSet(id, random.nextLong(), this::after, leftOut)
            : new SimStorage.Single(
                SimStore.later(random.nextLong(), 0, random.nextInt(2) * 1000, 1 << 20));
  }

  /** Schedules a background event of a set, which may create work or end its master. */
  private void after(Duration delay, Runnable event) {
    events.after(
        delay,
        () -> {
          event.run();
          goOn();
        });
  }

  public Optional<SimSet> set() {
    return store instanceof SimSet set ? Optional.of(set) : Optional.empty();
  }

  /** The entity of one file. */
  private final class Replica {
    private final FileId file;

    /** Absent if the file could not be opened: the next request tries again. */
    private @Nullable ReplicaCore core;

    private @Nullable FileObjects objects;

    /** Counts the cores, so that callbacks of an earlier one are dropped. */
    private int life;

    private int timers;
    private boolean stopping;

    /** Why the file could not be opened. */
    private Errno refusal = Errno.EIO;

    Replica(FileId file) {
      this.file = file;
    }

    void forget() {
      life++;
      stopping = false;
      core = null;
      objects = null;
    }

    void begin() {
      forget();
      store.hold(false); // a new inode number may have to be recorded first
      try {
        objects = store.open(file);
        core = new ReplicaCore(objects, SETTINGS, new Around(this, life), rules);
      } catch (StoreFailure e) {
        // Refuse requests, like an entity that cannot read its state.
        refusal = e.errno() == Errno.EBUSY ? Errno.EBUSY : Errno.EIO;
      }
      store.hold(true);
      if (core != null) {
        core.begin();
      }
    }

    void stop() {
      if (core != null) {
        stopping = true;
        core.stop();
      }
    }

    /** Ends a core that was told to stop and has finished its work. */
    void leaveIfAtRest() {
      if (stopping && core != null && core.isAtRest()) {
        core.left();
        if (restarts) {
          forget();
        } else {
          begin();
        }
      }
    }
  }

  /** Queues the core's effects as simulation events. */
  private final class Around implements ReplicaCore.Surroundings {
    private final Replica replica;
    private final int mine;

    Around(Replica replica, int mine) {
      this.replica = replica;
      this.mine = mine;
    }

    private void soon(Consumer<ReplicaCore> event) {
      events.soon(() -> run(event));
    }

    private void run(Consumer<ReplicaCore> event) {
      if (mine == replica.life && replica.core != null) {
        event.accept(replica.core);
        goOn();
      }
    }

    @Override
    public void read(Extract range, Responder answer) {
      soon(
          c -> {
            try {
              if (answer.begin()) {
                MemorySegment scratch = MemorySegment.ofArray(new byte[range.scratchBytes()]);
                answer.read(
                    range.read(scratch),
                    range.owner().incarnation(),
                    range.owner().truncateEpoch(),
                    1);
              }
            } catch (StoreFailure e) {
              answer.failed(e.errno(), e.detail());
            }
            c.readDone();
          });
    }

    @Override
    public void follow(CompletionStage<Void> commit) {
      var unused = commit.whenComplete((nothing, failure) -> soon(c -> c.commitDone(failure)));
    }

    @Override
    public void wakeAfter(Duration delay) {
      int timer = ++replica.timers;
      events.after(
          delay,
          () -> {
            if (timer == replica.timers) {
              run(ReplicaCore::due);
            }
          });
    }

    @Override
    public void giveWay() {
      soon(ReplicaCore::goOn);
    }

    @Override
    public void failed(Throwable why) {
      events.lost();
      soon(c -> replica.stop());
    }

    @Override
    public void gaveUp(int lost) {
      events.lost();
    }
  }

  /** Schedules the follow-up work after each event. */
  private void goOn() {
    if (store.isDead()) {
      losePower();
      return;
    }
    replicas.values().forEach(Replica::leaveIfAtRest);
    if (restarts && batches == 0 && replicas.values().stream().allMatch(r -> r.core == null)) {
      restarts = false;
      try {
        store.stop();
      } catch (IOException e) { // an injected fault: no clean shutdown marker is written
        crash(false);
        return;
      }
      replicas.values().forEach(Replica::begin);
    }
    if (!works) {
      works = true;
      if (standsStill) {
        events.after(Duration.ofMillis(100), this::work);
      } else {
        events.soon(this::work);
      }
    }
  }

  /** Runs one pending step of the disk or the log. */
  private void work() {
    works = false;
    if (standsStill) {
      goOn();
      return;
    }
    boolean logFirst = random.nextBoolean();
    if ((logFirst && store.commit())
        || store.runSync()
        || store.runBackground()
        || store.commit()
        || store.isDead()) {
      goOn();
    }
  }

  // ---- requests

  private void take(FileId file, ReplicaRequest request) {
    Replica replica = replicas.computeIfAbsent(file, Replica::new);
    if (replica.core == null && restarts) {
      return; // the process is shutting down
    }
    if (replica.core == null) {
      replica.begin();
    }
    if (replica.core == null) {
      request.refuse(replica.refusal, "the replica cannot be read");
    } else {
      replica.core.take(request);
    }
    goOn();
  }

  public void transfer(ObjectRequest request, MemorySegment payload, Responder answer) {
    ObjectTask task = new ObjectTask(request, payload, answer);
    if (request.kind() != ObjectRequest.Kind.BATCH) {
      take(request.file(), new ReplicaRequest.Transfer(task));
    } else if (!restarts) {
      serveBatch(task);
    }
  }

  private void serveBatch(ObjectTask carrier) {
    Replica root = replicas.computeIfAbsent(carrier.request().file(), Replica::new);
    if (root.objects == null) {
      root.begin();
    }
    FileObjects objects = root.objects;
    if (objects == null) {
      carrier.answer().failed(root.refusal, "the replica cannot be read");
    } else {
      int life = crashes;
      AtomicBoolean isOver = new AtomicBoolean();
      BooleanSupplier replies = // the last thing that a batch asks
          () -> {
            isOver.set(true);
            return true;
          };
      BatchExecution.Scheduler disk =
          (delay, work) ->
              events.after(
                  delay,
                  () -> {
                    if (life == crashes) {
                      work.run();
                      batches -= isOver.get() ? 1 : 0;
                      goOn();
                    }
                  });
      if (carrier.answer().begin()) {
        store.hold(false); // a new inode number may have to be recorded first
        new BatchExecution(objects, new BatchTask(carrier, member -> true), replies, disk).run();
        store.hold(true);
        batches += isOver.get() ? 0 : 1;
      }
    }
    goOn();
  }

  public void tell(FileId file, ReplicaCommand command) {
    take(
        file,
        switch (command) {
          case ReplicaCommand.Sync c ->
              new ReplicaRequest.Sync(c.soon(), r -> c.replyTo().tell(r.map(this::withBoot)));
          case ReplicaCommand.Truncate c ->
              new ReplicaRequest.Truncate(
                  c.truncateEpoch(), c.sizeBytes(), c.location(), c.replyTo()::tell);
          case ReplicaCommand.FindExtents c ->
              new ReplicaRequest.FindExtents(c.fromObject(), c.replyTo()::tell);
          case ReplicaCommand.Delete c -> new ReplicaRequest.Delete(c.replyTo()::tell);
          case ReplicaCommand.GetSyncedEnd c -> new ReplicaRequest.GetSyncedEnd(c.replyTo()::tell);
          default -> throw new AssertionError("not simulated: " + command);
        });
  }

  private Synced withBoot(Synced synced) {
    return new Synced(synced.incarnation(), boots, synced.takesRewrites());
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
    restarts = false;
    crashes++;
    batches = 0;
    events.lost();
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
    replicas.values().forEach(Replica::begin);
    goOn();
  }

  /** Stops all replicas cleanly, as if they were idle. Their successors reload the state. */
  public void end() {
    if (isServing()) {
      replicas.values().forEach(Replica::stop);
      goOn();
    }
  }

  private boolean isServing() {
    return replicas.values().stream().anyMatch(r -> r.core != null);
  }

  /** Restarts the process cleanly. */
  public void restart() {
    restarts = isServing();
    end();
  }

  public void pass(Duration time) {
    store.pass(time);
  }

  /** Makes one of the next disk operations fail. */
  public void failSoon() {
    store.failSoon(random.nextInt(4) == 0);
  }

  public void fill() {
    store.fill();
  }

  /** Restores free space and cancels all injected faults. */
  public void heal() {
    store.heal();
  }

  public void standStill(boolean still) {
    standsStill = still;
  }

  // ---- inspection

  /** Returns an object's data, durable or not, or empty if it cannot be read. */
  public Optional<byte[]> content(FileId file, long object, int length) {
    Replica replica = replicas.computeIfAbsent(file, Replica::new);
    if (replica.objects == null) {
      replica.begin();
    }
    FileObjects objects = replica.objects;
    if (objects == null) {
      return Optional.empty();
    }
    try {
      MemorySegment scratch = MemorySegment.ofArray(new byte[length]);
      MemorySegment found = objects.content().locate(object, 0, length).read(scratch);
      return Optional.of(found.toArray(ValueLayout.JAVA_BYTE));
    } catch (StoreFailure e) {
      return Optional.empty();
    }
  }
}
