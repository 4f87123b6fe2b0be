package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectBatch;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Responder;
import io.troupe.actors.stream.Transfer;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.Extract;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.SimStore;
import io.troupe.osd.store.StoreFailure;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Batches of small files are served without entities, on a simulated disk. */
final class BatchExecutionTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));
  private static final long FIRST = 2;
  private static final int FILES = 100;

  private final SimStore store = SimStore.later(1, 0, 4096, 1 << 20);
  private final FileObjects root;
  private Predicate<ObjectRequest> isPermitted = request -> true;
  private boolean serves = true;
  private boolean isLate;

  BatchExecutionTest() throws IOException, StoreFailure {
    store.hold(false); // an open waits until a new inode number is recorded
    store.open(file(FIRST + FILES)).leave();
    root = store.open(file(FileId.ROOT_INODE));
    store.hold(true);
  }

  private static FileId file(long inode) {
    return new FileId(VOLUME, inode);
  }

  /** Every fiftieth file is too large for the index, and goes to a segment. */
  private static byte[] content(long inode, int version) {
    byte[] bytes = new byte[inode % 50 == 0 ? 20_000 : 100 + (int) inode];
    new Random(inode * 31 + version).nextBytes(bytes);
    return bytes;
  }

  private static ObjectBatch batch(ObjectRequest.Kind kind, int files, int version) {
    ObjectBatch batch = new ObjectBatch();
    for (long inode = FIRST; inode < FIRST + files; inode++) {
      byte[] bytes = content(inode, version);
      batch.add(
          new ObjectBatch.Member(
              new ObjectRequest(kind, file(inode), 0, 0, bytes.length, 0, 1),
              MemorySegment.ofArray(bytes)));
    }
    return batch;
  }

  private final class Answer implements Responder {
    final CompletableFuture<Result<MemorySegment>> reply = new CompletableFuture<>();

    @Override
    public boolean begin() {
      return true;
    }

    @Override
    public boolean isLate() {
      return isLate;
    }

    @Override
    public void ok(MemorySegment bytes, long incarnation) {
      reply.complete(Result.ok(bytes));
    }

    @Override
    public void appended(long end, long incarnation) {
      throw new AssertionError("a batch does not append");
    }

    @Override
    public void failed(Errno errno, String detail) {
      reply.complete(Result.failed(errno));
    }
  }

  private CompletableFuture<Result<MemorySegment>> begin(ObjectBatch batch) {
    Answer answer = new Answer();
    ObjectTask carrier =
        new ObjectTask(batch.request(), ObjectBatch.payloadOf(batch.encode()), answer);
    new BatchExecution(
            root, new BatchTask(carrier, isPermitted), () -> serves, (delay, work) -> work.run())
        .run();
    return answer.reply;
  }

  private void settle() {
    while (store.runSync() || store.commit() || store.runBackground()) {}
  }

  private List<Optional<Transfer>> run(ObjectBatch batch) {
    CompletableFuture<Result<MemorySegment>> reply = begin(batch);
    settle();
    assertThat(reply).isCompleted();
    return batch.decodeReply(reply.join().orThrow());
  }

  private List<Optional<Transfer>> write(int files, int version) {
    return run(batch(ObjectRequest.Kind.WRITE, files, version));
  }

  private byte[] stored(long inode) throws StoreFailure {
    FileObjects objects = store.open(file(inode));
    try {
      Extract range = objects.content().locate(0, 0, content(inode, 0).length);
      return range.read(Scratch.ofThisThread()).toArray(ValueLayout.JAVA_BYTE);
    } finally {
      objects.leave();
    }
  }

  @Test
  void aHundredFilesShareOneCommitAndSurviveAPowerLoss() throws IOException, StoreFailure {
    int before = store.commits();

    assertThat(write(FILES, 1)).hasSize(FILES).allMatch(Optional::isPresent);

    assertThat(store.commits() - before).isOne();
    store.losePower();
    store.hold(false);
    for (long inode = FIRST; inode < FIRST + FILES; inode++) {
      assertThat(stored(inode)).isEqualTo(content(inode, 1));
    }
  }

  @Test
  void repliesOnlyAfterTheCommit() {
    var reply = begin(batch(ObjectRequest.Kind.WRITE, FILES, 1));

    while (store.runSync() || store.runBackground()) {}

    assertThat(reply).isNotDone();
    assertThat(store.heldCommits()).isOne();
  }

  @Test
  void readsWhatWasWritten() {
    write(FILES, 1);
    ObjectBatch reads = batch(ObjectRequest.Kind.READ, FILES, 0);

    assertThat(run(reads)).allMatch(Optional::isPresent);

    for (ObjectBatch.Member read : reads.members()) {
      assertThat(read.memory().toArray(ValueLayout.JAVA_BYTE))
          .isEqualTo(content(read.request().file().inode(), 1));
    }
  }

  @Test
  void aLateBatchOverwritesNothing() throws StoreFailure {
    write(3, 2);

    assertThat(write(3, 1)).allMatch(Optional::isEmpty);

    assertThat(stored(FIRST)).isEqualTo(content(FIRST, 2));
  }

  @Test
  void beginsNoWriteAfterTheDeadline() throws StoreFailure {
    isPermitted =
        request -> {
          isLate = request.file().inode() > FIRST; // the first member has waited for the disk
          return true;
        };

    assertThat(write(3, 1).stream().map(Optional::isPresent)).containsExactly(true, false, false);

    assertThat(stored(FIRST + 1)).containsOnly(0);
  }

  @Test
  void declinesOpenDeletedMovingAndForbiddenFilesAndServesTheRest() throws StoreFailure {
    FileObjects open = store.open(file(FIRST));
    var unused = root.deleteOthers(List.of(FIRST + 1));
    FileObjects moving = store.open(file(FIRST + 2));
    var unusedCommit = moving.reside(new Residence.Goes(1, new OsdId(new UUID(2, 2))));
    settle();
    moving.committed();
    moving.leave();
    isPermitted = request -> request.file().inode() != FIRST + 3;

    for (var kind : List.of(ObjectRequest.Kind.WRITE, ObjectRequest.Kind.READ)) {
      assertThat(run(batch(kind, 5, 1)).stream().map(Optional::isPresent))
          .containsExactly(false, false, false, false, true);
    }

    open.leave();
    FileObjects deleted = store.open(file(FIRST + 1));
    assertThat(deleted.isDeleted()).isTrue();
    assertThat(deleted.hasObjects()).isFalse();
  }

  @Test
  void aFailedCommitDeclinesItsFilesAndReleasesThem() throws StoreFailure {
    store.refuse(Optional.of(StoreException.Kind.NO_SPACE));

    assertThat(write(3, 1)).allMatch(Optional::isEmpty);

    assertThat(stored(FIRST)).containsOnly(0);
  }

  @Test
  void triesAgainWhileTheLogIsOverloaded() {
    ObjectBatch batch = batch(ObjectRequest.Kind.WRITE, 3, 1);
    var reply = begin(batch);
    while (store.runSync()) {}

    store.failHeld(StoreException.Kind.OVERLOADED);
    settle();

    assertThat(batch.decodeReply(reply.resultNow().orThrow())).allMatch(Optional::isPresent);
  }

  @Test
  void aDeposedMasterReturnsNoContent() {
    write(3, 1);
    serves = false;

    assertThat(begin(batch(ObjectRequest.Kind.READ, 3, 0)))
        .isCompletedWithValue(Result.failed(Errno.EREMCHG));
  }
}
