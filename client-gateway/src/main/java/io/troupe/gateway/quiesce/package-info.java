/**
 * A client's part in taking a snapshot: it follows the coordinator's steps, and holds changes back
 * meanwhile. Start at {@link io.troupe.gateway.quiesce.SnapshotParticipant}.
 */
@NullMarked
package io.troupe.gateway.quiesce;

import org.jspecify.annotations.NullMarked;
