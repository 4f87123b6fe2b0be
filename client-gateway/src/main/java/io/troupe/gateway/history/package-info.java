/**
 * Compares snapshots, and restores files from them. The classes use only the public client API, and
 * their calls block. Start at {@link io.troupe.gateway.history.SnapshotDiff} or {@link
 * io.troupe.gateway.history.SnapshotRestore}.
 */
@NullMarked
package io.troupe.gateway.history;

import org.jspecify.annotations.NullMarked;
