/**
 * Shows all backups of a repository as one read-only file system, which needs no cluster.
 *
 * <p>A mount takes no lock, so that it never blocks a prune. It reads the manifests again when a
 * pack has gone. Start at {@link io.troupe.backup.mount.BackupFileSystem}.
 */
@NullMarked
package io.troupe.backup.mount;

import org.jspecify.annotations.NullMarked;
