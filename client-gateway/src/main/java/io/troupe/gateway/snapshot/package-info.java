/**
 * The client's side of snapshots: taking part in one, reading one, and the directory {@code
 * .snapshots}. Start at {@link io.troupe.gateway.snapshot.VolumeSnapshots}.
 */
@NullMarked
package io.troupe.gateway.snapshot;

import org.jspecify.annotations.NullMarked;
