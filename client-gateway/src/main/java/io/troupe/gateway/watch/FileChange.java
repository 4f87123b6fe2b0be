package io.troupe.gateway.watch;

import io.troupe.actors.fs.NameText;
import java.time.Instant;
import java.util.Optional;

/**
 * One change below a directory that is watched.
 *
 * @param path from that directory, which itself is the empty one; names that are not UTF-8 have
 *     replacement characters
 * @param from of what was {@link Kind#MOVED}
 * @param time by the clock of the MRC
 * @param cursor who watches from it hears of all that follows this change
 * @param exactPath the path without loss, as {@link NameText#decode} represents it
 * @param exactFrom the previous path in the same form
 */
public record FileChange(
    Kind kind,
    String path,
    Optional<String> from,
    long inode,
    Instant time,
    String cursor,
    String exactPath,
    Optional<String> exactFrom) {

  /** Takes the exact paths, and derives those with replacement characters. */
  public FileChange(
      Kind kind, String path, Optional<String> from, long inode, Instant time, String cursor) {
    this(
        kind,
        NameText.replaceInvalid(path),
        from.map(NameText::replaceInvalid),
        inode,
        time,
        cursor,
        path,
        from);
  }

  /** What has happened. */
  public enum Kind {
    /**
     * Made, linked or moved in, perhaps in the place of another; a directory with all that is in
     * it.
     */
    CREATED,
    /** Removed, or moved out. */
    DELETED,
    /** Renamed. Between two partitions that is told as CREATED and DELETED. */
    MOVED,
    /** Written to or truncated; for several writes perhaps once. */
    MODIFIED,
    /** Its mode, owner, times or extended attributes were set. */
    ATTRIBUTES,
    /** Changes are not told, since they are too old: anything may be otherwise. */
    LOST
  }
}
