package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.SmallIoBatchCodec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one batch of small reads and writes without starting an entity for each file, which would
 * cost several times as much as the transfer. All writes share one segment sync and one commit.
 *
 * <p>It takes the place of a file's entity by opening the file exclusively, and serves only the
 * simple case. It declines a file whose entity is running, that is deleted or migrating, or on
 * which anything fails; the client then asks the entity. It writes only to files that have never
 * had a commit, so a repeated or late batch cannot overwrite newer data.
 *
 * <p>Used by one thread at a time, which may wait for the disk.
 */
final class SmallFileBatchExecutor {
  private static final Logger LOG = LoggerFactory.getLogger(SmallFileBatchExecutor.class);

  /** A write that awaits its commit. It owns the file until {@link #close}. */
  private record PendingWrite(
      int index, FileDataHandle objects, WriteSequenceTracker writeSequenceTracker, long rank) {
    void close() {
      writeSequenceTracker.close();
      objects.release();
    }
  }

  /** Runs work on a thread that may wait for the disk. */
  interface Scheduler {
    void after(Duration delay, Runnable work);
  }

  private final FileDataHandle root;
  private final SmallIoBatchRequest task;
  private final BooleanSupplier serves;
  private final Scheduler disk;
  private final List<Optional<SmallIoBatchCodec.MemberResult>> outcomes = new ArrayList<>();

  /**
   * Prepares a batch.
   *
   * @param root any open file of the store that has the batch's files
   * @param serves whether this node may still answer for that store
   * @param disk continues after the commit
   */
  SmallFileBatchExecutor(
      FileDataHandle root, SmallIoBatchRequest task, BooleanSupplier serves, Scheduler disk) {
    this.root = root;
    this.task = task;
    this.serves = serves;
    this.disk = disk;
  }

  /** Executes the batch and eventually replies, unless the client has already given up. */
  void run() {
    ObjectRequestWithPayload carrier = task.carrier();
    if (!carrier.responder().begin()) {
      return;
    }
    SmallIoBatchCodec batch;
    try {
      batch = SmallIoBatchCodec.decode(carrier.request(), carrier.payload());
    } catch (IllegalArgumentException e) {
      carrier.responder().failed(Errno.EINVAL, String.valueOf(e.getMessage()));
      return;
    }
    List<PendingWrite> staged = new ArrayList<>();
    try {
      batch.members().forEach(member -> serve(member, staged));
      commit(staged, ReplicaCommitScheduler.BUSY_TRIES);
    } catch (RuntimeException e) {
      LOG.error("volume={} event=batch-failed", carrier.request().file().volume(), e);
      staged.forEach(PendingWrite::close);
      carrier.responder().failed(Errno.EIO, "the OSD could not serve the batch");
    }
  }

  private void serve(SmallIoBatchCodec.Member member, List<PendingWrite> staged) {
    ObjectRequest request = member.request();
    int index = outcomes.size();
    outcomes.add(Optional.empty());
    Optional<FileDataHandle> owned = Optional.empty();
    try {
      owned = task.isPermitted().test(request) ? root.openOther(request.file()) : owned;
      if (owned.isEmpty() || !isPlain(owned.get(), request)) {
        return;
      }
      FileDataHandle objects = owned.get();
      if (!member.isWrite()) {
        outcomes.set(index, Optional.of(read(objects, request)));
      } else if (mayWrite(objects)) {
        staged.add(write(index, objects, member.memory()));
        owned = Optional.empty();
      }
    } catch (ObjectStoreException e) {
      LOG.debug("file={} event=declined-in-batch cause=\"{}\"", request.file(), e.getMessage());
    } finally {
      owned.ifPresent(FileDataHandle::release);
    }
  }

  /**
   * Earlier members may have waited for the disk. After the deadline the writer's lease may be
   * over, and another client may have read this file.
   */
  private boolean mayWrite(FileDataHandle objects) {
    return objects.commitRecord().isEmpty()
        && !objects.hasLostWrites()
        && !task.carrier().responder().isLate();
  }

