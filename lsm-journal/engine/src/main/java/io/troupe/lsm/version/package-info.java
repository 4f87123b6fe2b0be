/**
 * The set of live tables: an immutable {@link io.troupe.lsm.version.LsmTreeVersion}, changed by
 * {@link io.troupe.lsm.version.VersionEdit}s that the {@link io.troupe.lsm.version.ManifestLog}
 * persists.
 */
@NullMarked
package io.troupe.lsm.version;

import org.jspecify.annotations.NullMarked;
