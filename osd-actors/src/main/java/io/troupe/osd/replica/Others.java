package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.osd.move.Question;
import io.troupe.osd.store.ObjectExport;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.StoreFailure;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;

/**
 * The remote calls and the timer that a replica needs for a migration. No method calls back into
 * the core before it returns.
 */
interface Others {
  /**
   * The transfer of one object to the target.
   *
   * @param ticket is passed back with the result
   * @param view identifies the attempt to the target
   * @param urgent it mirrors a change, so clients may be waiting for it
   * @param blocks the blocks to send, or why the object cannot be looked up
   */
  record Copy(
      long ticket,
      OsdId to,
      long object,
      int truncateEpoch,
      int view,
      boolean urgent,
      Result<ObjectExport> blocks) {
    int sizeBytes() {
      return blocks instanceof Result.Ok<ObjectExport>(var export) ? export.sizeBytes() : 0;
    }

    List<ObjectExport.Range> read(MemorySegment memory) throws StoreFailure {
      return switch (blocks) {
        case Result.Ok<ObjectExport>(var export) -> export.read(memory);
        case Result.Failed<ObjectExport> f -> throw new StoreFailure(f.errno(), f.detail());
      };
    }

    /** The request that reproduces a range at the target. */
    ObjectRequest request(FileId file, ObjectExport.Range range) {
      boolean isData = range.kind() == ObjectExport.Kind.DATA;
      return new ObjectRequest(
          isData ? ObjectRequest.Kind.WRITE : ObjectRequest.Kind.PUNCH,
          file,
          object,
          range.offset(),
          (int) range.bytes().byteSize(),
          truncateEpoch,
          range.kind() == ObjectExport.Kind.LOST ? view | Moving.LOST : view);
    }
  }

  /**
   * Starts a transfer. {@link ReplicaCore#copyRead} follows the local read, and then {@link
   * ReplicaCore#copied}.
   */
  void copy(Copy copy);

  /** Charges copied bytes to the OSD's rate limit; {@link ReplicaCore#paced} follows. */
  void pace(long ticket, long bytes);

  /** Sends a request; {@link ReplicaCore#answered} follows. */
  void ask(long ticket, Question question);

  /** Forwards a request to the OSD that now has the data. */
  void passOn(Residence.Gone where, ReplicaRequest request);

  /** Schedules {@link ReplicaCore#moveIsDue}, replacing any earlier timer. */
  void wakeMoveAfter(Duration delay);

  /** The transport of a replica that cannot migrate. */
  Others NONE =
      new Others() {
        @Override
        public void copy(Copy copy) {
          throw new IllegalStateException("this replica cannot migrate");
        }

        @Override
        public void pace(long ticket, long bytes) {}

        @Override
        public void ask(long ticket, Question question) {}

        @Override
        public void passOn(Residence.Gone where, ReplicaRequest request) {
          request.refuse(Errno.EBUSY, "the data has migrated to OSD " + where.to());
        }

        @Override
        public void wakeMoveAfter(Duration delay) {}
      };
}
