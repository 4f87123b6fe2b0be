package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.replica.SyncedEnd;
import io.troupe.actors.stream.ObjectPosition;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Tail;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.StoreFailure;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Executes a replica's writes: plain writes, appends, whose offset is chosen here, and replays of
 * writes that an OSD may have lost. It owns the file's {@link Ranks} and {@link Tail}.
 */
final class Writes {
  private final FileObjects objects;
  private final Moving moving;
  private final Ranks ranks;
  private Tail tail = new Tail(0);

  Writes(FileObjects objects, Moving moving, Set<Ranks.Rule> rules) {
    this.objects = objects;
    this.moving = moving;
    this.ranks =
        new Ranks(
            objects.note(), objects.incarnation(), objects.isLastNote(), objects.ranking(), rules);
    objects.noteWithCommits(ranks::note);
  }

  /**
   * Executes a write and replies.
   *
   * @param isFull the index accepts no further objects
   */
  void write(ObjectTask task, boolean isFull) {
    if (!task.answer().begin()) {
      return; // the client has seen the request fail, or has retried it
    }
    ObjectRequest r = task.request();
    if (moving.isOldCopy(r.viewVersion())) {
      task.answer().failed(Errno.ESTALE, "the write is from a superseded migration attempt");
      return;
    }
    Optional<Ranks.Verdict> again = r.rewrite().map(w -> look(w, r));
    if (again.isPresent() && !(again.get() instanceof Ranks.Verdict.Missing)) {
      answerAgain(task, again.get());
      return;
    }
    if (r.truncateEpoch() < objects.truncateEpoch() && again.isEmpty()) {
      task.answer()
          .failed(
              Errno.EAGAIN,
              "the file was truncated: epoch "
                  + objects.truncateEpoch()
                  + ", the write's is "
                  + r.truncateEpoch());
      return;
    }
    if (isFull) {
      task.answer().failed(Errno.ENOSPC, "no space for the object index");
      return;
    }
    try {
      objects.requireKnown(r.truncateEpoch());
      if (again.isPresent() && again.get() instanceof Ranks.Verdict.Missing(var parts)) {
        writeAgain(task, parts);
      } else if (r.append().isPresent()) {
        append(task, r.append().get());
      } else {
        long rank = writeNow(task, false);
        // Migration writes are whole blocks and holes are not data, so neither marks the end of the
        // file.
        if (!Moving.isCopy(r.viewVersion()) && r.kind() != ObjectRequest.Kind.PUNCH) {
          tail().written(r.object(), r.offsetInObject(), r.lengthBytes());
        }
        r.mtime().ifPresent(mtime -> objects.extendSyncedEnd(syncedEnd(r, mtime)));
        task.answer().ok(MemorySegment.NULL, objects.incarnation(), told(rank));
      }
    } catch (StoreFailure e) {
      task.answer().failed(e.errno(), e.detail());
    }
  }

  private static SyncedEnd syncedEnd(ObjectRequest r, FileTime mtime) {
    long end = ObjectPosition.of(r.object(), r.offsetInObject() + r.lengthBytes());
    return new SyncedEnd(r.truncateEpoch(), end, mtime);
  }

  private long writeNow(ObjectTask task, boolean appended) throws StoreFailure {
    ObjectRequest r = task.request();
    put(r, r.offsetInObject(), task.payload());
    return ranks.written(r.object(), r.offsetInObject(), r.lengthBytes(), appended);
  }

  private void put(ObjectRequest r, int offset, MemorySegment bytes) throws StoreFailure {
    // First, because a write that fails may still have changed a part of its range.
    moving.core().written(r.object(), offset, (int) bytes.byteSize());
    if (Moving.marksLost(r.viewVersion())) {
      objects.markLost(r.object(), offset, (int) bytes.byteSize());
    } else if (r.kind() == ObjectRequest.Kind.PUNCH) {
      objects.punch(r.object(), offset, (int) bytes.byteSize());
    } else {
      objects.write(r.object(), offset, bytes);
    }
  }

