package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.stream.Responder;
import io.troupe.osd.OsdSettings;
import io.troupe.osd.move.Question;
import io.troupe.osd.move.Rules;
import io.troupe.osd.store.Extract;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.ObjectExport;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.SimStore;
import io.troupe.osd.store.StoreFailure;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * A simulated OSD for migration tests, with its own disk and log. It runs one file's real core over
 * the real object store, and can be killed, lose power, or stop the replica cleanly.
 */
final class MovingOsd {
  private static final OsdSettings SETTINGS =
      new OsdSettings(1 << 20, 0, 1 << 20, Duration.ofSeconds(5), 4, 50, 10, Duration.ofSeconds(3));

  /** Carries requests and data between OSDs. */
  interface Network {
    void ask(MovingOsd from, int life, long ticket, Question question);

    void copy(MovingOsd from, int life, Others.Copy copy, List<ObjectExport.Range> ranges);

    void passOn(MovingOsd from, Residence.Gone where, ReplicaRequest request);
  }

  final OsdId id;
  final SimStore store;
  private final FileId file;
  private final Random random;
  private final Network network;
  private final Rules rules;
  private final Deque<Runnable> events = new ArrayDeque<>();
  private final Deque<Runnable> reads = new ArrayDeque<>();
  private ReplicaCore core;
  private FileObjects objects;
  private boolean timer;
  private boolean moveTimer;

  /** How long the timer of a migration really takes. */
  Duration moveTick = Duration.ofMillis(200);

  private boolean stopping;
  private int life;

  MovingOsd(int number, FileId file, Random random, Network network, Rules rules) throws Exception {
    this.id = new OsdId(new UUID(1, number));
    this.file = file;
    this.random = random;
    this.network = network;
    this.rules = rules;
    this.store =
        SimStore.later(
            random.nextLong(),
            0,
            random.nextBoolean() ? 0 : 1000,
            random.nextBoolean() ? 1000 : 1 << 20);
    if (random.nextBoolean()) {
      store.stage(0, 6, 8);
    }
    this.objects = open();
    this.core = begin();
  }

  private FileObjects open() throws StoreFailure {
    store.hold(false); // the inode number may have to be recorded first
    FileObjects opened = store.open(file);
    store.hold(true);
    return opened;
  }

  private ReplicaCore begin() {
    events.clear();
    reads.clear();
    timer = false;
    moveTimer = false;
    stopping = false;
    life++;
    Around around = new Around(life);
    core = new ReplicaCore(objects, SETTINGS, around, around, rules);
    core.begin();
    return core;
  }

  @Override
  public String toString() {
    return id
        + " "
        + objects.residence()
        + " epoch "
        + objects.truncateEpoch()
        + (objects.isDeleted() ? " deleted" : "")
        + (stopping ? " stopping" : "")
        + " events "
        + events.size()
        + " reads "
        + reads.size()
        + " "
        + core;
  }

  int life() {
    return life;
  }

  Residence residence() {
    return objects.residence();
  }

  long incarnation() {
    return objects.incarnation();
  }

  boolean isDeleted() {
    return objects.isDeleted();
  }

  void take(ReplicaRequest request) {
    core.take(request);
  }

  /** Converts a migration request of this OSD to the request that the target receives. */
  ReplicaRequest requestFor(Question question, Consumer<Result<Long>> answer) {
    Consumer<Result<Done>> done = result -> answer.accept(result.map(d -> 0L));
    return switch (question) {
      case Question.Receive q ->
          new ReplicaRequest.Receive(q.number(), q.truncateEpoch(), Optional.of(id), done);
      case Question.Truncate q ->
          new ReplicaRequest.Truncate(q.epoch(), q.sizeBytes(), q.location(), done);
      case Question.Sync _ ->
          new ReplicaRequest.Sync(false, result -> answer.accept(result.map(Synced::incarnation)));
      case Question.Keep q ->
          new ReplicaRequest.Keep(q.number(), q.truncateEpoch(), q.places(), q.withThis(id), done);
      case Question.Discard q -> new ReplicaRequest.Discard(q.number(), Optional.of(id), done);
      case Question.Delete _ -> new ReplicaRequest.Delete(done);
      case Question.Tell _ -> throw new IllegalArgumentException("this goes to the MRC");
    };
  }

