package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.SmallIoBatchCodec;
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
final class SmallFileBatchExecutorTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));
  private static final long FIRST = 2;
  private static final int FILES = 100;

  private final SimObjectStore store = SimObjectStore.stepwise(1, 0, 4096, 1 << 20);
  private final FileDataHandle root;
  private Predicate<ObjectRequest> isPermitted = request -> true;
  private boolean serves = true;
  private boolean isLate;

  SmallFileBatchExecutorTest() throws IOException, ObjectStoreException {
    store.hold(false); // an open waits until a new inode number is recorded
    store.open(file(FIRST + FILES)).release();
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

  private static SmallIoBatchCodec batch(ObjectRequest.Kind kind, int files, int version) {
    SmallIoBatchCodec batch = new SmallIoBatchCodec();
    for (long inode = FIRST; inode < FIRST + files; inode++) {
      byte[] bytes = content(inode, version);
      batch.add(
          new SmallIoBatchCodec.Member(
              ObjectRequest.of(
                  kind, ObjectTarget.live(file(inode), 0, 1), new ObjectExtent(0, 0, bytes.length)),
              MemorySegment.ofArray(bytes)));
    }
    return batch;
  }

  private final class RecordingResponder implements ObjectResponder {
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
    public void failed(Errno errno, String detail) {
      reply.complete(Result.failed(errno));
    }
  }

  private CompletableFuture<Result<MemorySegment>> begin(SmallIoBatchCodec batch) {
    RecordingResponder recordingResponder = new RecordingResponder();
    ObjectRequestWithPayload carrier =
        new ObjectRequestWithPayload(
            batch.request(), SmallIoBatchCodec.payloadOf(batch.encode()), recordingResponder);
    new SmallFileBatchExecutor(
            root,
            new SmallIoBatchRequest(carrier, isPermitted),
            () -> serves,
            (delay, work) -> work.run())
        .run();
    return recordingResponder.reply;
  }

  private void settle() {
    while (store.runSync() || store.commit() || store.runBackground()) {}
  }

  private List<Optional<ObjectIoResult>> run(SmallIoBatchCodec batch) {
    CompletableFuture<Result<MemorySegment>> reply = begin(batch);
    settle();
    assertThat(reply).isCompleted();
    return batch.decodeReply(reply.join().orThrow());
  }

  private List<Optional<ObjectIoResult>> write(int files, int version) {
    return run(batch(ObjectRequest.Kind.WRITE, files, version));
  }

  private byte[] stored(long inode) throws ObjectStoreException {
    FileDataHandle objects = store.open(file(inode));
    try {
      ObjectReadPlan range = objects.content().locate(0, 0, content(inode, 0).length);
      return range.read(ThreadLocalReadBuffer.ofThisThread()).toArray(ValueLayout.JAVA_BYTE);
    } finally {
      objects.release();
    }
  }

  @Test
  void aHundredFilesShareOneCommitAndSurviveAPowerLoss() throws IOException, ObjectStoreException {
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
    SmallIoBatchCodec reads = batch(ObjectRequest.Kind.READ, FILES, 0);

    assertThat(run(reads)).allMatch(Optional::isPresent);

    for (SmallIoBatchCodec.Member read : reads.members()) {
      assertThat(read.memory().toArray(ValueLayout.JAVA_BYTE))
          .isEqualTo(content(read.request().file().inode(), 1));
    }
  }

  @Test
  void aLateBatchOverwritesNothing() throws ObjectStoreException {
    write(3, 2);

    assertThat(write(3, 1)).allMatch(Optional::isEmpty);

    assertThat(stored(FIRST)).isEqualTo(content(FIRST, 2));
  }

  @Test
  void beginsNoWriteAfterTheDeadline() throws ObjectStoreException {
    isPermitted =
        request -> {
          isLate = request.file().inode() > FIRST; // the first member has waited for the disk
          return true;
        };

    assertThat(write(3, 1).stream().map(Optional::isPresent)).containsExactly(true, false, false);

    assertThat(stored(FIRST + 1)).containsOnly(0);
  }

  @Test
  void declinesOpenDeletedMovingAndForbiddenFilesAndServesTheRest() throws ObjectStoreException {
    FileDataHandle open = store.open(file(FIRST));
    var unused = root.deleteOthers(List.of(FIRST + 1));
    FileDataHandle moving = store.open(file(FIRST + 2));
    var unusedCommit =
        moving.commitMigrationState(
            new MigrationState.Outgoing(1, new OsdId(new UUID(2, 2)), List.of()));
    settle();
    moving.committed();
    moving.release();
    isPermitted = request -> request.file().inode() != FIRST + 3;

    for (var kind : List.of(ObjectRequest.Kind.WRITE, ObjectRequest.Kind.READ)) {
      assertThat(run(batch(kind, 5, 1)).stream().map(Optional::isPresent))
          .containsExactly(false, false, false, false, true);
    }

    open.release();
    FileDataHandle deleted = store.open(file(FIRST + 1));
    assertThat(deleted.isDeleted()).isTrue();
    assertThat(deleted.hasObjects()).isFalse();
  }

  @Test
  void aFailedCommitDeclinesItsFilesAndReleasesThem() throws ObjectStoreException {
    store.refuse(Optional.of(StoreException.Kind.NO_SPACE));

    assertThat(write(3, 1)).allMatch(Optional::isEmpty);

    assertThat(stored(FIRST)).containsOnly(0);
  }

  @Test
  void triesAgainWhileTheLogIsOverloaded() {
    SmallIoBatchCodec batch = batch(ObjectRequest.Kind.WRITE, 3, 1);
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
