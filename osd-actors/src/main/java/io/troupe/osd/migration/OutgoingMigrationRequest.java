package io.troupe.osd.migration;

import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.MigrationSourceOsd;
import io.troupe.actors.stream.AppendOffsetAllocator;
import io.troupe.osd.store.FileDataHandle;
import java.util.List;
import java.util.stream.Stream;

/**
 * A request from the source of a migration to the target or the MRC. It may arrive late or twice.
 */
public sealed interface OutgoingMigrationRequest {
  /** The target of the migration. */
  OsdId to();

  /** The target prepares to receive data. */
  record PrepareTarget(OsdId to, int number, int truncateEpoch, int newestSnapshot)
      implements OutgoingMigrationRequest {}

  /**
   * The target applies a truncate exactly as the source did. A late or repeated one has no effect,
   * because the target has reached its epoch by then.
   */
  record Truncate(OsdId to, int epoch, long sizeBytes, ReplicaLocation location)
      implements OutgoingMigrationRequest {
    long firstRemovedObject() {
      return Math.ceilDiv(sizeBytes, location.striping().objectSizeBytes());
    }
  }

  /** The target syncs all data that it has received, and replies with its incarnation. */
  record Sync(OsdId to) implements OutgoingMigrationRequest {}

  /**
   * The target becomes the owner of the data.
   *
   * @param places the ranges reserved for appends
   * @param last the source's reply to all later syncs
   * @param former the OSDs that had the data before the source
   */
  record TakeOwnership(
      OsdId to,
      int number,
      int truncateEpoch,
      AppendOffsetAllocator.Places places,
      DataSyncReply last,
      List<MigrationSourceOsd> former,
      List<LayoutFence> fences)
      implements OutgoingMigrationRequest {
    /** Returns the OSDs that had the data before the target, most recent first. */
    public List<MigrationSourceOsd> formerOsdsIncluding(OsdId osd) {
      return Stream.concat(Stream.of(new MigrationSourceOsd(osd, last)), former.stream())
          .limit(FileDataHandle.MAX_FORMER_OSDS)
          .toList();
    }
  }

  /** The target discards the copy of an aborted migration. */
  record Discard(OsdId to, int number) implements OutgoingMigrationRequest {}

  /** The file was deleted. */
  record Delete(OsdId to) implements OutgoingMigrationRequest {}

  /**
   * The MRC records the new location. It replies {@link MigrationStateMachine#OPEN} while clients
   * may still contact the source.
   */
  record NotifyMrc(OsdId to) implements OutgoingMigrationRequest {}
}