  /** Delivers an event, unless the core that it is meant for has been replaced. */
  void tell(int ofLife, Consumer<ReplicaCore> event) {
    if (ofLife == life) {
      event.accept(core);
    }
  }

  private final class Around implements ReplicaCore.Surroundings, Others {
    private final int mine;

    Around(int mine) {
      this.mine = mine;
    }

    private void later(Runnable event) {
      if (mine == life) {
        events.add(event);
      }
    }

    @Override
    public void read(Extract range, Responder answer) {
      reads.add(
          () -> {
            if (answer.begin()) {
              try {
                MemorySegment scratch = MemorySegment.ofArray(new byte[range.scratchBytes()]);
                answer.ok(range.read(scratch), range.owner().incarnation());
              } catch (StoreFailure e) {
                answer.failed(e.errno(), e.detail());
              }
            }
            core.readDone();
          });
    }

    @Override
    public void copy(Copy copy) {
      reads.add(
          () -> {
            if (copy.truncateEpoch() != objects.truncateEpoch()) {
              throw new AssertionError("a truncate has freed blocks that are being read");
            }
            try {
              MemorySegment memory = MemorySegment.ofArray(new byte[copy.sizeBytes()]);
              network.copy(MovingOsd.this, mine, copy, copy.read(memory));
            } catch (StoreFailure e) {
              later(
                  () ->
                      core.copied(
                          copy.ticket(), copy.object(), 0, Result.failed(e.errno(), e.detail())));
            }
            core.copyRead();
          });
    }

    @Override
    public void pace(long ticket, long bytes) {
      later(() -> core.paced(ticket));
    }

    @Override
    public void ask(long ticket, Question question) {
      network.ask(MovingOsd.this, mine, ticket, question);
    }

    @Override
    public void passOn(Residence.Gone where, ReplicaRequest request) {
      network.passOn(MovingOsd.this, where, request);
    }

    @Override
    public void wakeMoveAfter(Duration delay) {
      moveTimer = true;
    }

    @Override
    public void follow(CompletionStage<Void> commit) {
      var unused = commit.whenComplete((nothing, failure) -> later(() -> core.commitDone(failure)));
    }

    @Override
    public void wakeAfter(Duration delay) {
      timer = true;
    }

    @Override
    public void giveWay() {
      later(() -> core.goOn());
    }

    @Override
    public void failed(Throwable why) {
      later(MovingOsd.this::stop);
    }

    @Override
    public void gaveUp(int lost) {}
  }

  // ---- simulation steps

  /** Runs one pending task. Returns false if there is none. */
  boolean step() {
    Deque<Runnable> next =
        events.isEmpty() || (!reads.isEmpty() && random.nextBoolean()) ? reads : events;
    Runnable event = next.poll();
    if (event != null) {
      event.run();
      return true;
    }
    return store.runSync() || store.commit() || store.runBackground();
  }

  /** Runs one step of the disk or the log. */
  void disk() {
    switch (random.nextInt(3)) {
      case 0 -> store.runSync();
      case 1 -> store.commit();
      default -> store.runBackground();
    }
  }

  boolean timePasses(boolean ofMove) {
    if (ofMove ? !moveTimer : !timer) {
      return false;
    }
    if (ofMove) {
      moveTimer = false;
      core.moveIsDue(moveTick);
    } else {
      timer = false;
      core.due();
    }
    return true;
  }

  /** Advances the time by a day and runs the background sweep. */
  void sweep() {
    store.pass(Duration.ofDays(1));
    while (store.runBackground()) {}
    List<FileId> ignored = store.toBeCleared();
    store.hold(false); // the first background task waits for the log
    store.runBackground();
    store.hold(true);
  }

  void stop() {
    stopping = true;
    core.stop();
  }

  /** Replaces a core that has stopped, and returns whether unsynced data was lost. */
  boolean replaceIfAtRest() throws Exception {
    if (!stopping || !core.isAtRest()) {
      return false;
    }
    long before = objects.incarnation();
    core.left();
    objects = open();
    begin();
    return objects.incarnation() != before;
  }

  void crash(boolean losesPower) throws Exception {
    if (losesPower) {
      store.losePower();
    } else {
      store.kill();
    }
    objects = open();
    begin();
  }
}