  private static boolean isPlain(FileDataHandle objects, ObjectRequest request) {
    return !objects.isDeleted()
        && !objects.needsPurge()
        && objects.migrationState() instanceof MigrationState.Local
        && (request.snapshot() != 0 || objects.truncateEpoch() == request.truncateEpoch());
  }

  private static SmallIoBatchCodec.MemberResult read(FileDataHandle objects, ObjectRequest request)
      throws ObjectStoreException {
    ObjectReadPlan range = objects.locate(request);
    if (request.snapshot() == 0) {
      range =
          WriteSequenceTracker.unwrittenIn(objects.commitRecord(), objects.isCommitRecordCurrent())
              .mark(range);
    }
    MemorySegment bytes =
        range.read(ThreadLocalReadBuffer.ofThisThread().asSlice(0, range.scratchBytes()));
    return new SmallIoBatchCodec.MemberResult(
        range.replyMetadata(), MemorySegment.ofArray(bytes.toArray(ValueLayout.JAVA_BYTE)));
  }

  /** Ranks the write as an entity does, so that no replay of an older write overwrites it. */
  private static PendingWrite write(int index, FileDataHandle objects, MemorySegment bytes)
      throws ObjectStoreException {
    objects.write(0, 0, bytes);
    WriteSequenceTracker writeSequenceTracker =
        new WriteSequenceTracker(
            objects.commitRecord(),
            objects.incarnation(),
            objects.isCommitRecordCurrent(),
            objects.sequencer(),
            EnumSet.allOf(WriteSequenceTracker.ReplaySafetyRule.class));
    objects.persistWithCommits(writeSequenceTracker::encode);
    return new PendingWrite(
        index,
        objects,
        writeSequenceTracker,
        writeSequenceTracker.written(0, 0, (int) bytes.byteSize(), false));
  }

  private void commit(List<PendingWrite> staged, int tries) {
    if (staged.isEmpty()) {
      reply();
      return;
    }
    List<CompletableFuture<Void>> commits =
        root.syncTogether(staged.stream().map(PendingWrite::objects).toList());
    var unused =
        CompletableFuture.allOf(commits.toArray(CompletableFuture<?>[]::new))
            .whenComplete(
                (all, failure) ->
                    disk.after(Duration.ZERO, () -> committed(staged, commits, tries)));
  }

  private void committed(
      List<PendingWrite> staged, List<CompletableFuture<Void>> commits, int tries) {
    List<PendingWrite> again = new ArrayList<>();
    for (int i = 0; i < staged.size(); i++) {
      PendingWrite write = staged.get(i);
      FileDataHandle objects = write.objects();
      if (!commits.get(i).isCompletedExceptionally()) {
        objects.committed();
        long rank = objects.sequencer().rankForClient(write.rank());
        outcomes.set(
            write.index(),
            Optional.of(SmallIoBatchCodec.MemberResult.written(objects.incarnation(), rank)));
        write.close();
      } else if (tries > 1
          && commits.get(i).exceptionNow() instanceof StoreException e
          && e.kind() == StoreException.Kind.OVERLOADED
          && !ReplicaCommitScheduler.lacksQuorum(e)) {
        objects.notCommitted();
        again.add(write);
      } else {
        write.close();
      }
    }
    if (again.isEmpty()) {
      reply();
    } else {
      disk.after(ReplicaCommitScheduler.BUSY_RETRY, () -> commit(again, tries - 1));
    }
  }

  /** A new master of the set may have newer data than was read here. */
  private void reply() {
    ObjectResponder answer = task.carrier().responder();
    if (serves.getAsBoolean()) {
      answer.ok(SmallIoBatchCodec.encodeReply(outcomes), 0);
    } else {
      answer.failed(Errno.EREMCHG, ReplicaEntity.NOT_MASTER_MESSAGE);
    }
  }
}
