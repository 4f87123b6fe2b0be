package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.osd.coding.ShardHost;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.migration.MigrationStateMachine;
import io.troupe.osd.migration.OutgoingMigrationRequest;
import io.troupe.osd.store.MigrationBlockReader;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.SimShardOsd;
import io.troupe.osd.store.SimStoreCoder;
import io.troupe.osd.store.SnapshotRequests;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Migrates a file between three OSDs, with real cores and object stores, while clients write, read,
 * sync and truncate it. OSDs are killed and lose power, and messages are lost, delayed or
 * duplicated.
 */
final class MigrationSimTest {
  private static final int RUNS = 1_500;
  private static final int BUSY_RUNS = 160;
  private static final int SNAPSHOT_RUNS = 500;
  private static final int CODED_RUNS = 150;
  private static final int RUNS_WITHOUT_A_RULE = 10_000;
  private static final int STEPS = 700;
  private static final int OSDS = 3;
  private static final int CLIENTS = 2;
  private static final int UNIT = 2048;
  private static final int OBJECT = 8192;
  private static final int PER_OBJECT = OBJECT / UNIT;
  private static final int UNITS = 5 * PER_OBJECT;
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 8)), 42);

  @Test
  void migrationLosesNoData() {
    SeededSimulationRunner.each(RUNS, seed -> new Simulation(seed, MigrationSafetyRules.ALL).go());
  }

  @Test
  void aMoveFinishesUnderLoadThatNeverPauses() {
    SeededSimulationRunner.each(
        BUSY_RUNS, seed -> MigrationUnderLoadScenario.check(seed, MigrationSafetyRules.ALL));
  }

  @Test
  void migrationKeepsAllSnapshots() {
    SeededSimulationRunner.each(
        SNAPSHOT_RUNS, seed -> new Simulation(seed, MigrationSafetyRules.ALL).withSnapshots().go());
  }

  @Test
  void filesAreConvertedBetweenCopiesAndCodesWhileTheyAreCoded() {
    LongAdder shardRequestsOfSources = new LongAdder();

    SeededSimulationRunner.each(
        CODED_RUNS,
        seed ->
            new Simulation(seed, MigrationSafetyRules.ALL)
                .withSnapshots()
                .withCodes(shardRequestsOfSources)
                .go());

    assertThat(shardRequestsOfSources.sum()).isPositive();
  }

  @Test
  void aMoveWithSnapshotsFinishesUnderLoadThatNeverPauses() {
    SeededSimulationRunner.each(
        BUSY_RUNS,
        seed -> MigrationUnderLoadScenario.checkWithSnapshots(seed, MigrationSafetyRules.ALL));
  }

  @Test
  void clientsAreSlowedDownToTheRateAtWhichVersionsAreCopied() throws Exception {
    MigrationUnderLoadScenario.checkWithSlowVersions(1);
  }

  @ParameterizedTest
  @EnumSource(MigrationSafetyRules.Rule.class)
  void detectsEachDisabledRule(MigrationSafetyRules.Rule rule) {
    MigrationSafetyRules rules = MigrationSafetyRules.without(rule);
    long first = // saves a long search
        switch (rule) {
          case NO_READS_BESIDE_TRUNCATES -> 913;
          case NUMBER_ATTEMPTS -> 318;
          case SEND_CLIENTS_AWAY -> 2_028;
          default -> 1;
        };

    boolean fails =
        switch (rule) {
          case HOLD_WRITES,
              THROTTLE_CLIENTS,
              MIRROR_TRUNCATES,
              TRUNCATE_FIRST,
              SYNC_AFTER_LAST_CHANGE ->
              SeededSimulationRunner.anyFails(
                  BUSY_RUNS, seed -> MigrationUnderLoadScenario.check(seed, rules));
          case MIRROR_VERSIONS, COMMIT_BEFORE_SWITCH ->
              SeededSimulationRunner.anyFails(
                  BUSY_RUNS, seed -> MigrationUnderLoadScenario.checkWithSnapshots(seed, rules));
          default ->
              SeededSimulationRunner.anyFails(
                  first, RUNS_WITHOUT_A_RULE, seed -> new Simulation(seed, rules).go());
        };

    assertThat(fails).isTrue();
  }

  /** The values that one unit of the file may hold. */
  private static final class UnitModel {
    /** The first value is durable, and the last is the most recently acknowledged. */
    List<Integer> history = new ArrayList<>(List.of(0));

    /** Whether an OSD that had the unit has lost its unsynced data. */
    boolean uncertain;

    /** The value of a write that is in flight or whose outcome is unknown. */
    Optional<Integer> pending = Optional.empty();

    void assertRead(int value) {
      boolean isRight =
          pending.filter(p -> p == value).isPresent()
              || (uncertain ? history.contains(value) : history.getLast() == value);
      assertThat(isRight)
          .as("%s is none of %s, pending %s, uncertain %s", value, history, pending, uncertain)
          .isTrue();
      if (uncertain) {
        uncertain = false;
        history.add(value);
      }
    }

    void set(int value) {
      history.add(value);
      pending = Optional.empty();
      uncertain = false;
    }

    void durable(int value) {
      history = new ArrayList<>(List.of(value));
      uncertain = false;
    }
  }

  private static final class Simulation implements SimMigrationOsd.Network {
    private final Random random;
    private final boolean truncatesOften;
    private final List<SimMigrationOsd> osds = new ArrayList<>();
    private final List<UnitModel> units = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();

    /** Messages in flight. */
    private final List<Runnable> inFlight = new ArrayList<>();

    /** The file's location according to the MRC. */
    private OsdId location;

    /** Increases with each change of the location. */
    private int view;

    private int epoch;
    private boolean deleted;
    private boolean faultsDisabled;

    private boolean writesStopped;

    private int number;
    private int crashes;
    private final List<SimStoreCoder> coders = new ArrayList<>();
    private boolean takesSnapshots;
    private SnapshotSet set = SnapshotSet.NONE;

    /** The objects of each snapshot. */
    private final Map<Integer, List<byte[]>> snapshots = new TreeMap<>();

    Simulation(long seed, MigrationSafetyRules rules) throws Exception {
      random = new Random(seed);
      truncatesOften = seed % 5 < 2;
      for (int i = 0; i < OSDS; i++) {
        osds.add(new SimMigrationOsd(i, FILE, random, this, rules));
      }
      location = osds.getFirst().id;
      for (int i = 0; i < UNITS; i++) {
        units.add(new UnitModel());
      }
      for (int i = 0; i < CLIENTS; i++) {
        clients.add(new Client(i));
      }
    }

    Simulation withSnapshots() {
      takesSnapshots = true;
      return this;
    }

    /** Gives two OSDs different codes. The third keeps its data as it is. */
    Simulation withCodes(LongAdder shardRequestsOfSources) throws Exception {
      for (ErasureCode code : List.of(new ErasureCode(2, 1), new ErasureCode(3, 2))) {
        SimMigrationOsd osd = osds.get(coders.size());
        coders.add(osd.useCode(code));
        coders.getLast().client.beforeRequest =
            () ->
                shardRequestsOfSources.add(
                    osd.residence() instanceof MigrationState.Outgoing ? 1 : 0);
      }
      return this;
    }

    void go() throws Exception {
      for (int i = 0; i < STEPS; i++) {
        step();
      }
      faultsDisabled = true;
      settle();
      codeAll();
      coders.forEach(this::takeShardsOffline);
      writesStopped = true;
      clients.forEach(Client::readAll);
      settle();
      assertSnapshots();
      assertNothingIsLeftElsewhere();
      if (random.nextBoolean()) {
        ask(
            osd(location),
            new ReplicaRequest.Move(Optional.of(other(location)), r -> {}, List.of()));
        for (int i = random.nextInt(60); i > 0; i--) {
          osds.get(random.nextInt(OSDS)).step();
          deliver();
        }
      }
      deleted = true;
      delete();
      settle();
      for (SimMigrationOsd o : osds) {
        assertThat(o.store.objectsInIndex()).as("objects left at %s", o.id).isZero();
      }
      codeAll();
      coders.forEach(coder -> assertThat(coder.client.files()).as("shards left").isEmpty());
    }

    private void codingStep(SimStoreCoder coder) throws Exception {
      List<SimShardOsd> holders = coder.client.osds();
      switch (random.nextInt(40)) {
        case 0 -> takeShardsOffline(coder);
        case 1 -> holders.get(random.nextInt(holders.size())).restart(true);
        case 2, 3, 4 -> holders.forEach(osd -> osd.state = ShardHost.State.UP);
        case 5, 6, 7, 8, 9, 10 -> coder.request();
        default -> {
          for (int i = random.nextInt(6); i >= 0 && coder.step(); i--) {}
        }
      }
    }

    /** Leaves just enough OSDs to read. */
    private void takeShardsOffline(SimStoreCoder coder) {
      List<SimShardOsd> holders = new ArrayList<>(coder.client.osds());
      Collections.shuffle(holders, random);
      for (int i = 0; i < holders.size(); i++) {
        holders.get(i).state =
            i < coder.code().parityShards() ? ShardHost.State.AWAY : ShardHost.State.UP;
      }
    }

    private void codeAll() throws Exception {
      for (SimStoreCoder coder : coders) {
        coder.client.osds().forEach(osd -> osd.state = ShardHost.State.UP);
        coder.codeAll();
      }
    }

    private void step() throws Exception {
      if (!coders.isEmpty() && random.nextInt(3) == 0) {
        codingStep(coders.get(random.nextInt(coders.size())));
      }
      if (takesSnapshots && random.nextInt(12) == 0) {
        snapshotStep();
      }
      if (truncatesOften
          && osd(location).residence() instanceof MigrationState.Outgoing
          && random.nextInt(8) == 0) {
        truncate();
      }
      SimMigrationOsd o = osds.get(random.nextInt(OSDS));
      switch (random.nextInt(40)) {
        case 0 -> requestMigration();
        case 1 -> {
          if (random.nextInt(8) == 0) {
            crash(o, random.nextBoolean());
          }
        }
        case 2 -> {
          if (random.nextInt(4) == 0) {
            o.stop();
          }
        }
        case 3 -> {
          switch (random.nextInt(8)) {
            case 0, 1 -> truncate();
            case 2 -> o.sweep();
            default -> {}
          }
        }
        case 4, 5, 6 -> o.fireTimer(true);
        case 7 -> o.fireTimer(false);
        case 8, 9, 10, 11, 12, 13, 14 -> clients.get(random.nextInt(CLIENTS)).step();
        case 15, 16, 17, 18, 19, 20, 21, 22 -> deliver();
        case 23, 24, 25 -> o.disk();
        default -> o.step();
      }
      replace();
    }

    private void replace() throws Exception {
      for (SimMigrationOsd o : osds) {
        boolean has = hasContent(o);
        if (o.replaceIfStopped() && has) {
          lost();
        }
      }
    }

    private void crash(SimMigrationOsd o, boolean losesPower) throws Exception {
      boolean has = hasContent(o);
      o.crash(losesPower);
      if (has) {
        lost();
      }
    }

    private boolean hasContent(SimMigrationOsd o) {
      SimMigrationOsd at = osd(location);
      while (at.residence() instanceof MigrationState.Migrated g) {
        at = osd(g.to());
      }
      return at == o;
    }

    /** Records that unsynced data may be lost. */
    private void lost() {
      crashes++;
      units.forEach(u -> u.uncertain = true);
    }

    /** Runs without faults until all work has finished. */
    private void settle() throws Exception {
      for (int left = 100_000; ; left--) {
        boolean more = deliver();
        for (SimMigrationOsd o : osds) {
          while (o.step()) {
            more = true;
          }
        }
        for (Client c : clients) {
          more |= c.finish();
        }
        replace();
        if (!more || left % 50 == 0) { // clients keep retrying meanwhile
          for (SimMigrationOsd o : osds) {
            more |= o.fireTimer(true);
            more |= o.fireTimer(false);
          }
        }
        if (!more) {
          return;
        }
        assertThat(left).as("it never comes to its end: %s", state()).isPositive();
      }
    }

    private String state() {
      StringBuilder all = new StringBuilder("location " + location + " epoch " + epoch);
      osds.forEach(o -> all.append("\n").append(o));
      clients.forEach(c -> all.append("\n").append(c.busy).append(" ").append(c.cachedLocation));
      return all + "\nwires " + inFlight.size() + " truncating " + isTruncating;
    }

    private void assertNothingIsLeftElsewhere() {
      for (SimMigrationOsd o : osds) {
        if (o.id.equals(location)) {
          assertThat(o.residence()).isInstanceOf(MigrationState.Local.class);
        } else {
          assertThat(o.store.objectsInIndex()).as("objects left at %s", o.id).isZero();
          assertThat(o.store.unreferencedBlocks()).as("blocks left at %s", o.id).isZero();
          assertThat(o.residence()).isNotInstanceOf(MigrationState.Migrated.class);
        }
      }
    }

    private SimMigrationOsd osd(OsdId id) {
      return osds.stream().filter(o -> o.id.equals(id)).findFirst().orElseThrow();
    }

    private OsdId other(OsdId than) {
      List<SimMigrationOsd> others = osds.stream().filter(o -> !o.id.equals(than)).toList();
      return others.get(random.nextInt(others.size())).id;
    }

    // ---- snapshots

    private void snapshotStep() throws ObjectStoreException {
      int dice = random.nextInt(8);
      if (dice < 3) {
        takeSnapshot();
      } else if (dice == 3 && set.last() > 0) {
        int snapshot = 1 + random.nextInt(set.last());
        if (set.contains(snapshot)) {
          remove(snapshot);
        } else {
          osds.get(random.nextInt(OSDS)).trim(snapshot);
        }
      } else if (!set.live().isEmpty()) {
        read(
            set.live().get(random.nextInt(set.live().size())),
            random.nextInt(UNITS / PER_OBJECT),
            () -> {});
      }
    }

    private SimMigrationOsd owner() {
      return osds.stream().filter(this::hasContent).findAny().orElseThrow();
    }

    private void takeSnapshot() throws ObjectStoreException {
      SimMigrationOsd owner = owner();
      if (isTruncating
          || clients.stream().anyMatch(Client::isBusy)
          || !owner.flush()
          || owner != owner()) {
        return;
      }
      List<byte[]> objects = new ArrayList<>();
      for (int object = 0; object < UNITS / PER_OBJECT; object++) {
        objects.add(owner.peek(object, 0, OBJECT));
      }
      set = SnapshotRequests.plusOne(set);
      osds.forEach(o -> o.install(set));
      snapshots.put(set.last(), objects);
    }

    private void remove(int snapshot) {
      set = SnapshotRequests.without(set, snapshot);
      snapshots.remove(snapshot);
      osds.forEach(o -> o.install(set));
    }

    private void read(int snapshot, int object, Runnable succeeded) {
      ObjectRequest request =
          ObjectRequest.of(
                  ObjectRequest.Kind.READ,
                  ObjectTarget.live(FILE, 0, 1),
                  new ObjectExtent(object, 0, OBJECT))
              .inSnapshot(snapshot);
      SimMigrationOsd to = osd(location);
      inFlight.add(
          () ->
              to.submit(
                  ObjectCall.of(
                      request,
                      MemorySegment.NULL,
                      result -> {
                        List<byte[]> expected = snapshots.get(snapshot);
                        if (expected != null
                            && result instanceof Result.Failed<ObjectCall.Reply> f) {
                          assertThat(f.errno())
                              .as(f.detail())
                              .isIn(Errno.EBUSY, Errno.EAGAIN, Errno.ESTALE);
                        } else if (expected != null) {
                          assertThat(
                                  Arrays.mismatch(result.orThrow().bytes(), expected.get(object)))
                              .as(
                                  "the first difference in object %d of snapshot %d",
                                  object, snapshot)
                              .isNegative();
                          succeeded.run();
                        }
                      })));
    }

    /**
     * Reads all snapshots. Half of the runs then remove them, and the others leave their versions
     * to the deletion.
     */
    private void assertSnapshots() throws Exception {
      if (!takesSnapshots) {
        return;
      }
      int[] reads = {0};
      for (int snapshot : set.live()) {
        for (int object = 0; object < UNITS / PER_OBJECT; object++) {
          read(snapshot, object, () -> reads[0]++);
        }
        settle();
      }
      assertThat(reads[0]).isEqualTo(set.live().size() * UNITS / PER_OBJECT);
      if (set.last() > 0 && random.nextBoolean()) {
        set.live().forEach(this::remove);
        assertThat(osd(location).trim(1)).isTrue();
        assertThat(osd(location).store.versions()).isZero();
      }
    }

    // ---- the network

    /** Delivers a random message. Returns false if none is in flight. */
    private boolean deliver() {
      if (inFlight.isEmpty()) {
        return false;
      }
      inFlight.remove(random.nextInt(inFlight.size())).run();
      return true;
    }

    private boolean injectsFault() {
      return !faultsDisabled && random.nextInt(12) == 0;
    }

    /** Sends a message, which may be lost, delayed or duplicated. */
    private void send(Runnable message) {
      if (!injectsFault()) {
        inFlight.add(message);
      }
      if (injectsFault()) {
        inFlight.add(message);
      }
    }

    private void ask(SimMigrationOsd to, ReplicaRequest request) {
      send(() -> to.submit(request));
    }

    /** Wraps a callback so that it runs once, with either the reply or a timeout. */
    private Consumer<Result<Long>> once(Consumer<Result<Long>> then) {
      boolean[] answered = {false};
      Consumer<Result<Long>> first =
          result -> {
            if (!answered[0]) {
              answered[0] = true;
              then.accept(result);
            }
          };
      if (!faultsDisabled) { // usually fires after all messages that are now in flight
        inFlight.add(() -> timeout(first, answered, 12));
      }
      return result -> {
        if (!injectsFault()) {
          inFlight.add(() -> first.accept(result));
        }
      };
    }

    private void timeout(Consumer<Result<Long>> first, boolean[] answered, int left) {
      if (!answered[0]) {
        if (left == 0) {
          first.accept(Result.failed(Errno.ETIMEDOUT, "no answer"));
        } else {
          inFlight.add(() -> timeout(first, answered, left - 1));
        }
      }
    }

    @Override
    public void ask(
        SimMigrationOsd from, int life, long ticket, OutgoingMigrationRequest migrationRequest) {
      Consumer<Result<Long>> answer =
          once(result -> from.deliver(life, core -> core.onMigrationReply(ticket, result)));
      if (migrationRequest instanceof OutgoingMigrationRequest.NotifyMrc) {
        send(() -> onMrcNotified(from, answer));
      } else {
        ask(osd(migrationRequest.to()), from.requestFor(migrationRequest, answer));
      }
    }

    /** The MRC verifies the notification with the OSD, because it may be stale. */
    private void onMrcNotified(SimMigrationOsd from, Consumer<Result<Long>> answer) {
      status(
          from,
          Optional.empty(),
          (known, status) ->
              answer.accept(
                  status instanceof Result.Ok<FileMigrationProgress>(FileMigrationProgress m)
                          && m.moved()
                      ? relocated(known, from.id, m.to().orElseThrow())
                      : Result.failed(Errno.EAGAIN, "it has not moved")));
    }

    /** Requests a migration, or polls its progress. */
    private void requestMigration() {
      SimMigrationOsd from = osd(location);
      status(
          from,
          Optional.of(other(location)),
          (known, status) -> {
            if (status instanceof Result.Ok<FileMigrationProgress>(FileMigrationProgress m)
                && m.moved()) {
              Result<Long> unused = relocated(known, from.id, m.to().orElseThrow());
            }
          });
    }

    private void status(
        SimMigrationOsd of,
        Optional<OsdId> to,
        BiConsumer<Integer, Result<FileMigrationProgress>> then) {
      int known = view;
      ask(of, new ReplicaRequest.Move(to, r -> send(() -> then.accept(known, r)), List.of()));
    }

    /** Records a new location as the Volume entity does. The report may be stale. */
    private Result<Long> relocated(int known, OsdId from, OsdId to) {
      if (deleted) {
        return location.equals(from)
            ? Result.failed(Errno.EAGAIN, "it is being deleted")
            : Result.failed(Errno.ENOENT, "");
      }
      if (location.equals(from)) {
        if (known != view) {
          return Result.failed(Errno.EAGAIN, "it has moved meanwhile");
        }
        location = to;
        view++;
      }
      List<Client> open = clients.stream().filter(c -> c.knows(from)).toList();
      if (!open.isEmpty() && !faultsDisabled && random.nextInt(3) == 0) {
        // the clients are partitioned, and unaware of their eviction
        open.forEach(c -> c.isEvicted = true);
        return Result.ok(0L);
      }
      return open.isEmpty() ? Result.ok(0L) : Result.ok(MigrationStateMachine.OPEN);
    }

    /** A transfer that was reported as failed does not run later, unless its sender has died. */
    @Override
    public void copy(
        SimMigrationOsd from,
        int life,
        MigrationTransport.ObjectTransfer objectTransfer,
        List<MigrationBlockReader.Range> parts) {
      long bytes = objectTransfer.sizeBytes();
      boolean[] over = {false};
      Consumer<Result<Long>> answer =
          once(
              result -> {
                over[0] = from.generation() == life;
                from.deliver(
                    life,
                    core ->
                        core.copied(
                            objectTransfer.ticket(), objectTransfer.object(), bytes, result));
              });
      SimMigrationOsd to = osd(objectTransfer.to());
      if (parts.isEmpty()) {
        ask(
            to,
            new ReplicaRequest.Sync(
                true, result -> answer.accept(result.map(DataSyncReply::incarnation))));
        return;
      }
      List<Result<Long>> results = new ArrayList<>();
      for (int i = 0; i < parts.size(); i++) {
        MemorySegment part = parts.get(i).bytes();
        ObjectRequest r = objectTransfer.request(FILE, parts.get(i));
        CallbackResponder each =
            new CallbackResponder(
                () -> !over[0],
                result -> {
                  results.add(result);
                  if (results.size() == parts.size()) {
                    answer.accept(results.stream().reduce(MigrationClient::combine).orElseThrow());
                  }
                });
        if (!injectsFault()) {
          inFlight.add(
              () ->
                  to.submit(
                      new ReplicaRequest.ObjectIo(new ObjectRequestWithPayload(r, part, each))));
        }
      }
    }

    @Override
    public void forward(
        SimMigrationOsd from, MigrationState.Migrated where, ReplicaRequest request) {
      inFlight.add(() -> osd(where.to()).submit(request));
    }

    /** Passes on the reply to an object request as an incarnation. */
    private static final class CallbackResponder implements ObjectResponder {
      private final java.util.function.BooleanSupplier isWanted;
      private final Consumer<Result<Long>> then;
      private final Consumer<MemorySegment> bytes;

      CallbackResponder(java.util.function.BooleanSupplier isWanted, Consumer<Result<Long>> then) {
        this(isWanted, then, nothing -> {});
      }

      CallbackResponder(
          java.util.function.BooleanSupplier isWanted,
          Consumer<Result<Long>> then,
          Consumer<MemorySegment> bytes) {
        this.isWanted = isWanted;
        this.then = then;
        this.bytes = bytes;
      }

      @Override
      public boolean begin() {
        return isWanted.getAsBoolean();
      }

      @Override
      public void ok(MemorySegment found, long incarnation) {
        bytes.accept(MemorySegment.ofArray(found.toArray(ValueLayout.JAVA_BYTE)));
        then.accept(Result.ok(incarnation));
      }

      @Override
      public void failed(Errno errno, String detail) {
        then.accept(Result.failed(errno, detail));
      }
    }

    // ---- the MRC

    private boolean isTruncating;

    /** Truncates as the File entity does, while no client writes. */
    private void truncate() {
      if (isTruncating || clients.stream().anyMatch(Client::isBusy)) {
        return;
      }
      isTruncating = true;
      epoch++;
      sendTruncate(random.nextInt(3) == 0 ? 0 : random.nextInt(UNITS));
    }

    private void sendTruncate(int kept) {
      Consumer<Result<Long>> answer =
          once(
              result -> {
                if (result instanceof Result.Ok<Long>) {
                  for (int u = 0; u < UNITS; u++) {
                    if (u >= kept) {
                      units.get(u).durable(0);
                    }
                  }
                  isTruncating = false;
                } else {
                  sendTruncate(kept);
                }
              });
      ask(
          osd(location),
          new ReplicaRequest.Truncate(
              epoch,
              (long) kept * UNIT,
              new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(location)),
              0,
              0,
              result -> answer.accept(result.map(d -> 0L))));
    }

    /** Deletes the file as the reaper does. */
    private void delete() {
      Consumer<Result<Long>> answer =
          once(
              result -> {
                if (result instanceof Result.Failed<Long>) {
                  delete();
                }
              });
      ask(osd(location), new ReplicaRequest.Delete(result -> answer.accept(result.map(d -> 0L))));
    }

    // ---- clients

    /** Runs one operation at a time, and retries it until it succeeds. */
    private final class Client {
      private final int index;
      private OsdId cachedLocation = location;
      private boolean busy;

      /** The client's unsynced writes, and the OSD incarnations that acknowledged them. */
      private final Set<Integer> unsynced = new HashSet<>();

      private final Map<OsdId, Set<Long>> acknowledged = new HashMap<>();
      private int crashesBefore;

      /** The MRC regards the file as closed, so a sync may report a loss that did not happen. */
      private boolean isEvicted;

      Client(int index) {
        this.index = index;
      }

      /** Whether the client may still contact the given OSD through its open file. */
      boolean knows(OsdId osd) {
        return busy || cachedLocation.equals(osd) || acknowledged.containsKey(osd);
      }

      boolean isBusy() {
        return busy;
      }

      void step() {
        if (busy || isTruncating || deleted) {
          return;
        }
        switch (random.nextInt(8)) {
          case 0, 1, 2, 3 -> write();
          case 4, 5 -> read(random.nextInt(UNITS));
          case 6 -> sync();
          default -> cachedLocation = location; // reopens the file
        }
      }

      /** Closes the file, so that the client no longer contacts the old location. */
      boolean finish() {
        boolean changes = !busy && !(cachedLocation.equals(location) && acknowledged.isEmpty());
        if (changes) {
          sync();
          cachedLocation = location;
        }
        return changes;
      }

      void readAll() {
        for (int u = 0; u < UNITS; u++) {
          read(u);
        }
      }

      private void transfer(
          ObjectRequest.Kind kind,
          int unit,
          byte[] data,
          Consumer<MemorySegment> bytes,
          Consumer<Result<Long>> then) {
        boolean[] over = {false};
        Consumer<Result<Long>> answer =
            once(
                result -> {
                  over[0] = true;
                  then.accept(result);
                });
        ObjectRequest r =
            ObjectRequest.of(
                kind,
                ObjectTarget.live(FILE, epoch, 1),
                new ObjectExtent(unit / PER_OBJECT, unit % PER_OBJECT * UNIT, UNIT));
        SimMigrationOsd to = osd(cachedLocation);
        if (!injectsFault()) {
          inFlight.add(
              () ->
                  to.submit(
                      new ReplicaRequest.ObjectIo(
                          new ObjectRequestWithPayload(
                              r,
                              MemorySegment.ofArray(data),
                              new CallbackResponder(() -> !over[0], answer, bytes)))));
        }
      }

      private void write() {
        int unit = random.nextInt(UNITS / CLIENTS) * CLIENTS + index;
        busy = true;
        boolean punches = random.nextInt(4) == 0;
        write(
            punches ? ObjectRequest.Kind.PUNCH : ObjectRequest.Kind.WRITE,
            unit,
            punches ? 0 : ++number);
      }

      private void write(ObjectRequest.Kind kind, int unit, int value) {
        byte[] data = new byte[UNIT];
        for (int i = 0; i < UNIT; i += 4) {
          MemorySegment.ofArray(data).set(ValueLayout.JAVA_INT_UNALIGNED, i, value);
        }
        UnitModel u = units.get(unit);
        u.pending = Optional.of(value);
        OsdId to = cachedLocation;
        if (unsynced.isEmpty()) {
          crashesBefore = crashes;
        }
        int[] writtenAfter = {0};
        transfer(
            kind,
            unit,
            data,
            nothing -> writtenAfter[0] = crashes,
            result -> {
              if (result instanceof Result.Ok<Long>(Long incarnation)) {
                u.set(value);
                u.uncertain = crashes != writtenAfter[0];
                unsynced.add(unit);
                acknowledged.computeIfAbsent(to, o -> new HashSet<>()).add(incarnation);
                busy = false;
              } else {
                learnFrom(result);
                write(kind, unit, value);
              }
            });
      }

      /** Fetches the file's location from the MRC if the error calls for it. */
      private void learnFrom(Result<Long> result) {
        if (result instanceof Result.Failed<Long> f
            && (f.errno() == Errno.EAGAIN || f.errno() == Errno.ESTALE)) {
          cachedLocation = location;
        }
      }

      private void read(int unit) {
        busy = true;
        List<Integer> found = new ArrayList<>();
        int[] readAfter = {0};
        transfer(
            ObjectRequest.Kind.READ,
            unit,
            new byte[0],
            bytes -> {
              found.add(bytes.get(ValueLayout.JAVA_INT_UNALIGNED, 0));
              readAfter[0] = crashes;
            },
            result -> {
              busy = false;
              if (result instanceof Result.Ok<Long>) {
                // The value proves nothing if another client may have written since.
                UnitModel u = units.get(unit);
                if (readAfter[0] == crashes && (unit % CLIENTS == index || writesStopped)) {
                  u.assertRead(found.getLast());
                }
              } else {
                assertThat(((Result.Failed<Long>) result).errno())
                    .as(result.toString())
                    .isIn(Errno.EBUSY, Errno.ETIMEDOUT, Errno.EAGAIN, Errno.ESTALE);
                learnFrom(result);
                if (faultsDisabled) {
                  read(unit);
                }
              }
            });
      }

      private void sync() {
        busy = true;
        next(List.copyOf(acknowledged.entrySet()), new boolean[] {false});
      }

      private void next(List<Map.Entry<OsdId, Set<Long>>> left, boolean[] isLost) {
        if (left.isEmpty()) {
          if (isLost[0]) {
            assertThat(isEvicted || crashes != crashesBefore)
                .as("a loss is told, and there was none")
                .isTrue();
          } else {
            unsynced.forEach(u -> units.get(u).durable(units.get(u).history.getLast()));
          }
          unsynced.clear();
          acknowledged.clear();
          isEvicted = false;
          busy = false;
          return;
        }
        Map.Entry<OsdId, Set<Long>> by = left.getFirst();
        Consumer<Result<Long>> answer =
            once(
                result -> {
                  if (result instanceof Result.Ok<Long>(Long incarnation)) {
                    isLost[0] |= !by.getValue().equals(Set.of(incarnation));
                    next(left.subList(1, left.size()), isLost);
                  } else {
                    next(left, isLost);
                  }
                });
        Consumer<Result<DataSyncReply>> synced =
            result -> answer.accept(result.map(DataSyncReply::incarnation));
        boolean isUnreachable = !by.getKey().equals(location) && random.nextBoolean();
        ask(
            osd(isUnreachable ? location : by.getKey()),
            isUnreachable
                ? new ReplicaRequest.SyncOfFormerOsd(by.getKey(), synced)
                : new ReplicaRequest.Sync(false, synced));
      }
    }
  }
}
