package io.troupe.gateway.history;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.FileType;
import java.util.Optional;

/**
 * A difference between two snapshots. Paths start at the volume's root, and are encoded as by
 * {@link FileNameTextEncoding#decode}.
 *
 * @param path the path in the second snapshot; for a removal, in the first one
 * @param oldPath for a rename, the path in the first snapshot
 */
public record PathChange(Kind kind, FileType type, String path, Optional<String> oldPath) {
  /** What happened to the path. */
  public enum Kind {
    REMOVED,
    ADDED,
    /** The files below a renamed directory are not reported for that. */
    RENAMED,
    /**
     * The content, owner, mode, extended attributes or modification time differ, or another file of
     * the same type has replaced the file. The times of directories do not count.
     */
    MODIFIED
  }
}
