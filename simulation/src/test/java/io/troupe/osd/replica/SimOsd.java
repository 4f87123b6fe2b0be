package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaExtents;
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
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An OSD with one file: its real core and object store, over a disk and a log in memory that lose
 * what was not synced, fail, are full or stand still. Whoever asks it may wait for ever: after a
 * crash nobody answers. Where it is a {@link SimSet}, what befalls it befalls the master, and
 * another member goes on.
 */
public final class SimOsd {
  /** What happens, and when. */
  public interface Events {
    /** At some moment from now on. */
    void soon(Runnable event);

    void after(Duration delay, Runnable event);

    /** The OSD has forgotten what it had not synced, or is about to. */
    void lost();
  }

  private static final OsdSettings SETTINGS =
      new OsdSettings(
          1 << 20, 0, 1 << 20, Duration.ofSeconds(5), 4, 200, 10, Duration.ofSeconds(3));

  private final Set<Ranks.Rule> rules;
  private final FileId file;
  private final Events events;
  private final Random random;
  private final SimStorage store;

  /** Absent where the file could not be opened: who asks next tries again. */
  private @Nullable ReplicaCore core;

  private @Nullable FileObjects objects;

  /** Nobody of an earlier one calls back. */
  private int life;

  private int timers;

  /** How often its machine was started. */
  private int boots;

  private boolean stopping;
  private boolean restarts;
  private boolean works;
  private boolean standsStill;

  /**
   * Makes one.
   *
   * @param id tells whether it is a set
   * @param leftOut the name of a {@link Ranks.Rule} or a {@link SimSet.Rule}, or nothing
   */
  public SimOsd(OsdId id, FileId file, Events events, Random random, String leftOut)
      throws IOException {
    this.rules = EnumSet.allOf(Ranks.Rule.class);
    this.rules.removeIf(rule -> rule.name().equals(leftOut));
    this.file = file;
    this.events = events;
    this.random = random;
    this.store =
        id.isSet()
            ? new SimSet(id, random.nextLong(), this::after, leftOut)
            : new SimStorage.Single(
                SimStore.later(random.nextLong(), 0, random.nextInt(2) * 1000, 1 << 20));
  }

  /** What a set does by itself may leave work, or end its master. */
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

  private void begin() {
    life++;
    stopping = false;
    core = null;
    objects = null;
    store.hold(false); // a new file may have to be noted first
    try {
      objects = store.open(file);
      core = new ReplicaCore(objects, SETTINGS, new Around(life), rules);
    } catch (StoreFailure e) {
      // As an entity that could not read its state, it refuses what comes.
    }
    store.hold(true);
    if (core != null) {
      core.begin();
    }
  }

  /** What the core leaves to others. */
  private final class Around implements ReplicaCore.Surroundings {
    private final int mine;

    Around(int mine) {
      this.mine = mine;
    }

    private void soon(Consumer<ReplicaCore> event) {
      events.soon(() -> run(event));
    }

    private void run(Consumer<ReplicaCore> event) {
      if (mine == life && core != null) {
        event.accept(core);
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
      int timer = ++timers;
      events.after(
          delay,
          () -> {
            if (timer == timers) {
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
      soon(c -> end());
    }

    @Override
    public void gaveUp(int lost) {
      events.lost();
    }
  }

  /** After each thing that happened here. */
  private void goOn() {
    if (store.isDead()) {
      losePower();
      return;
    }
    if (stopping && core != null && core.isAtRest()) {
      core.left();
      if (restarts) {
        restarts = false;
        try {
          store.stop();
        } catch (IOException e) { // an injected fault: it ends without a mark
          crash(false);
          return;
        }
      }
      begin();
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

  /** The disk and the log do something, if there is anything to do. */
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

  // ---- what it is asked

  private void take(ReplicaRequest request) {
    if (core == null) {
      begin();
    }
    if (core == null) {
      request.refuse(Errno.EIO, "the replica cannot be read");
    } else {
      core.take(request);
    }
    goOn();
  }

  public void transfer(ObjectRequest request, MemorySegment payload, Responder answer) {
    take(new ReplicaRequest.Transfer(new ObjectTask(request, payload, answer)));
  }

  public void sync(boolean soon, Consumer<Result<Synced>> answer) {
    take(
        new ReplicaRequest.Sync(
            soon,
            r -> answer.accept(r.map(s -> new Synced(s.incarnation(), boots, s.takesRewrites())))));
  }

  public void truncate(
      int epoch, long sizeBytes, ReplicaLocation location, Consumer<Result<Done>> answer) {
    take(new ReplicaRequest.Truncate(epoch, sizeBytes, location, answer));
  }

  public void findExtents(long fromObject, Consumer<Result<ReplicaExtents>> answer) {
    take(new ReplicaRequest.FindExtents(fromObject, answer));
  }

  // ---- what befalls it

  /** All that was not synced is gone, or some of it. */
  public void losePower() {
    crash(true);
  }

  /** What the disk's cache has is still there. */
  public void kill() {
    crash(false);
  }

  private void crash(boolean losesPower) {
    restarts = false;
    events.lost();
    life++;
    core = null;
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
    begin();
    goOn();
  }

  /** Nobody has used it lately, and it stops in order: the next one has to find out all. */
  public void end() {
    if (core != null) {
      stopping = true;
      core.stop();
      goOn();
    }
  }

  /** Its process ends in order, and starts again. */
  public void restart() {
    restarts = core != null;
    end();
  }

  public void pass(Duration time) {
    store.pass(time);
  }

  /** A disk that fails, soon, and once. */
  public void failSoon() {
    store.failSoon(random.nextInt(4) == 0);
  }

  public void fill() {
    store.fill();
  }

  /** There is room, and nothing is going to fail. */
  public void heal() {
    store.heal();
  }

  public void standStill(boolean still) {
    standsStill = still;
  }

  // ---- what is there

  /** The content of an object, durable or not; empty where it cannot be read. */
  public Optional<byte[]> content(long object, int length) {
    if (objects == null) {
      begin();
    }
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
