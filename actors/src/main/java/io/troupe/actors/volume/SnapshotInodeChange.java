package io.troupe.actors.volume;

import java.util.Optional;

/**
 * An inode that a scan of a snapshot has found.
 *
 * @param value empty if the inode does not exist in the snapshot; only a scan for changes returns
 *     that
 * @param omitsXattrs whether the extended attributes were too large for the reply, and must be read
 *     one by one
 */
public record SnapshotInodeChange(long inode, Optional<SnapshotInode> value, boolean omitsXattrs) {}
