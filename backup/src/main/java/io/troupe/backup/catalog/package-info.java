/**
 * The description of a backed-up tree: a sorted map of inodes, chunks and directory entries, stored
 * in leaf pages.
 *
 * <p>Leaves are immutable, and consecutive backups share those that have not changed. A {@link
 * io.troupe.backup.catalog.Manifest} lists all leaves of one backup, so no backup depends on
 * another manifest.
 */
@NullMarked
package io.troupe.backup.catalog;

import org.jspecify.annotations.NullMarked;
