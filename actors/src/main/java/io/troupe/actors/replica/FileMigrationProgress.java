package io.troupe.actors.replica;

import io.troupe.actors.id.OsdId;
import java.util.Optional;

/**
 * The progress of a file's migration from one OSD to another.
 *
 * @param to the target; empty if there is no migration
 * @param moved whether the migration is complete
 * @param copiedBytes existing data copied in the current attempt; mirrored writes do not count
 */
public record FileMigrationProgress(Optional<OsdId> to, boolean moved, long copiedBytes) {}
