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
import io.troupe.actors.stream.ObjectPosition;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Responder;
import io.troupe.osd.move.MoveCore;
import io.troupe.osd.move.Question;
import io.troupe.osd.move.Rules;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.ObjectExport;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.SimStore;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Scripted migration cases that {@link MoveSimTest} reaches once in 20,000 runs or never. */
final class MovedContentTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 8)), 42);
  private static final int OBJECT = 8192;

  private final Network network = new Network();
  private MovingOsd from = osd(0);
  private MovingOsd to = osd(1);

  private MovingOsd osd(int number) {
    try {
      return new MovingOsd(number, FILE, new Random(number), network, Rules.ALL);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private MovingOsd osd(OsdId id) {
    return id.equals(from.id) ? from : to;
  }

  @BeforeEach
  void begin() {
    run();
  }

  /** Delivers each request immediately, unless the test holds it. */
  private final class Network implements MovingOsd.Network {
    /** The sync that the test is holding. */
    private Optional<Runnable> sync = Optional.empty();

    private boolean holdsSync;

    /** The next sync finds its OSD busy. */
    private boolean isBusy;

    /** Whether a client that may use the old location has the file open. */
    private boolean isOpen = true;

    @Override
    public void ask(MovingOsd asking, int life, long ticket, Question question) {
      Consumer<Result<Long>> answer =
          result -> asking.tell(life, core -> core.answered(ticket, result));
      Runnable sent = () -> osd(question.to()).take(asking.requestFor(question, answer));
      switch (question) {
        case Question.Sync q -> {
          if (isBusy) {
            isBusy = false;
            answer.accept(Result.failed(Errno.EBUSY, "another one is about to serve"));
          } else if (holdsSync) {
            sync = Optional.of(sent);
          } else {
            sent.run();
          }
        }
        case Question.Tell q -> answer.accept(Result.ok(isOpen ? MoveCore.OPEN : 0L));
        default -> sent.run();
      }
    }

    @Override
    public void copy(MovingOsd sender, int life, Others.Copy copy, List<ObjectExport.Range> parts) {
      List<Result<Long>> results = new ArrayList<>();
      for (int i = 0; i < parts.size(); i++) {
        MemorySegment part = parts.get(i).bytes();
        ObjectRequest r = copy.request(FILE, parts.get(i));
        osd(copy.to())
            .take(new ReplicaRequest.Transfer(new ObjectTask(r, part, new Answer(results))));
      }
      assertThat(results).hasSameSizeAs(parts);
      sender.tell(life, core -> core.copied(copy.ticket(), copy.object(), 0, results.getLast()));
    }

    @Override
    public void passOn(MovingOsd asked, Residence.Gone where, ReplicaRequest request) {
      to.take(request);
    }
  }

  /** Records each reply as the incarnation, or as the position of an append. */
  private record Answer(List<Result<Long>> results) implements Responder {
    @Override
    public boolean begin() {
      return true;
    }

    @Override
    public void ok(MemorySegment bytes, long incarnation) {
      results.add(Result.ok(incarnation));
    }

    @Override
    public void appended(long end, long incarnation) {
      results.add(Result.ok(end));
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
      from.timePasses(true);
      to.timePasses(true);
    }
  }

  /** Appends, and returns the position that the OSD reports. */
  private long append(MovingOsd osd, int writer, int offset, byte[] data) {
    ObjectRequest r =
        new ObjectRequest(
            ObjectRequest.Kind.WRITE,
            FILE,
            0,
            offset,
            data.length,
            0,
            1,
            Optional.of(new ObjectRequest.Append(writer, 1, 0, data.length, OBJECT)));
    List<Result<Long>> results = new ArrayList<>();
    osd.take(
        new ReplicaRequest.Transfer(
            new ObjectTask(r, MemorySegment.ofArray(data), new Answer(results))));
    run();
    return ((Result.Ok<Long>) results.getLast()).value();
  }

  private void move() {
    from.take(new ReplicaRequest.Move(Optional.of(to.id), status -> {}));
  }

  @Test
  void aTruncateThatRunsWhenTheCopyIsCompleteIsMirrored() {
    append(from, 1, 0, new byte[] {1, 2, 3});
    network.holdsSync = true;
    move();
    settleUntilSync();
    int number = from.residence().number();
    List<Result<Done>> cut = new ArrayList<>();
    from.take(
        new ReplicaRequest.Truncate(
            1, 0, new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(from.id)), cut::add));
    assertThat(cut).isEmpty();

    network.holdsSync = false;
    network.sync.orElseThrow().run();
    while (to.step()) {} // the target replies before the truncate commits
    settle();

    assertThat(cut).containsExactly(Result.ok(Done.DONE));
    assertThat(from.residence())
        .isInstanceOfSatisfying(
            Residence.Gone.class, g -> assertThat(g.number()).isEqualTo(number));
    assertThat(to.store.objectsInIndex()).isZero();
  }

  /** Two OSDs that drain at the same time may send their columns to the same target. */
  @Test
  void aPartOfAStripedFileIsNotGivenUpForAnotherOne() {
    append(from, 1, 0, new byte[] {1, 2, 3});
    network.holdsSync = true;
    move();
    settleUntilSync();
    int number = from.residence().number();
    Optional<OsdId> another = Optional.of(new OsdId(new UUID(1, 2)));
    List<Result<Done>> answers = new ArrayList<>();

    to.take(new ReplicaRequest.Receive(number, 0, another, answers::add));
    to.take(new ReplicaRequest.Receive(number + 1, 0, another, answers::add));
    to.take(new ReplicaRequest.Discard(number + 1, another, answers::add));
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
    assertThat(from.residence()).isInstanceOf(Residence.Gone.class);
    assertThat(to.residence()).isEqualTo(new Residence.Here(number));
    assertThat(to.store.objectsInIndex()).isEqualTo(1);
  }

  /** A client that missed the earlier migration away from this OSD would otherwise read zeros. */
  @Test
  void clientsAreSentAwayFromWhatHasNotCome() {
    append(from, 1, 0, new byte[] {1, 2, 3});
    network.holdsSync = true;
    move();
    settleUntilSync();
    List<Result<Long>> answers = new ArrayList<>();

    for (ObjectRequest.Kind kind : ObjectRequest.Kind.values()) {
      to.take(
          new ReplicaRequest.Transfer(
              new ObjectTask(
                  new ObjectRequest(kind, FILE, 0, 0, 1, 0, 1),
                  MemorySegment.ofArray(new byte[1]),
                  new Answer(answers))));
      run();
    }
    List<Result<ReplicaExtents>> found = new ArrayList<>();
    to.take(new ReplicaRequest.FindExtents(0, found::add));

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
  void whatWasCopiedToAnOsdThatIsBusyCountsAllTheSame() {
    append(from, 1, 0, new byte[] {1, 2, 3});
    network.isBusy = true;

    move();
    settle();

    assertThat(from.residence())
        .isInstanceOfSatisfying(Residence.Gone.class, g -> assertThat(g.number()).isEqualTo(1));
  }

  /** A slow target blocks writers for only a few seconds at a time. */
  @Test
  void writesGoOnWhileTheOtherOsdTakesLongToSync() {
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
    ObjectRequest r = new ObjectRequest(ObjectRequest.Kind.WRITE, FILE, 0, 0, 1, 0, 1);
    from.take(
        new ReplicaRequest.Transfer(
            new ObjectTask(r, MemorySegment.ofArray(new byte[] {9}), new Answer(written))));
    run();
    assertThat(written).isEmpty();

    settle();

    assertThat(written).hasSize(1).allMatch(result -> result instanceof Result.Ok<Long>);
  }

  private void settleUntilSync() {
    for (int i = 0; i < 100 && network.sync.isEmpty(); i++) {
      run();
      if (network.sync.isEmpty()) {
        boolean ignored = from.timePasses(true);
      }
    }
  }

  @Test
  void whatIsAppendedNextBeginsWhereTheFileEndedBefore() {
    // Blocks are copied whole, so trailing zeros look like padding.
    assertThat(append(from, 1, 0, new byte[] {1, 2, 0, 0})).isEqualTo(ObjectPosition.of(0, 0));

    move();
    settle();

    assertThat(from.residence()).isInstanceOf(Residence.Gone.class);
    assertThat(append(to, 2, 0, new byte[] {3})).isEqualTo(ObjectPosition.of(0, 4));
    assertThat(append(to, 3, 5, new byte[] {3})).isEqualTo(ObjectPosition.of(0, 5));
  }

  /** Otherwise the file would have a gap of zeros, or a duplicate append. */
  @Test
  void whoWasToldAPlaceToAppendHasItAtTheNextOsd() {
    long four = ObjectPosition.of(0, 4);
    assertThat(append(from, 1, 0, new byte[] {1, 2, 3, 4})).isEqualTo(ObjectPosition.of(0, 0));
    assertThat(append(from, 2, 0, new byte[] {5})).isEqualTo(four); // not written there yet

    move();
    settle();

    assertThat(append(to, 3, 4, new byte[] {6})).isEqualTo(ObjectPosition.of(0, 5));
    assertThat(append(to, 2, 4, new byte[] {5})).isEqualTo(four);
    // A retry after a lost reply.
    assertThat(append(to, 1, 0, new byte[] {1, 2, 3, 4})).isEqualTo(ObjectPosition.of(0, 0));
  }

  /**
   * A client that was partitioned during the migration may ask the source, which has forgotten the
   * file.
   */
  @Test
  void noHolesAreToldOfAFileThatIsElsewhere() {
    network.isOpen = false;
    append(from, 1, 0, new byte[] {1, 2, 3});
    move();
    settle();
    assertThat(from.residence()).isInstanceOf(Residence.Here.class);
    List<Result<ReplicaExtents>> found = new ArrayList<>();

    from.take(new ReplicaRequest.FindExtents(0, found::add));
    run();

    assertThat(found)
        .singleElement()
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ESTALE));
  }

  /** A client replays a write whose history the OSD discarded while the file was elsewhere. */
  @Test
  void oldBytesNeverComeOverWhatWasWrittenElsewhere() throws Exception {
    network.isOpen = false;
    write(from, 1, Optional.empty());
    Long rank = ranks.getLast();
    move();
    settle();
    from.crash(false);
    write(to, 2, Optional.empty());
    to.take(new ReplicaRequest.Move(Optional.of(from.id), status -> {}));
    settle();
    assertThat(from.residence()).isInstanceOf(Residence.Here.class);
    assertThat(to.store.objectsInIndex()).isZero();

    Result<Long> again = write(from, 1, Optional.of(new ObjectRequest.Rewrite(rank, rank, false)));

    assertThat(again)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EEXIST));
  }

  /** Clients can replay the lost writes only at this OSD, so the file must not migrate yet. */
  @Test
  void aFileThatHasLostWritesStaysAsLongAsAfterAStart() throws Exception {
    SimStore store = new SimStore();
    FileObjects f = store.open(FILE);
    ReplicaEntity.Place place =
        new ReplicaEntity.Place(from.id, FILE, new Elsewhere(Long.MAX_VALUE), 5);
    assertThat(place.opened(f, 7).servedSince()).isEqualTo(5);
    f.write(0, 0, MemorySegment.ofArray(new byte[] {1}));
    f.abandon();
    f.leave();

    assertThat(place.opened(store.open(FILE), 7).servedSince()).isEqualTo(7);
  }

  private final List<Long> ranks = new ArrayList<>();

  private Result<Long> write(MovingOsd osd, int value, Optional<ObjectRequest.Rewrite> rewrite) {
    ObjectRequest first =
        new ObjectRequest(ObjectRequest.Kind.WRITE, FILE, 0, 0, 1, 0, osd == from ? 1 : 2);
    ObjectRequest r = rewrite.map(first::again).orElse(first);
    List<Result<Long>> results = new ArrayList<>();
    Answer answer = new Answer(results);
    osd.take(
        new ReplicaRequest.Transfer(
            new ObjectTask(
                r,
                MemorySegment.ofArray(new byte[] {(byte) value}),
                new Responder() {
                  @Override
                  public boolean begin() {
                    return true;
                  }

                  @Override
                  public void ok(MemorySegment bytes, long incarnation) {
                    answer.ok(bytes, incarnation);
                  }

                  @Override
                  public void ok(MemorySegment bytes, long incarnation, long rank) {
                    ranks.add(rank);
                    answer.ok(bytes, incarnation);
                  }

                  @Override
                  public void appended(long end, long incarnation) {
                    answer.appended(end, incarnation);
                  }

                  @Override
                  public void failed(Errno errno, String detail) {
                    answer.failed(errno, detail);
                  }
                })));
    run();
    return results.getLast();
  }
}
