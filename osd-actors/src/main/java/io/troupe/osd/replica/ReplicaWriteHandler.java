package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.stream.AppendOffsetAllocator;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.stream.PackedFileOffsetCodec;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStoreException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Executes a replica's writes: plain writes, appends, whose offset is chosen here, and replays of
 * writes that an OSD may have lost. It owns the file's {@link WriteSequenceTracker} and {@link
 * AppendOffsetAllocator}.
 */
final class ReplicaWriteHandler {
  /** The decision about a replay that has nothing left to write. */
  private static final Optional<WriteSequenceTracker.ReplayDecision> SUPERSEDED =
      Optional.of(new WriteSequenceTracker.ReplayDecision.Missing(List.of()));

  private final FileDataHandle objects;
  private final ReplicaMigrationHandler replicaMigrationHandler;
  private final WriteSequenceTracker writeSequenceTracker;
  private AppendOffsetAllocator tail = new AppendOffsetAllocator(0);

  ReplicaWriteHandler(
      FileDataHandle objects,
      ReplicaMigrationHandler replicaMigrationHandler,
      Set<WriteSequenceTracker.ReplaySafetyRule> rules) {
    this.objects = objects;
    this.replicaMigrationHandler = replicaMigrationHandler;
    this.writeSequenceTracker =
        new WriteSequenceTracker(
            objects.commitRecord(),
            objects.incarnation(),
            objects.isCommitRecordCurrent(),
            objects.sequencer(),
            rules);
    objects.persistWithCommits(writeSequenceTracker::encode);
  }

  /**
   * Executes a write and replies.
   *
   * @param isFull the index accepts no further objects
   */
  void write(ObjectRequestWithPayload task, boolean isFull) {
    if (!task.responder().begin()) {
      return; // the client has seen the request fail, or has retried it
    }
    ObjectRequest r = task.request();
    if (replicaMigrationHandler.isStaleMigrationWrite(r)) {
      task.responder().failed(Errno.ESTALE, "the write is from a superseded migration attempt");
      return;
    }
    Optional<WriteSequenceTracker.ReplayDecision> replayDecision =
        r instanceof ObjectRequest.Replay replay
            ? Optional.of(checkReplay(replay.rewrite(), r))
            : Optional.empty();
    if (replayDecision.isPresent()
        && !(replayDecision.get() instanceof WriteSequenceTracker.ReplayDecision.Missing)) {
      replyToReplay(task, replayDecision.get());
      return;
    }
    if (r.truncateEpoch() < objects.truncateEpoch() && replayDecision.isEmpty()) {
      task.responder()
          .failed(
              Errno.EAGAIN,
              "the file was truncated: epoch "
                  + objects.truncateEpoch()
                  + ", the write's is "
                  + r.truncateEpoch());
      return;
    }
    if (isFenced(r) && !replayDecision.equals(SUPERSEDED)) {
      task.responder().failed(Errno.EAGAIN, LayoutFence.REJECTION);
      return;
    }
    if (isFull) {
      task.responder().failed(Errno.ENOSPC, "no space for the object index");
      return;
    }
    try {
      objects.requireKnownEpoch(r.truncateEpoch());
      if (replayDecision.isPresent()
          && replayDecision.get()
              instanceof WriteSequenceTracker.ReplayDecision.Missing(var parts)) {
        applyReplay(task, parts);
      } else if (r instanceof ObjectRequest.AppendingWrite part) {
        append(task, part.append());
      } else {
        long rank = writeNow(task, false);
        advanceTail(r, r.offsetInObject(), r.lengthBytes());
        if (r instanceof ObjectRequest.SyncedWrite synced) {
          synced.mtime().ifPresent(mtime -> objects.extendSyncedEnd(syncedEnd(r, mtime)));
        }
        acknowledge(task, objects.sequencer().rankForClient(rank));
      }
    } catch (ObjectStoreException e) {
      task.responder().failed(e.errno(), e.detail());
    }
  }

  boolean isFenced(ObjectRequest request) {
    for (LayoutFence fence : objects.fences()) {
      if (fence.rejects(request)) {
        return true;
      }
    }
    return false;
  }

  private void acknowledge(ObjectRequestWithPayload task, long sequence) {
    ObjectIoResult result =
        new ObjectIoResult.Written(
            task.request().lengthBytes(), objects.incarnation(), sequence, false);
    task.responder().ok(MemorySegment.NULL, result);
  }

  /** Migration writes are whole blocks and holes are not data, so neither marks the file's end. */
  private void advanceTail(ObjectRequest r, int offset, int lengthBytes) {
    if (r.target() instanceof ObjectTarget.File && r.kind() != ObjectRequest.Kind.PUNCH) {
      tail().written(r.object(), offset, lengthBytes);
    }
  }

  private static SyncedSizeAndMtime syncedEnd(ObjectRequest r, FileTime mtime) {
    long end = PackedFileOffsetCodec.of(r.object(), r.offsetInObject() + r.lengthBytes());
    return new SyncedSizeAndMtime(r.truncateEpoch(), end, mtime);
  }

  private long writeNow(ObjectRequestWithPayload task, boolean appended)
      throws ObjectStoreException {
    ObjectRequest r = task.request();
    put(r, r.offsetInObject(), task.payload());
    objects.sequencer().retryStartRecord();
    return writeSequenceTracker.written(r.object(), r.offsetInObject(), r.lengthBytes(), appended);
  }

