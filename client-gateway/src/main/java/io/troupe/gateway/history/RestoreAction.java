package io.troupe.gateway.history;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.FileType;

/**
 * A change that a restore has made to the live volume, or would make in a dry run.
 *
 * @param path starts at the volume's root, and is encoded as by {@link FileNameTextEncoding#decode}
 */
public record RestoreAction(Kind kind, FileType type, String path) {
  /** What the restore does with the path. */
  public enum Kind {
    /** The path did not exist. */
    CREATE,
    /** A copy from the snapshot takes the place of the file. */
    REPLACE,
    /** The file has other hard links, so its differing blocks are written in place. */
    OVERWRITE,
    /** Only the owner, mode, modification time or extended attributes differ. */
    ATTRIBUTES,
    /** The snapshot does not have the path. */
    DELETE,
    /**
     * A directory with files is in the way, and {@link SnapshotRestore.Option#DELETE} is not set.
     */
    SKIP
  }
}
