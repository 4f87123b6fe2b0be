package io.troupe.gateway.history;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.FileType;
import java.util.Optional;

/**
 * A change that a restore has made to the live volume, or would make in a dry run.
 *
 * @param path starts at the volume's root, and is encoded as by {@link FileNameTextEncoding#decode}
 * @param oldPath for a move, the path that the directory had before the restore
 */
public record RestoreAction(Kind kind, FileType type, String path, Optional<String> oldPath) {

  /** What the restore does with the path. */
  public enum Kind {
    /** The path did not exist. */
    CREATE,
    /** A copy from the snapshot takes the place of the file. */
    REPLACE,
    /** The differing blocks of the file are written in place. */
    OVERWRITE,
    /** Only the owner, mode, modification time or extended attributes differ. */
    ATTRIBUTES,
    /** The directory was renamed after the snapshot, and is moved back. */
    MOVE,
    /** A new directory gets the quota of the one that it replaces. */
    QUOTA,
    /** The snapshot does not have the path. */
    DELETE,
    /**
     * A directory with files is in the way, and {@link SnapshotRestore.Option#DELETE} is not set.
     */
    SKIP,
    /** The file is not restored, because of an input/output error such as a damaged block. */
    FAIL
  }
}
