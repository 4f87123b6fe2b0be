package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.PackedFileOffsetCodec;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.migration.MigrationStateMachine;
import io.troupe.osd.migration.OutgoingMigrationRequest;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.MigrationBlockReader;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Scripted migration cases that {@link MigrationSimTest} reaches once in 20,000 runs or never. */
final class MigrationEdgeCasesTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 8)), 42);
  private static final int OBJECT = 8192;

  private final Network network = new Network();
  private SimMigrationOsd from = osd(0);
  private SimMigrationOsd to = osd(1);

  private SimMigrationOsd osd(int number) {
    try {
      return new SimMigrationOsd(
          number, FILE, new Random(number), network, MigrationSafetyRules.ALL);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private SimMigrationOsd osd(OsdId id) {
    return id.equals(from.id) ? from : to;
  }

  @BeforeEach
  void begin() {
    run();
  }

  /** Delivers each request immediately, unless the test holds it. */
  private final class Network implements SimMigrationOsd.Network {
    /** The sync that the test is holding. */
    private Optional<Runnable> sync = Optional.empty();

    private boolean holdsSync;

    /** The next sync finds its OSD busy. */
    private boolean isBusy;

    /** Whether a client that may use the old location has the file open. */
    private boolean isOpen = true;

    @Override
    public void ask(
        SimMigrationOsd asking, int life, long ticket, OutgoingMigrationRequest migrationRequest) {
      Consumer<Result<Long>> answer =
          result -> asking.deliver(life, core -> core.onMigrationReply(ticket, result));
      Runnable sent =
          () -> osd(migrationRequest.to()).submit(asking.requestFor(migrationRequest, answer));
      switch (migrationRequest) {
        case OutgoingMigrationRequest.Sync q -> {
          if (isBusy) {
            isBusy = false;
            answer.accept(Result.failed(Errno.EBUSY, "another one is about to serve"));
          } else if (holdsSync) {
            sync = Optional.of(sent);
          } else {
            sent.run();
          }
        }
        case OutgoingMigrationRequest.NotifyMrc q ->
            answer.accept(Result.ok(isOpen ? MigrationStateMachine.OPEN : 0L));
        default -> sent.run();
      }
    }

    @Override
    public void copy(
        SimMigrationOsd sender,
        int life,
        MigrationTransport.ObjectTransfer objectTransfer,
        List<MigrationBlockReader.Range> parts) {
      List<Result<Long>> results = new ArrayList<>();
      for (int i = 0; i < parts.size(); i++) {
        MemorySegment part = parts.get(i).bytes();
        ObjectRequest r = objectTransfer.request(FILE, parts.get(i));
        osd(objectTransfer.to())
            .submit(
                new ReplicaRequest.ObjectIo(
                    new ObjectRequestWithPayload(r, part, new RecordingResponder(results))));
      }
      assertThat(results).hasSameSizeAs(parts);
      sender.deliver(
          life,
          core ->
              core.copied(objectTransfer.ticket(), objectTransfer.object(), 0, results.getLast()));
    }

    @Override
    public void forward(
        SimMigrationOsd asked, MigrationState.Migrated where, ReplicaRequest request) {
      to.submit(request);
    }
  }

  /** Records each reply as the incarnation, or as the position of an append. */
  private record RecordingResponder(List<Result<Long>> results) implements ObjectResponder {
    @Override
    public boolean begin() {
      return true;
    }

    @Override
    public void ok(MemorySegment bytes, long incarnation) {
      results.add(Result.ok(incarnation));
    }

    @Override
    public void ok(MemorySegment bytes, ObjectIoResult result) {
      results.add(
          Result.ok(
              result instanceof ObjectIoResult.Appended a ? a.position() : result.incarnation()));
    }

    @Override
    public void failed(Errno errno, String detail) {
      results.add(Result.failed(errno, detail));
    }
  }

  private void run() {
    while (from.step() || to.step()) {}
  }

  /** Runs both OSDs, including their timers. */
  private void settle() {
    for (int i = 0; i < 100; i++) {
      run();
      from.fireTimer(true);
      to.fireTimer(true);
    }
  }

  /** Appends, and returns the position that the OSD reports. */
  private long append(SimMigrationOsd osd, int writer, int offset, byte[] data) {
    ObjectRequest r =
        new ObjectRequest.AppendingWrite(
            ObjectTarget.live(FILE, 0, 1),
            new ObjectExtent(0, offset, data.length),
            new ObjectRequest.Append(writer, 1, 0, data.length, OBJECT));
    List<Result<Long>> results = new ArrayList<>();
    osd.submit(
        new ReplicaRequest.ObjectIo(
            new ObjectRequestWithPayload(
                r, MemorySegment.ofArray(data), new RecordingResponder(results))));
    run();
    return ((Result.Ok<Long>) results.getLast()).value();
  }

  private void move() {
    from.submit(new ReplicaRequest.Move(Optional.of(to.id), status -> {}, List.of()));
  }

  @Test
  void aTruncateThatRunsWhenTheCopyIsCompleteIsMirrored() {
    append(from, 1, 0, new byte[] {1, 2, 3});
    network.holdsSync = true;
    move();
    settleUntilSync();
    int number = from.residence().number();
    List<Result<Done>> truncateReplies = new ArrayList<>();
    from.submit(
        new ReplicaRequest.Truncate(
            1,
            0,
            new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(from.id)),
            0,
            0,
            truncateReplies::add));
    assertThat(truncateReplies).isEmpty();

    network.holdsSync = false;
    network.sync.orElseThrow().run();
    while (to.step()) {} // the target replies before the truncate commits
    settle();

    assertThat(truncateReplies).containsExactly(Result.ok(Done.DONE));
    assertThat(from.residence())
        .isInstanceOfSatisfying(
            MigrationState.Migrated.class, g -> assertThat(g.number()).isEqualTo(number));
    assertThat(to.store.objectsInIndex()).isZero();
  }

  /** Two OSDs that drain at the same time may send their columns to the same target. */
  @Test
  void incomingStripeColumnIsNotReplacedByAnother() {
    append(from, 1, 0, new byte[] {1, 2, 3});
    network.holdsSync = true;
    move();
    settleUntilSync();
    int number = from.residence().number();
    Optional<OsdId> another = Optional.of(new OsdId(new UUID(1, 2)));
    List<Result<Done>> answers = new ArrayList<>();

    to.submit(new ReplicaRequest.PrepareTarget(number, 0, another, 0, answers::add));
    to.submit(new ReplicaRequest.PrepareTarget(number + 1, 0, another, 0, answers::add));
    to.submit(new ReplicaRequest.Discard(number + 1, another, answers::add));
    run();
    network.holdsSync = false;
    network.sync.orElseThrow().run();
    settle();

    assertThat(answers.subList(0, 2))
        .allSatisfy(
            a ->
                assertThat(a)
                    .isInstanceOfSatisfying(
                        Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EEXIST)));
    assertThat(answers.getLast()).isEqualTo(Result.ok(Done.DONE));
    assertThat(from.residence()).isInstanceOf(MigrationState.Migrated.class);
    assertThat(to.residence()).isEqualTo(new MigrationState.Local(number));
    assertThat(to.store.objectsInIndex()).isEqualTo(1);
  }

  /** A client that missed the earlier migration away from this OSD would otherwise read zeros. */
  @Test
  void unfinishedTargetRefusesClients() {
    append(from, 1, 0, new byte[] {1, 2, 3});
    network.holdsSync = true;
    move();
    settleUntilSync();
    List<Result<Long>> answers = new ArrayList<>();

    for (ObjectRequest.Kind kind : ObjectRequest.Kind.values()) {
      to.submit(
          new ReplicaRequest.ObjectIo(
              new ObjectRequestWithPayload(
                  ObjectRequest.of(kind, ObjectTarget.live(FILE, 0, 1), new ObjectExtent(0, 0, 1)),
                  MemorySegment.ofArray(new byte[1]),
                  new RecordingResponder(answers))));
      run();
    }
    List<Result<ReplicaExtents>> found = new ArrayList<>();
    to.submit(new ReplicaRequest.FindExtents(0, found::add));

    assertThat(answers)
        .hasSize(ObjectRequest.Kind.values().length)
        .allSatisfy(
            a ->
                assertThat(a)
                    .isInstanceOfSatisfying(
                        Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EAGAIN)));
    assertThat(found).singleElement().isInstanceOf(Result.Failed.class);
  }

  @Test
  void busyTargetDoesNotRestartTheMigration() {
    append(from, 1, 0, new byte[] {1, 2, 3});
    network.isBusy = true;

    move();
    settle();

    assertThat(from.residence())
        .isInstanceOfSatisfying(
            MigrationState.Migrated.class, g -> assertThat(g.number()).isEqualTo(1));
  }

  /** A slow target blocks writers for only a few seconds at a time. */
  @Test
  void writesResumeWhileTheTargetSyncsSlowly() {
    append(from, 1, 0, new byte[] {1, 2, 3});
    network.holdsSync = true;
    move();
    settleUntilSync();
    append(
        // runs concurrently with the first sync, and makes a second one necessary
        from, 2, 3, new byte[] {4});
    network.sync.orElseThrow().run();
    run();
    List<Result<Long>> written = new ArrayList<>();
    ObjectRequest r =
        new ObjectRequest.Write(ObjectTarget.live(FILE, 0, 1), new ObjectExtent(0, 0, 1));
    from.submit(
        new ReplicaRequest.ObjectIo(
            new ObjectRequestWithPayload(
                r, MemorySegment.ofArray(new byte[] {9}), new RecordingResponder(written))));
    run();
    assertThat(written).isEmpty();

    settle();

    assertThat(written).hasSize(1).allMatch(result -> result instanceof Result.Ok<Long>);
  }

  private void settleUntilSync() {
    for (int i = 0; i < 100 && network.sync.isEmpty(); i++) {
      run();
      if (network.sync.isEmpty()) {
        boolean ignored = from.fireTimer(true);
      }
    }
  }

  @Test
  void appendsContinueAtTheEndOfFileAfterMigration() {
    // Blocks are copied whole, so trailing zeros look like padding.
    assertThat(append(from, 1, 0, new byte[] {1, 2, 0, 0}))
        .isEqualTo(PackedFileOffsetCodec.of(0, 0));

    move();
    settle();

    assertThat(from.residence()).isInstanceOf(MigrationState.Migrated.class);
    assertThat(append(to, 2, 0, new byte[] {3})).isEqualTo(PackedFileOffsetCodec.of(0, 4));
    assertThat(append(to, 3, 5, new byte[] {3})).isEqualTo(PackedFileOffsetCodec.of(0, 5));
  }

  /** Otherwise the file would have a gap of zeros, or a duplicate append. */
  @Test
  void appendReservationsSurviveMigration() {
    long four = PackedFileOffsetCodec.of(0, 4);
    assertThat(append(from, 1, 0, new byte[] {1, 2, 3, 4}))
        .isEqualTo(PackedFileOffsetCodec.of(0, 0));
    assertThat(append(from, 2, 0, new byte[] {5})).isEqualTo(four); // not written there yet

    move();
    settle();

    assertThat(append(to, 3, 4, new byte[] {6})).isEqualTo(PackedFileOffsetCodec.of(0, 5));
    assertThat(append(to, 2, 4, new byte[] {5})).isEqualTo(four);
    // A retry after a lost reply.
    assertThat(append(to, 1, 0, new byte[] {1, 2, 3, 4})).isEqualTo(PackedFileOffsetCodec.of(0, 0));
  }

  /**
   * A client that was partitioned during the migration may ask the source, which has forgotten the
   * file.
   */
  @Test
  void sourceReportsNoHolesForAMigratedFile() {
    network.isOpen = false;
    append(from, 1, 0, new byte[] {1, 2, 3});
    move();
    settle();
    assertThat(from.residence()).isInstanceOf(MigrationState.Local.class);
    List<Result<ReplicaExtents>> found = new ArrayList<>();

    from.submit(new ReplicaRequest.FindExtents(0, found::add));
    run();

    assertThat(found)
        .singleElement()
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ESTALE));
  }

  @Test
  void aReplayedPunchFreesItsRangeAndDoesNotMoveTheEndOfTheFile() throws Exception {
    write(from, 1, Optional.empty());
    from.submit(new ReplicaRequest.Sync(false, Result::orThrow));
    run();
    var punch = new ObjectRequest.Punch(ObjectTarget.live(FILE, 0, 1), ObjectExtent.ofLength(4096));
    submit(from, punch, new byte[4096]).orThrow();
    long rank = ranks.getLast();
    from.crash(true);
    assertThat(extentsOf(from)).hasSize(1);

    submit(from, punch.again(new ObjectRequest.Rewrite(rank, rank, false)), new byte[4096])
        .orThrow();
    from.submit(new ReplicaRequest.Sync(false, Result::orThrow));
    run();

    assertThat(extentsOf(from)).isEmpty();
    assertThat(append(from, 1, 0, new byte[] {1})).isZero();
  }

  /** A client replays a write whose history the OSD discarded while the file was elsewhere. */
  @Test
  void replayNeverOverwritesDataWrittenAtAnotherOsd() throws Exception {
    network.isOpen = false;
    write(from, 1, Optional.empty());
    Long rank = ranks.getLast();
    move();
    settle();
    from.crash(false);
    write(to, 2, Optional.empty());
    to.submit(new ReplicaRequest.Move(Optional.of(from.id), status -> {}, List.of()));
    settle();
    assertThat(from.residence()).isInstanceOf(MigrationState.Local.class);
    assertThat(to.store.objectsInIndex()).isZero();

    Result<Long> again = write(from, 1, Optional.of(new ObjectRequest.Rewrite(rank, rank, false)));

    assertThat(again)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EEXIST));
  }

  /** Clients can replay the lost writes only at this OSD, so the file must not migrate yet. */
  @Test
  void lostWritesRestartTheReplayGracePeriod() throws Exception {
    SimObjectStore store = new SimObjectStore();
    FileDataHandle f = store.open(FILE);
    ReplicaEntity.MigrationContext migrationContext =
        new ReplicaEntity.MigrationContext(from.id, FILE, new MigrationClient(Long.MAX_VALUE), 5);
    assertThat(migrationContext.opened(f, 7).servedSince()).isEqualTo(5);
    f.write(0, 0, MemorySegment.ofArray(new byte[] {1}));
    f.abandon();
    f.release();

    assertThat(migrationContext.opened(store.open(FILE), 7).servedSince()).isEqualTo(7);
  }

  private final List<Long> ranks = new ArrayList<>();

  private Result<Long> write(
      SimMigrationOsd osd, int value, Optional<ObjectRequest.Rewrite> rewrite) {
    ObjectRequest first =
        new ObjectRequest.Write(
            ObjectTarget.live(FILE, 0, osd == from ? 1 : 2), new ObjectExtent(0, 0, 1));
    return submit(osd, rewrite.map(first::again).orElse(first), new byte[] {(byte) value});
  }

  private Result<Long> submit(SimMigrationOsd osd, ObjectRequest r, byte[] data) {
    List<Result<Long>> results = new ArrayList<>();
    RecordingResponder recordingResponder = new RecordingResponder(results);
    osd.submit(
        new ReplicaRequest.ObjectIo(
            new ObjectRequestWithPayload(
                r,
                MemorySegment.ofArray(data),
                new ObjectResponder() {
                  @Override
                  public boolean begin() {
                    return true;
                  }

                  @Override
                  public void ok(MemorySegment bytes, long incarnation) {
                    recordingResponder.ok(bytes, incarnation);
                  }

                  @Override
                  public void ok(MemorySegment bytes, ObjectIoResult result) {
                    ranks.add(result.sequence());
                    recordingResponder.ok(bytes, result);
                  }

                  @Override
                  public void failed(Errno errno, String detail) {
                    recordingResponder.failed(errno, detail);
                  }
                })));
    run();
    return results.getLast();
  }

  private List<ReplicaExtents.Extent> extentsOf(SimMigrationOsd osd) {
    List<Result<ReplicaExtents>> found = new ArrayList<>();
    osd.submit(new ReplicaRequest.FindExtents(0, found::add));
    run();
    return found.getFirst().orThrow().extents();
  }
}
