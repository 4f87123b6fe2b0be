/**
 * The coordinator of a volume's snapshots, which runs in the first partition. It is a state machine
 * without threads or I/O. Start at {@link io.troupe.mrc.snapshot.SnapshotCoordinator}; {@code
 * docs/internals/snapshots.md} explains the protocol.
 */
@NullMarked
package io.troupe.mrc.snapshot;

import org.jspecify.annotations.NullMarked;
