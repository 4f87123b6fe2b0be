/**
 * The Volume entity, which serves one partition: it answers reads, and commits changes in batches.
 * Start with {@link io.troupe.mrc.volume.VolumeEntity}.
 */
@NullMarked
package io.troupe.mrc.volume;

import org.jspecify.annotations.NullMarked;
