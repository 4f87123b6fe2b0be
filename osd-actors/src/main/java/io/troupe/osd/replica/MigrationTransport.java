package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.osd.migration.OutgoingMigrationRequest;
import io.troupe.osd.store.MigrationBlockReader;
import io.troupe.osd.store.MigrationPayload;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectStoreException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;

/**
 * The remote calls and the timer that a replica needs for a migration. No method calls back into
 * the core before it returns.
 */
interface MigrationTransport {
  /**
   * The transfer of one object to the target.
   *
   * @param ticket is passed back with the result
   * @param attempt the number of the migration's attempt
   * @param urgent it mirrors a change, so clients may be waiting for it
   * @param blocks the blocks to send, or why the object cannot be looked up
   */
  record ObjectTransfer(
      long ticket,
      OsdId to,
      long object,
      int truncateEpoch,
      int attempt,
      boolean urgent,
      Result<MigrationPayload> blocks) {
    int sizeBytes() {
      return blocks instanceof Result.Ok<MigrationPayload>(var export) ? export.sizeBytes() : 0;
    }

    List<MigrationBlockReader.Range> read(MemorySegment memory) throws ObjectStoreException {
      return switch (blocks) {
        case Result.Ok<MigrationPayload>(var export) -> export.read(memory);
        case Result.Failed<MigrationPayload> f ->
            throw new ObjectStoreException(f.errno(), f.detail());
      };
    }

    /** The request that reproduces a range at the target. */
    ObjectRequest request(FileId file, MigrationBlockReader.Range range) {
      ObjectTarget copy =
          new ObjectTarget.Migration(file.inPart(to.part()), 0, truncateEpoch, attempt);
      int length = (int) range.bytes().byteSize();
      ObjectExtent extent = new ObjectExtent(object, range.offset(), length);
      return switch (range.kind()) {
        case DATA -> new ObjectRequest.Write(copy, extent);
        case HOLE -> new ObjectRequest.Punch(copy, extent);
        case LOST -> new ObjectRequest.MarkLost(copy, extent);
        case VERSIONS -> new ObjectRequest.CopyVersions(copy, ObjectExtent.ofLength(length));
      };
    }
  }

  /**
   * Starts a transfer. {@link PerFileRequestScheduler#copyRead} follows the local read, and then
   * {@link PerFileRequestScheduler#copied}.
   */
  void copy(ObjectTransfer objectTransfer);

  /**
   * Charges copied bytes to the OSD's rate limit; {@link PerFileRequestScheduler#paced} follows.
   */
  void pace(long ticket, long bytes);

  /** Sends a request; {@link PerFileRequestScheduler#onMigrationReply} follows. */
  void ask(long ticket, OutgoingMigrationRequest migrationRequest);

  /** Forwards a request to the OSD that now has the data. */
  void forward(MigrationState.Migrated where, ReplicaRequest request);

  /** Schedules {@link PerFileRequestScheduler#onMigrationTimer}, replacing any earlier timer. */
  void wakeMoveAfter(Duration delay);

  /** The transport of a replica that cannot migrate. */
  MigrationTransport NONE =
      new MigrationTransport() {
        @Override
        public void copy(ObjectTransfer objectTransfer) {
          throw new IllegalStateException("this replica has no transport for migrating data");
        }

        @Override
        public void pace(long ticket, long bytes) {}

        @Override
        public void ask(long ticket, OutgoingMigrationRequest migrationRequest) {}

        @Override
        public void forward(MigrationState.Migrated where, ReplicaRequest request) {
          request.refuse(Errno.EBUSY, "the data has migrated to OSD " + where.to());
        }

        @Override
        public void wakeMoveAfter(Duration delay) {}
      };
}
