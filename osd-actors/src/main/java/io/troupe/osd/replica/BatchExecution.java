package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.stream.ObjectBatch;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Responder;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.Extract;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.StoreFailure;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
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
final class BatchExecution {
  private static final Logger LOG = LoggerFactory.getLogger(BatchExecution.class);

  /** A write that awaits its commit. It owns the file until {@link #close}. */
  private record Staged(int index, FileObjects objects, Ranks ranks, long rank) {
    void close() {
      ranks.close();
      objects.leave();
    }
  }

  /** Runs work on a thread that may wait for the disk. */
  interface Scheduler {
    void after(Duration delay, Runnable work);
  }

  private final FileObjects root;
  private final BatchTask task;
  private final BooleanSupplier serves;
  private final Scheduler disk;
  private final List<Optional<ObjectBatch.Served>> outcomes = new ArrayList<>();

  /**
   * Prepares a batch.
   *
   * @param root any open file of the store that has the batch's files
   * @param serves whether this node may still answer for that store
   * @param disk continues after the commit
   */
  BatchExecution(FileObjects root, BatchTask task, BooleanSupplier serves, Scheduler disk) {
    this.root = root;
    this.task = task;
    this.serves = serves;
    this.disk = disk;
  }

  /** Executes the batch and eventually replies, unless the client has already given up. */
  void run() {
    ObjectTask carrier = task.carrier();
    if (!carrier.answer().begin()) {
      return;
    }
    ObjectBatch batch;
    try {
      batch = ObjectBatch.decode(carrier.request(), carrier.payload());
    } catch (IllegalArgumentException e) {
      carrier.answer().failed(Errno.EINVAL, String.valueOf(e.getMessage()));
      return;
    }
    List<Staged> staged = new ArrayList<>();
    try {
      batch.members().forEach(member -> serve(member, staged));
      commit(staged, Commits.BUSY_TRIES);
    } catch (RuntimeException e) {
      LOG.error("volume={} event=batch-failed", carrier.request().file().volume(), e);
      staged.forEach(Staged::close);
      carrier.answer().failed(Errno.EIO, "the OSD could not serve the batch");
    }
  }

  private void serve(ObjectBatch.Member member, List<Staged> staged) {
    ObjectRequest request = member.request();
    int index = outcomes.size();
    outcomes.add(Optional.empty());
    Optional<FileObjects> owned = Optional.empty();
    try {
      owned = task.isPermitted().test(request) ? root.openOther(request.file()) : owned;
      if (owned.isEmpty() || !isPlain(owned.get(), request)) {
        return;
      }
      FileObjects objects = owned.get();
      if (!member.isWrite()) {
        outcomes.set(index, Optional.of(read(objects, request.lengthBytes())));
      } else if (mayWrite(objects)) {
        staged.add(write(index, objects, member.memory()));
        owned = Optional.empty();
      }
    } catch (StoreFailure e) {
      LOG.debug("file={} event=declined-in-batch cause=\"{}\"", request.file(), e.getMessage());
    } finally {
      owned.ifPresent(FileObjects::leave);
    }
  }

  /**
   * Earlier members may have waited for the disk. After the deadline the writer's lease may be
   * over, and another client may have read this file.
   */
  private boolean mayWrite(FileObjects objects) {
    return objects.note().isEmpty()
        && !objects.hasLostWrites()
        && !task.carrier().answer().isLate();
  }

  private static boolean isPlain(FileObjects objects, ObjectRequest request) {
    return !objects.isDeleted()
        && !objects.isToBeCleared()
        && objects.residence() instanceof Residence.Here
        && objects.truncateEpoch() == request.truncateEpoch();
  }

  private static ObjectBatch.Served read(FileObjects objects, int length) throws StoreFailure {
    Extract range = objects.content().locate(0, 0, length);
    MemorySegment bytes = range.read(Scratch.ofThisThread().asSlice(0, range.scratchBytes()));
    return new ObjectBatch.Served(
        objects.incarnation(),
        range.answer().rank(),
        objects.truncateEpoch(),
        MemorySegment.ofArray(bytes.toArray(ValueLayout.JAVA_BYTE)));
  }

  /** Ranks the write as an entity does, so that no replay of an older write overwrites it. */
  private static Staged write(int index, FileObjects objects, MemorySegment bytes)
      throws StoreFailure {
    objects.write(0, 0, bytes);
    Ranks ranks =
        new Ranks(objects.note(), objects.incarnation(), objects.isLastNote(), objects.ranking());
    objects.noteWithCommits(ranks::note);
    return new Staged(index, objects, ranks, ranks.written(0, 0, (int) bytes.byteSize(), false));
  }

  private void commit(List<Staged> staged, int tries) {
    if (staged.isEmpty()) {
      reply();
      return;
    }
    List<CompletableFuture<Void>> commits =
        root.syncTogether(staged.stream().map(Staged::objects).toList());
    var unused =
        CompletableFuture.allOf(commits.toArray(CompletableFuture<?>[]::new))
            .whenComplete(
                (all, failure) ->
                    disk.after(Duration.ZERO, () -> committed(staged, commits, tries)));
  }

  private void committed(List<Staged> staged, List<CompletableFuture<Void>> commits, int tries) {
    List<Staged> again = new ArrayList<>();
    for (int i = 0; i < staged.size(); i++) {
      Staged write = staged.get(i);
      FileObjects objects = write.objects();
      if (!commits.get(i).isCompletedExceptionally()) {
        objects.committed();
        long rank = objects.ranking().isTold() ? write.rank() : 0;
        outcomes.set(
            write.index(),
            Optional.of(
                new ObjectBatch.Served(objects.incarnation(), rank, 0, MemorySegment.NULL)));
        write.close();
      } else if (tries > 1
          && commits.get(i).exceptionNow() instanceof StoreException e
          && e.kind() == StoreException.Kind.OVERLOADED
          && !Commits.lacksQuorum(e)) {
        objects.notCommitted();
        again.add(write);
      } else {
        write.close();
      }
    }
    if (again.isEmpty()) {
      reply();
    } else {
      disk.after(Commits.BUSY_RETRY, () -> commit(again, tries - 1));
    }
  }

  /** A new master of the set may have newer data than was read here. */
  private void reply() {
    Responder answer = task.carrier().answer();
    if (serves.getAsBoolean()) {
      answer.ok(ObjectBatch.encodeReply(outcomes), 0);
    } else {
      answer.failed(Errno.EREMCHG, ReplicaEntity.ELSEWHERE);
    }
  }
}
