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
 * How a replica carries out a write whose turn it is: a new one, an append, whose place is chosen
 * here, or one that its client makes again, since an OSD may have lost it. Keeps what tells them
 * apart: the {@link Ranks} of the writes and the file's {@link Tail}.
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
   * Carries one out, and answers it.
   *
   * @param isFull the index takes no further objects
   */
  void write(ObjectTask task, boolean isFull) {
    if (!task.answer().begin()) {
      return; // whoever asked was told that it failed, or has asked again
    }
    ObjectRequest r = task.request();
    if (moving.isOldCopy(r.viewVersion())) {
      task.answer().failed(Errno.ESTALE, "a copy of an attempt that does not count any more");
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
      task.answer().failed(Errno.ENOSPC, "no room for the object index");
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
        // Copies are whole blocks, and holes are no content, wherever the file ends.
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

  /** Clients keep what they can write again. */
  private long told(long rank) {
    return objects.ranking().isTold() ? rank : 0;
  }

  // ---- writes that are made again

  private Ranks.Verdict look(ObjectRequest.Rewrite w, ObjectRequest r) {
    Ranks.Verdict verdict = ranks.look(w, r.object(), r.offsetInObject(), r.lengthBytes());
    return verdict instanceof Ranks.Verdict.Missing(List<Ranks.Part> parts)
            && parts.stream()
                .anyMatch(p -> tail().isPromised(r.object(), p.offset(), p.lengthBytes()))
        ? new Ranks.Verdict.Refused("somebody else is about to append there")
        : verdict;
  }

  /** A write that may have been lost, and that there is nothing to be done for. */
  private void answerAgain(ObjectTask task, Ranks.Verdict verdict) {
    if (verdict instanceof Ranks.Verdict.Refused(String why)) {
      task.answer().failed(Errno.EEXIST, why);
    } else {
      long rank = task.request().rewrite().orElseThrow().applied();
      task.answer().ok(MemorySegment.NULL, objects.incarnation(), rank);
    }
  }

  /** Writes what is missing of it, however often the file was cut since: that is newer. */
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

  /** What was cut off, and what went before it, is forgotten. */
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

  /** Of what was written or appended here since the replica began. */
  Tail.Places places() {
    return tail().places();
  }

  // ---- what else changes the content

  /** The file is about to be truncated. */
  void truncates(ReplicaRequest.Truncate t) {
    if (t.epoch() > objects.truncateEpoch()) {
      ranks.cut(t.sizeBytes(), t.location().striping().objectSizeBytes());
    }
  }

  /** Another OSD is about to send its content. */
  void receives() {
    ranks.anew();
  }

  /** All that may come is the other OSD's. */
  void forgetTail() {
    tail = new Tail(objects.truncateEpoch()); // it may have been here before
  }

  /** The content has come, and is this OSD's own. */
  void keeps(ReplicaRequest.Keep k) {
    if (k.truncateEpoch() == objects.truncateEpoch()) {
      tail().goOn(k.places());
    }
    ranks.anew();
  }

  /** The replica is gone. */
  void end() {
    ranks.close();
  }
}
