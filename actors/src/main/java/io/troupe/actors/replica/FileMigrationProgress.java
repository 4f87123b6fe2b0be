package io.troupe.actors.replica;

import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;
import java.util.Optional;

/**
 * The progress of a file's migration from one OSD to another.
 *
 * @param to the target; empty if there is no migration
 * @param moved whether the migration is complete
 * @param copiedBytes existing data copied in the current attempt; mirrored writes do not count
 */
public record FileMigrationProgress(
    Optional<OsdId> to,
    boolean moved,
    long copiedBytes,
    @AddedInLaterRelease List<PartSplit> splits) {
  public FileMigrationProgress {
    splits = List.copyOf(splits);
  }
}
