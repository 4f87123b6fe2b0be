/**
 * Checks a repository, and removes old backups from it.
 *
 * <p>A prune writes every replacement before it deletes what is replaced, so it may be interrupted
 * at any point. There is no index of the packs: both operations find the blobs in use by walking
 * the catalogs.
 */
@NullMarked
package io.troupe.backup.maintenance;

import org.jspecify.annotations.NullMarked;