  /**
   * Returns the rank, or 0 while replay is disabled. Clients keep only the writes that have a rank.
   */
  private long told(long rank) {
    return objects.ranking().isTold() ? rank : 0;
  }

  // ---- write replay

  private Ranks.Verdict look(ObjectRequest.Rewrite w, ObjectRequest r) {
    Ranks.Verdict verdict = ranks.look(w, r.object(), r.offsetInObject(), r.lengthBytes());
    return verdict instanceof Ranks.Verdict.Missing(List<Ranks.Part> parts)
            && parts.stream()
                .anyMatch(p -> tail().isPromised(r.object(), p.offset(), p.lengthBytes()))
        ? new Ranks.Verdict.Refused("the range is reserved for another append")
        : verdict;
  }

  /** Replies to a replay that is refused or already applied. */
  private void answerAgain(ObjectTask task, Ranks.Verdict verdict) {
    if (verdict instanceof Ranks.Verdict.Refused(String why)) {
      task.answer().failed(Errno.EEXIST, why);
    } else {
      long rank = task.request().rewrite().orElseThrow().applied();
      task.answer().ok(MemorySegment.NULL, objects.incarnation(), rank);
    }
  }

  /**
   * Writes the missing parts, whatever their truncate epoch: ranges truncated since are already
   * excluded.
   */
  private void writeAgain(ObjectTask task, List<Ranks.Part> missing) throws StoreFailure {
    ObjectRequest r = task.request();
    for (Ranks.Part p : missing) {
      long from = p.offset() - (long) r.offsetInObject();
      put(r, p.offset(), task.payload().asSlice(from, p.lengthBytes()));
      tail().written(r.object(), p.offset(), p.lengthBytes());
    }
    long rank = ranks.rewritten(r.rewrite().orElseThrow(), r.object(), missing);
    task.answer().ok(MemorySegment.NULL, objects.incarnation(), rank);
  }

  // ---- the end of the file

  /** Returns the append state, which each truncate resets. */
  private Tail tail() {
    if (tail.truncateEpoch() != objects.truncateEpoch()) {
      tail = new Tail(objects.truncateEpoch());
    }
    return tail;
  }

  private void append(ObjectTask task, ObjectRequest.Append a) throws StoreFailure {
    ObjectRequest r = task.request();
    long[] rank = {0};
    long place =
        tail()
            .append(
                r,
                a,
                new Tail.Target<StoreFailure>() {
                  @Override
                  public int contentEnd(int from) throws StoreFailure {
                    return objects.content().endOf(r.object(), from);
                  }

                  @Override
                  public boolean hasContent(int from, int length) throws StoreFailure {
                    return objects.content().isThere(r.object(), from, length);
                  }

                  @Override
                  public void write() throws StoreFailure {
                    rank[0] = writeNow(task, true);
                  }
                });
    task.answer().appended(place, objects.incarnation(), told(rank[0]));
  }

  /** Returns the append state built from the writes and appends since the entity started. */
  Tail.Places places() {
    return tail().places();
  }

  // ---- truncates and migrations

  /** The file is about to be truncated. */
  void truncates(ReplicaRequest.Truncate t) {
    if (t.epoch() > objects.truncateEpoch()) {
      ranks.cut(t.sizeBytes(), t.location().striping().objectSizeBytes());
    }
  }

  /** Prepares for the data that another OSD is about to send. */
  void receives() {
    ranks.anew();
  }

  /** Resets the append state, because all further data comes from the migration's source. */
  void forgetTail() {
    tail = new Tail(objects.truncateEpoch()); // the file may have been here before
  }

  /** Takes over the source's append state at the end of a migration. */
  void keeps(ReplicaRequest.Keep k) {
    if (k.truncateEpoch() == objects.truncateEpoch()) {
      tail().goOn(k.places());
    }
    ranks.anew();
  }

  void end() {
    ranks.close();
  }
}