  private void put(ObjectRequest r, int offset, MemorySegment bytes) throws ObjectStoreException {
    // First, because a write that fails may still have changed a part of its range.
    replicaMigrationHandler.core().written(r.object(), offset, (int) bytes.byteSize());
    if (r instanceof ObjectRequest.MarkLost) {
      objects.markLost(r.object(), offset, (int) bytes.byteSize());
    } else if (r.kind() == ObjectRequest.Kind.PUNCH) {
      objects.punch(r.object(), offset, (int) bytes.byteSize());
    } else {
      int end = offset + (int) bytes.byteSize();
      boolean padsFirstBlock = objects.content().splitsHole(r.object(), offset);
      boolean padsLastBlock = objects.content().splitsHole(r.object(), end);
      objects.write(r.object(), offset, bytes, r instanceof ObjectRequest.ReserveWrite);
      if (padsFirstBlock) {
        writeSequenceTracker.blockAllocated(r.object(), offset);
      }
      if (padsLastBlock) {
        writeSequenceTracker.blockAllocated(r.object(), end);
      }
    }
  }

  /** Looks up the range of a client's read. */
  ObjectReadPlan locate(ObjectRequest read) throws ObjectStoreException {
    ObjectReadPlan range = objects.locate(read);
    return read.snapshot() == 0 ? writeSequenceTracker.unwritten().mark(range) : range;
  }

  // ---- write replay

  private WriteSequenceTracker.ReplayDecision checkReplay(
      ObjectRequest.Rewrite w, ObjectRequest r) {
    WriteSequenceTracker.ReplayDecision replayDecision =
        writeSequenceTracker.checkReplay(w, r.object(), r.offsetInObject(), r.lengthBytes());
    return replayDecision
                instanceof
                WriteSequenceTracker.ReplayDecision.Missing(
                    List<WriteSequenceTracker.MissingPart> parts)
            && parts.stream()
                .anyMatch(p -> tail().isPromised(r.object(), p.offset(), p.lengthBytes()))
        ? new WriteSequenceTracker.ReplayDecision.Refused(
            "cannot replay the write: its byte range is reserved for another append")
        : replayDecision;
  }

  /** Replies to a replay that is refused or already applied. */
  private void replyToReplay(
      ObjectRequestWithPayload task, WriteSequenceTracker.ReplayDecision replayDecision) {
    if (replayDecision instanceof WriteSequenceTracker.ReplayDecision.Refused(String why)) {
      task.responder().failed(Errno.EEXIST, why);
    } else {
      long rank = ((ObjectRequest.Replay) task.request()).rewrite().applied();
      acknowledge(task, rank);
    }
  }

  /**
   * Writes the missing parts, whatever their truncate epoch: ranges truncated since are already
   * excluded.
   */
  private void applyReplay(
      ObjectRequestWithPayload task, List<WriteSequenceTracker.MissingPart> missing)
      throws ObjectStoreException {
    ObjectRequest.Replay r = (ObjectRequest.Replay) task.request();
    for (WriteSequenceTracker.MissingPart p : missing) {
      long from = p.offset() - (long) r.offsetInObject();
      put(r, p.offset(), task.payload().asSlice(from, p.lengthBytes()));
      advanceTail(r, p.offset(), p.lengthBytes());
    }
    long rank = writeSequenceTracker.replayed(r.rewrite(), r.object(), missing);
    acknowledge(task, rank);
  }

  // ---- the end of the file

  /** Returns the append state, which each truncate resets. */
  private AppendOffsetAllocator tail() {
    if (tail.truncateEpoch() != objects.truncateEpoch()) {
      tail = new AppendOffsetAllocator(objects.truncateEpoch());
    }
    return tail;
  }

  private void append(ObjectRequestWithPayload task, ObjectRequest.Append a)
      throws ObjectStoreException {
    ObjectRequest r = task.request();
    long[] rank = {0};
    long place =
        tail()
            .append(
                r,
                a,
                new AppendOffsetAllocator.Target<ObjectStoreException>() {
                  @Override
                  public int contentEnd(int from) throws ObjectStoreException {
                    return objects.content().endOf(r.object(), from);
                  }

                  @Override
                  public boolean hasContent(int from, int length) throws ObjectStoreException {
                    return objects.content().hasData(r.object(), from, length);
                  }

                  @Override
                  public void write() throws ObjectStoreException {
                    rank[0] = writeNow(task, true);
                  }
                });
    long sequence = objects.sequencer().rankForClient(rank[0]);
    ObjectIoResult result =
        new ObjectIoResult.Appended(r.lengthBytes(), objects.incarnation(), sequence, place);
    task.responder().ok(MemorySegment.NULL, result);
  }

  /** Returns the append state built from the writes and appends since the entity started. */
  AppendOffsetAllocator.Places appendReservations() {
    return tail().places();
  }

  // ---- truncates and migrations

  /** The file is about to be truncated. */
  void beforeTruncate(ReplicaRequest.Truncate t) {
    if (t.epoch() > objects.truncateEpoch()) {
      writeSequenceTracker.truncated(t.sizeBytes(), t.location().striping().objectSizeBytes());
    }
  }

  /** Prepares for the data that another OSD is about to send. */
  void onMigrationStarted() {
    writeSequenceTracker.resetForMigration();
  }

  /** Resets the append state, because all further data comes from the migration's source. */
  void resetAppendState() {
    tail = new AppendOffsetAllocator(objects.truncateEpoch()); // the file may have been here before
  }

  /** Takes over the source's append state at the end of a migration. */
  void onOwnershipTaken(ReplicaRequest.TakeOwnership k) {
    if (k.truncateEpoch() == objects.truncateEpoch()) {
      tail().goOn(k.places());
    }
    writeSequenceTracker.resetForMigration();
  }

  void close() {
    writeSequenceTracker.close();
  }
}
