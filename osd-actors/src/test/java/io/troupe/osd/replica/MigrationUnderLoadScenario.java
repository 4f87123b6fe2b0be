package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.migration.MigrationStateMachine;
import io.troupe.osd.migration.OutgoingMigrationRequest;
import io.troupe.osd.replica.ObjectCall.Reply;
import io.troupe.osd.store.MigrationBlockReader;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.SnapshotRequests;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * A migration between two simulated OSDs under a client that never pauses. The client writes,
 * appends, punches holes and truncates faster than the network delivers, and none of its calls may
 * fail or wait for long.
 */
final class MigrationUnderLoadScenario implements SimMigrationOsd.Network {
  static final int UNIT = 2048;
  static final int PER_OBJECT = 8;
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 8)), 42);

  /** The migration's timer ticks every 200 ms, and the network delivers one message per step. */
  static final int STEPS_PER_TICK = 10;

  private static final int STEPS_PER_SNAPSHOT = 8 * STEPS_PER_TICK;
  private static final int MAX_WAIT_STEPS = 30 * STEPS_PER_TICK;
  private static final int MAX_STEPS = 600 * STEPS_PER_TICK;

  final SimMigrationOsd source;
  final SimMigrationOsd target;
  private final Random random;
  private final List<Runnable> wire = new ArrayList<>();

  /** The deliveries that join the wire at a later step. */
  private final Map<Integer, Runnable> delayed = new HashMap<>();

  /** The byte that fills each unit that is not a hole. */
  private final NavigableMap<Integer, Byte> expected = new TreeMap<>();

  /** The expected data of each snapshot. */
  private final Map<Integer, Map<Integer, Byte>> snapshots = new TreeMap<>();

  private SnapshotSet set = SnapshotSet.NONE;
  private int nextSnapshotStep = Integer.MAX_VALUE;
  private int units;
  private int versionDelaySteps;
  private int epoch;
  private int steps;
  private int callsPerStep;
  private int truncatePercent;
  private boolean clientWaits;
  private int calledAt;
  private Optional<Errno> targetFault = Optional.empty();

  MigrationUnderLoadScenario(long seed, MigrationSafetyRules rules, int objects) throws Exception {
    random = new Random(seed);
    source = new SimMigrationOsd(0, FILE, random, this, rules);
    target = new SimMigrationOsd(1, FILE, random, this, rules);
    while (units < objects * PER_OBJECT) {
      write(units, PER_OBJECT, (byte) (1 + units / PER_OBJECT));
      while (source.step()) {}
    }
  }

  /** The migration must finish in its first attempt, with the right data and honest progress. */
  static void check(long seed, MigrationSafetyRules rules) throws Exception {
    MigrationUnderLoadScenario move = new MigrationUnderLoadScenario(seed, rules, 24);
    move.load(2, new int[] {0, 2, 20, 100}[Math.floorMod(seed, 4)]);
    move.start();
    move.finish();

    assertThat(move.target.residence()).isEqualTo(new MigrationState.Local(1));
    assertThat(move.status().orThrow().copiedBytes()).isLessThan(32L * PER_OBJECT * UNIT);
    move.assertData(move.target);
  }

  /** The migration must finish although snapshots keep being taken, and take all of them along. */
  static void checkWithSnapshots(long seed, MigrationSafetyRules rules) throws Exception {
    MigrationUnderLoadScenario move = new MigrationUnderLoadScenario(seed, rules, 12);
    move.load(2, new int[] {0, 2, 20}[Math.floorMod(seed, 3)]);
    move.nextSnapshotStep = 0;
    move.run(2);

    move.start();
    move.finish();

    assertThat(move.target.residence()).isEqualTo(new MigrationState.Local(1));
    move.assertData(move.target);
    move.assertSnapshots();
    assertThat(move.source.store.objectsInIndex()).isZero();
  }

  /**
   * Scattered writes to a large file preserve blocks faster than the target's slow log stores them.
   */
  static void checkWithSlowVersions(long seed) throws Exception {
    MigrationUnderLoadScenario move =
        new MigrationUnderLoadScenario(seed, MigrationSafetyRules.ALL, 300);
    move.load(2, 0);
    move.nextSnapshotStep = 0;
    move.versionDelaySteps = 12 * STEPS_PER_TICK;
    move.run(1);

    move.start();
    move.finish();

    move.assertData(move.target);
  }

  private void takeSnapshot() {
    if (source.flush()) {
      set = SnapshotRequests.plusOne(set);
      source.install(set);
      target.install(set);
      snapshots.put(set.last(), new TreeMap<>(expected));
      nextSnapshotStep = steps + STEPS_PER_SNAPSHOT;
    }
  }

  private void assertSnapshots() {
    snapshots.forEach(
        (snapshot, data) -> {
          for (int first = 0; first < units + 4 * PER_OBJECT; first += PER_OBJECT) {
            List<Result<Reply>> replies = new ArrayList<>();
            transfer(
                target,
                request(ObjectRequest.Kind.READ, first, PER_OBJECT).inSnapshot(snapshot),
                MemorySegment.NULL,
                replies::add);
            while (target.step()) {}
            for (int i = 0; i < PER_OBJECT; i++) {
              assertThat(replies.getFirst().orThrow().bytes()[i * UNIT])
                  .as("unit %d of snapshot %d", first + i, snapshot)
                  .isEqualTo(data.getOrDefault(first + i, (byte) 0));
            }
          }
        });
  }

  void load(int calls, int percentOfTruncates) {
    callsPerStep = calls;
    truncatePercent = percentOfTruncates;
  }

  void failTarget(Optional<Errno> with) {
    targetFault = with;
  }

  void start() {
    source.submit(new ReplicaRequest.Move(Optional.of(target.id), _ -> {}, List.of()));
  }

  void finish() {
    runUntil(() -> source.residence() instanceof MigrationState.Migrated);
    runUntil(() -> target.residence() instanceof MigrationState.Local);
  }

  Result<FileMigrationProgress> status() {
    List<Result<FileMigrationProgress>> reply = new ArrayList<>();
    source.submit(new ReplicaRequest.Move(Optional.empty(), reply::add, List.of()));
    runUntil(() -> !reply.isEmpty());
    return reply.getFirst();
  }

  void run(int ticks) {
    int end = steps + ticks * STEPS_PER_TICK;
    runUntil(() -> steps == end);
  }

  void runUntil(BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      if (++steps > MAX_STEPS || (clientWaits && steps - calledAt > MAX_WAIT_STEPS)) {
        throw new AssertionError("stuck at step " + steps + ": " + source);
      }
      for (int i = 0; i < callsPerStep; i++) {
        while (source.step()) {}
        if (!clientWaits && !(source.residence() instanceof MigrationState.Migrated)) {
          if (steps >= nextSnapshotStep) {
            takeSnapshot();
          } else {
            call();
          }
        }
      }
      Optional.ofNullable(delayed.remove(steps)).ifPresent(wire::add);
      if (!wire.isEmpty()) { // while the last call may still be committing
        wire.remove(random.nextInt(Math.min(4, wire.size()))).run();
      }
      while (source.step() || target.step()) {}
      if (steps % STEPS_PER_TICK == 0) {
        source.fireTimer(true);
      }
    }
  }

  // ---- the client

  private void call() {
    byte value = (byte) (1 + random.nextInt(255));
    if (random.nextInt(100) < truncatePercent) {
      truncate(Math.max(1, units - random.nextInt(4)));
    } else if (random.nextInt(3) == 0) {
      write(units, PER_OBJECT - units % PER_OBJECT, value);
    } else {
      int unit = random.nextInt(units);
      write(unit, unit % 2 == 0 ? 2 : 1, random.nextInt(4) == 0 ? 0 : value);
    }
  }

  /** Punches a hole if the value is 0. */
  void write(int first, int count, byte value) {
    clientWaits = true;
    calledAt = steps;
    byte[] data = new byte[count * UNIT];
    Arrays.fill(data, value);
    transfer(
        source,
        request(value == 0 ? ObjectRequest.Kind.PUNCH : ObjectRequest.Kind.WRITE, first, count),
        MemorySegment.ofArray(data),
        reply -> {
          clientWaits = false;
          if (!(source.residence() instanceof MigrationState.Migrated)) { // else it was redirected
            assertThat(reply).isInstanceOf(Result.Ok.class);
            for (int unit = first; unit < first + count; unit++) {
              expected.put(unit, value);
            }
            units = Math.max(units, first + count);
          }
        });
  }

  private void truncate(int kept) {
    clientWaits = true;
    calledAt = steps;
    var location =
        new ReplicaLocation(new StripingPolicy(PER_OBJECT * UNIT, 1), List.of(source.id));
    source.submit(
        new ReplicaRequest.Truncate(
            ++epoch,
            (long) kept * UNIT,
            location,
            0,
            0,
            reply -> {
              clientWaits = false;
              if (reply instanceof Result.Failed<Done> f
                  && f.errno() == Errno.EBUSY
                  && source.residence() instanceof MigrationState.Migrated) {
                epoch--; // not applied; an MRC would repeat it once the target serves the file
                return;
              }
              assertThat(reply).isEqualTo(Result.ok(Done.DONE));
              expected.tailMap(kept).clear();
              units = kept;
            }));
  }

  private ObjectRequest request(ObjectRequest.Kind kind, int unit, int count) {
    return ObjectRequest.of(
        kind,
        ObjectTarget.live(FILE, epoch, 1),
        new ObjectExtent(unit / PER_OBJECT, unit % PER_OBJECT * UNIT, count * UNIT));
  }

  /** Stops the client and compares the file. The given units must read as EIO. */
  void assertData(SimMigrationOsd at, Integer... lost) {
    load(0, 0);
    runUntil(() -> !clientWaits);
    for (int unit = 0; unit < units + 4 * PER_OBJECT; unit++) {
      List<Result<Reply>> replies = new ArrayList<>();
      transfer(at, request(ObjectRequest.Kind.READ, unit, 1), MemorySegment.NULL, replies::add);
      while (at.step()) {}
      Object found =
          switch (replies.getFirst()) {
            case Result.Ok<Reply>(Reply reply) -> reply.bytes()[0];
            case Result.Failed<Reply> f -> f.errno();
          };
      assertThat(found)
          .as("unit %d", unit)
          .isEqualTo(
              List.of(lost).contains(unit) ? Errno.EIO : expected.getOrDefault(unit, (byte) 0));
    }
  }

  // ---- the network

  private static void transfer(
      SimMigrationOsd to, ObjectRequest request, MemorySegment data, Consumer<Result<Reply>> then) {
    to.submit(ObjectCall.of(request, data, then));
  }

  private void send(Consumer<Result<Long>> reply, Runnable delivery) {
    wire.add(
        () ->
            targetFault.ifPresentOrElse(e -> reply.accept(Result.failed(e, "injected")), delivery));
  }

  @Override
  public void ask(
      SimMigrationOsd from, int life, long ticket, OutgoingMigrationRequest migrationRequest) {
    Consumer<Result<Long>> reply =
        r -> from.deliver(life, core -> core.onMigrationReply(ticket, r));
    if (migrationRequest instanceof OutgoingMigrationRequest.NotifyMrc) {
      wire.add(() -> reply.accept(Result.ok(MigrationStateMachine.OPEN)));
    } else {
      send(reply, () -> target.submit(from.requestFor(migrationRequest, reply)));
    }
  }

  @Override
  public void copy(
      SimMigrationOsd from,
      int life,
      MigrationTransport.ObjectTransfer objectTransfer,
      List<MigrationBlockReader.Range> ranges) {
    Consumer<Result<Long>> reply =
        r ->
            from.deliver(
                life,
                c ->
                    c.copied(
                        objectTransfer.ticket(),
                        objectTransfer.object(),
                        objectTransfer.sizeBytes(),
                        r));
    List<Result<Long>> results = new ArrayList<>();
    Consumer<Result<Reply>> collect =
        result -> {
          results.add(result.map(Reply::incarnation));
          if (results.size() == ranges.size()) {
            reply.accept(results.stream().reduce(MigrationClient::combine).orElseThrow());
          }
        };
    send(
        reply,
        () -> {
          ranges.forEach(
              r -> transfer(target, objectTransfer.request(FILE, r), r.bytes(), collect));
          if (ranges.isEmpty()) {
            reply.accept(Result.ok(target.incarnation()));
          }
        });
    if (versionDelaySteps > 0
        && objectTransfer.object() == MigrationStateMachine.MigrationEffects.VERSIONS_OBJECT) {
      delayed.put(steps + versionDelaySteps, wire.removeLast());
    }
  }

  @Override
  public void forward(SimMigrationOsd from, MigrationState.Migrated where, ReplicaRequest request) {
    wire.add(() -> target.submit(request));
  }
}
