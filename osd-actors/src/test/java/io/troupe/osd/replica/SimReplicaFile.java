package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.lsm.Durability;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * One file on a simulated OSD: its core over the real object store, its clients, and a model of the
 * data that their replies imply. Data is written in units of 512 bytes, each filled with one
 * number.
 */
final class SimReplicaFile {
  static final int UNIT = 512;
  static final int OBJECT = 8192;
  private static final int OBJECTS = 9;
  private static final int UNITS_PER_OBJECT = OBJECT / UNIT;
  private static final int UNITS = OBJECTS * UNITS_PER_OBJECT;
  private static final ReplicaLocation LOCATION =
      new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(SimObjectStore.OSD));

  /** The modelled state of the file. */
  record FileState(int[] units, int epoch, boolean deleted) {
    FileState written(int from, int count, int number) {
      int[] changed = units.clone();
      Arrays.fill(changed, from, from + count, number);
      return new FileState(changed, epoch, deleted);
    }

    FileState truncated(int toEpoch, int keptUnits) {
      int[] changed = Arrays.copyOf(Arrays.copyOf(units, keptUnits), UNITS);
      return new FileState(changed, toEpoch, deleted);
    }

    FileState removed() {
      return new FileState(new int[UNITS], epoch, true);
    }

    @Override
    public String toString() {
      return "epoch " + epoch + (deleted ? ", deleted " : " ") + Arrays.toString(units);
    }

    boolean is(FileState other) {
      return epoch == other.epoch && deleted == other.deleted && Arrays.equals(units, other.units);
    }
  }

  /** A state that a commit may have made durable. */
  private record CandidateState(long version, FileState state) {}

  /** A requested truncate or delete, and its effect on the model. */
  private record TruncateOrDelete(int epoch, int keptUnits, boolean deletes) {
    FileState after(FileState s) {
      return deletes ? s.removed() : epoch > s.epoch() ? s.truncated(epoch, keptUnits) : s;
    }
  }

  private final SimObjectStore store;
  private final FileId id;
  private final Random random;
  private final boolean waitsForReads;
  private final Deque<TruncateOrDelete> pendingTruncates = new ArrayDeque<>();
  private final List<CandidateState> possible = new ArrayList<>();
  private SimReplicaMailbox mailbox;
  private SimReplicaEntity entity;
  private FileDataHandle objects;
  private FileState expected;
  private long version;

  /** The oldest versions that are acceptable after a process crash and after a power loss. */
  private long survivesKill;

  private long survivesPowerLoss;
  private boolean damaged;
  private int unanswered;
  private int currentGeneration;

  SimReplicaFile(SimObjectStore store, FileId id, Random random, boolean waitsForReads)
      throws ObjectStoreException {
    this.store = store;
    this.id = id;
    this.random = random;
    this.waitsForReads = waitsForReads;
    this.objects = store.open(id);
    this.expected = readState();
    possible.add(new CandidateState(0, expected));
    begin();
  }

  /** Starts a new core and drops the callbacks of the previous one. */
  private void begin() {
    pendingTruncates.clear();
    damaged = false;
    unanswered = 0;
    currentGeneration++;
    mailbox = new ObservingMailbox();
    entity =
        new SimReplicaEntity(objects, mailbox, MigrationTransport.NONE, MigrationSafetyRules.ALL);
    entity.core.begin();
  }

  /** Updates the model when the core commits or fails. */
  private final class ObservingMailbox extends SimReplicaMailbox {
    @Override
    public void read(Runnable read, Runnable done) {
      if (waitsForReads) {
        super.read(read, done);
      } else {
        super.read(read, () -> {});
        soon(done);
      }
    }

    @Override
    public void commitStarted() {
      possible.add(new CandidateState(version, expected));
      if (!pendingTruncates.isEmpty()) {
        possible.add(new CandidateState(version + 1, pendingTruncates.peek().after(expected)));
      }
    }

    @Override
    public void failed() {
      damaged = true; // reads in flight may miss what the disk has dropped
    }
  }

  // ---- simulation steps

  /** Runs one pending task. Returns false if there is none. */
  boolean step() {
    return mailbox.step(random);
  }

  /** Fires the timer, if it is set. */
  boolean fireTimer() {
    return mailbox.fireTimer();
  }

  void stop() {
    entity.stop();
  }

  /** Replaces the core if it has stopped. */
  void replaceIfStopped() throws ObjectStoreException {
    if (entity.hasStopped()) {
      long before = objects.incarnation();
      entity.core.onStopped();
      assertThat(unanswered).as("requests without an answer").isZero();
      reopen(survivesKill, before, false);
    }
  }

  /** Reopens the file after the machine or the process has restarted. */
  void crashed(boolean lostPower) throws ObjectStoreException {
    reopen(lostPower ? survivesPowerLoss : survivesKill, objects.incarnation(), true);
  }

  private void reopen(long atLeast, long before, boolean crashed) throws ObjectStoreException {
    objects = store.open(id);
    FileState found = readState();
    boolean known = false;
    for (CandidateState p : possible) {
      known |= p.version() >= atLeast && p.state().is(found);
    }
    // A clean stop also preserves the writes since the last commit.
    assertThat(known || (!crashed && found.is(expected)))
        .as(
            "%s is as it never was, or should not be any more: %s, from version %s on %s",
            id, found, atLeast, possible.stream().filter(p -> p.version() >= atLeast).toList())
        .isTrue();
    if (crashed || !found.is(expected)) {
      assertThat(objects.incarnation()).as("writers are not told").isNotEqualTo(before);
    }
    expected = found;
    version++;
    possible.add(new CandidateState(version, expected));
    survivesKill = version;
    if (crashed) { // a clean stop leaves the disk flush to the next sync
      survivesPowerLoss = version;
    }
    begin();
  }

  private FileState readState() throws ObjectStoreException {
    int[] units = new int[UNITS];
    for (int o = 0; o < OBJECTS && !objects.isDeleted(); o++) {
      System.arraycopy(peek(o), 0, units, o * UNITS_PER_OBJECT, UNITS_PER_OBJECT);
    }
    return new FileState(units, objects.truncateEpoch(), objects.isDeleted());
  }

  private int[] peek(int object) throws ObjectStoreException {
    byte[] scratch = new byte[OBJECT];
    return numbers(
        objects.content().locate(object, 0, OBJECT).read(MemorySegment.ofArray(scratch)));
  }

  private static int[] numbers(MemorySegment bytes) {
    int[] found = new int[(int) (bytes.byteSize() / UNIT)];
    for (int i = 0; i < found.length; i++) {
      found[i] = bytes.get(ValueLayout.JAVA_INT_UNALIGNED, (long) i * UNIT);
      int last = bytes.get(ValueLayout.JAVA_INT_UNALIGNED, (long) (i + 1) * UNIT - 4);
      assertThat(last).isEqualTo(found[i]);
    }
    return found;
  }

  // ---- client requests

  private void submit(ReplicaRequest request) {
    unanswered++;
    entity.core.submit(request);
  }

  /** Receives the result of a request that the client has not abandoned. */
  private interface Outcome {
    void ok(MemorySegment bytes, long incarnation);

    void failed(Errno errno, String detail);
  }

  private final class CheckingResponder implements ObjectResponder {
    private final int generation = currentGeneration;
    private final Outcome then;
    private boolean answered;

    CheckingResponder(Outcome then) {
      this.then = then;
    }

    @Override
    public boolean begin() {
      boolean isWanted = random.nextInt(16) > 0;
      if (!isWanted && generation == currentGeneration) {
        unanswered--;
      }
      return isWanted;
    }

    private boolean counts() {
      assertThat(answered).as("answered twice").isFalse();
      answered = true;
      if (generation == currentGeneration) {
        unanswered--;
      }
      return generation == currentGeneration;
    }

    @Override
    public void ok(MemorySegment bytes, long incarnation) {
      if (counts()) {
        assertThat(expected.deleted()).as("a deleted file answers").isFalse();
        then.ok(bytes, incarnation);
      }
    }

    @Override
    public void failed(Errno errno, String detail) {
      if (counts() && errno != Errno.EBUSY && !store.isDead()) {
        assertThat(expected.deleted()).as(detail).isEqualTo(errno == Errno.ESTALE);
        if (errno != Errno.ESTALE) {
          then.failed(errno, detail);
        }
      }
    }
  }

  private void transfer(
      ObjectRequest.Kind kind, int unit, int count, int epoch, byte[] data, Outcome then) {
    ObjectRequest r =
        ObjectRequest.of(
            kind,
            ObjectTarget.live(id, epoch, 1),
            new ObjectExtent(
                unit / UNITS_PER_OBJECT, unit % UNITS_PER_OBJECT * UNIT, count * UNIT));
    submit(
        new ReplicaRequest.ObjectIo(
            new ObjectRequestWithPayload(
                r, MemorySegment.ofArray(data), new CheckingResponder(then))));
  }

  void write(int number) {
    write(ObjectRequest.Kind.WRITE, number);
  }

  void punch() {
    write(ObjectRequest.Kind.PUNCH, 0);
  }

  private void write(ObjectRequest.Kind kind, int number) {
    int unit = random.nextInt(UNITS);
    int most = UNITS_PER_OBJECT - unit % UNITS_PER_OBJECT;
    int count = 1 + random.nextInt(random.nextBoolean() ? 1 : most);
    int epoch = expected.epoch() - (random.nextInt(20) == 0 ? 1 : 0);
    byte[] data = new byte[count * UNIT];
    for (int i = 0; i < data.length; i += 4) {
      MemorySegment.ofArray(data).set(ValueLayout.JAVA_INT_UNALIGNED, i, number);
    }
    transfer(
        kind,
        unit,
        count,
        epoch,
        data,
        new Outcome() {
          @Override
          public void ok(MemorySegment nothing, long incarnation) {
            assertThat(epoch).isGreaterThanOrEqualTo(expected.epoch());
            assertThat(incarnation).isEqualTo(objects.incarnation());
            expected = expected.written(unit, count, number);
            version++;
          }

          @Override
          public void failed(Errno errno, String detail) {
            if (errno == Errno.EAGAIN) {
              assertThat(epoch).isLessThan(expected.epoch());
            } else if (errno == Errno.EIO) {
              checkFailedWrite(unit, count, number);
            } else {
              assertThat(errno).as(detail).isEqualTo(Errno.ENOSPC); // the write must have no effect
            }
          }
        });
  }

  /** Each part is old or new, or the block is damaged and must never be synced. */
  private void checkFailedWrite(int unit, int count, int number) {
    int object = unit / UNITS_PER_OBJECT;
    try {
      int[] there = peek(object);
      for (int u = unit; u < unit + count; u++) {
        int found = there[u % UNITS_PER_OBJECT];
        assertThat(found).isIn(expected.units()[u], number);
        if (found != expected.units()[u]) {
          expected = expected.written(u, 1, found);
          version++;
        }
      }
    } catch (ObjectStoreException e) {
      damaged = true;
    }
  }

  void read() {
    int unit = random.nextInt(UNITS);
    int count = 1 + random.nextInt(UNITS_PER_OBJECT - unit % UNITS_PER_OBJECT);
    transfer(
        ObjectRequest.Kind.READ,
        unit,
        count,
        expected.epoch(),
        new byte[0],
        new Outcome() {
          @Override
          public void ok(MemorySegment bytes, long incarnation) {
            if (!damaged) {
              assertThat(numbers(bytes))
                  .isEqualTo(Arrays.copyOfRange(expected.units(), unit, unit + count));
            }
          }

          @Override
          public void failed(Errno errno, String detail) {
            assertThat(damaged).as(detail).isTrue();
          }
        });
  }

  private <T> Consumer<Result<T>> answer(Consumer<Result<T>> then) {
    int generation = currentGeneration;
    boolean[] answered = {false};
    return result -> {
      assertThat(answered[0]).as("answered twice").isFalse();
      answered[0] = true;
      if (generation == currentGeneration) {
        unanswered--;
        if (!store.isDead()) {
          then.accept(result);
        }
      }
    };
  }

  void sync(boolean soon) {
    long asked = version;
    boolean wasDamaged = damaged;
    submit(
        new ReplicaRequest.Sync(
            soon,
            answer(
                result -> {
                  if (result instanceof Result.Ok<DataSyncReply>(DataSyncReply s)) {
                    assertThat(wasDamaged && damaged).as("damaged blocks were synced").isFalse();
                    assertThat(s.incarnation()).isEqualTo(objects.incarnation());
                    survivesKill = Math.max(survivesKill, asked);
                    survivesPowerLoss =
                        soon ? survivesPowerLoss : Math.max(survivesPowerLoss, asked);
                    possible.removeIf(p -> p.version() < survivesPowerLoss);
                  }
                })));
  }

  void truncate() {
    int kept = random.nextInt(3) == 0 ? 0 : random.nextInt(UNITS);
    TruncateOrDelete truncateOrDelete = new TruncateOrDelete(expected.epoch() + 1, kept, false);
    pendingTruncates.add(truncateOrDelete);
    submit(
        new ReplicaRequest.Truncate(
            truncateOrDelete.epoch(),
            (long) kept * UNIT,
            LOCATION,
            0,
            0,
            answer(result -> ended(truncateOrDelete, result))));
  }

  void delete() {
    TruncateOrDelete truncateOrDelete = new TruncateOrDelete(0, 0, true);
    pendingTruncates.add(truncateOrDelete);
    submit(new ReplicaRequest.Delete(answer(result -> ended(truncateOrDelete, result))));
  }

  private void ended(TruncateOrDelete truncateOrDelete, Result<Done> result) {
    pendingTruncates.remove(truncateOrDelete);
    boolean changes =
        truncateOrDelete.deletes()
            ? !expected.deleted()
            : truncateOrDelete.epoch() > expected.epoch();
    if (result instanceof Result.Ok<Done> && changes) {
      // Deleting a file without data need not be synced.
      boolean isDurable =
          !truncateOrDelete.deletes() || Arrays.stream(expected.units()).anyMatch(u -> u != 0);
      expected = truncateOrDelete.after(expected);
      version++;
      damaged = false;
      survivesKill = version;
      survivesPowerLoss = isDurable ? version : survivesPowerLoss;
      possible.add(new CandidateState(version, expected));
    }
  }

  void describe() {
    submit(new ReplicaRequest.Describe(answer(result -> {})));
    submit(new ReplicaRequest.FindExtents(0, answer(result -> {})));
  }

  void close() {
    entity.core.onStopped();
  }

  // ---- invariants

  boolean isDeleted() {
    return expected.deleted();
  }

  /** Asserts, while idle, that every request has a reply and that the file matches the model. */
  void assertSettled() throws ObjectStoreException {
    assertThat(unanswered).as("requests without an answer").isZero();
    assertThat(objects.needsPurge()).isFalse();
    if (!damaged) {
      assertThat(readState().is(expected)).as("state of %s", id).isTrue();
    }
  }

  /** Checks that, with an incomplete index, the file accepts writes beyond a new truncate. */
  void truncateAndWrite() throws ObjectStoreException {
    objects = store.open(id);
    if (objects.isDeleted()) {
      return;
    }
    int kept = random.nextInt(UNITS - UNITS_PER_OBJECT);
    expected = expected.truncated(expected.epoch() + 1, kept);
    committed(objects.truncate(expected.epoch(), (long) kept * UNIT, LOCATION));
    objects.requireKnownEpoch(expected.epoch());
    byte[] data = new byte[OBJECT];
    int last = UNITS - UNITS_PER_OBJECT;
    for (int i = 0; i < OBJECT; i += 4) {
      MemorySegment.ofArray(data).set(ValueLayout.JAVA_INT_UNALIGNED, i, -1);
    }
    objects.write(OBJECTS - 1, 0, MemorySegment.ofArray(data));
    expected = expected.written(last, UNITS_PER_OBJECT, -1);
    assertThat(peek(OBJECTS - 1)).containsOnly(-1);
    committed(objects.sync(Durability.SYNC));
  }

  /** Purges the truncated objects from the index. */
  void purge() throws ObjectStoreException {
    objects = store.open(id);
    while (objects.needsPurge()) {
      committed(objects.purge());
    }
  }

  private void committed(CompletionStage<Void> commit) {
    while (store.runSync()) {}
    assertThat(commit.toCompletableFuture()).isCompleted();
    objects.committed();
  }

  /** Asserts that, with an incomplete index, each object reads correctly or fails with EIO. */
  void assertCorrectOrEio() {
    for (int o = 0; o < OBJECTS; o++) {
      try {
        FileDataHandle remembered = store.open(id);
        if (remembered.isDeleted()) {
          return;
        }
        remembered.requireKnownEpoch(expected.epoch());
        objects = remembered;
        int from = o * UNITS_PER_OBJECT;
        assertThat(peek(o))
            .as("object %s of %s", o, id)
            .isEqualTo(Arrays.copyOfRange(expected.units(), from, from + UNITS_PER_OBJECT));
      } catch (ObjectStoreException e) {
        assertThat(e.errno()).isEqualTo(Errno.EIO);
      }
    }
  }
}
