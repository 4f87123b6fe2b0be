package io.troupe.gateway.watch;

import io.troupe.actors.fs.NameText;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;

/**
 * One change below a directory that is watched.
 *
 * @param path from that directory, which itself is the empty one; names that are not UTF-8 have
 *     replacement characters, unless the change comes from {@code TroupeWatch.nextExact}
 * @param from of what was {@link Kind#MOVED}
 * @param time by the clock of the MRC
 * @param cursor who watches from it hears of all that follows this change
 */
public record FileChange(
    Kind kind, String path, Optional<String> from, long inode, Instant time, String cursor) {

  /** This change with U+FFFD in place of each invalid byte sequence of its paths. */
  public FileChange withValidPaths() {
    return new FileChange(kind, valid(path), from.map(FileChange::valid), inode, time, cursor);
  }

  private static String valid(String exact) {
    return new String(NameText.encode(exact), StandardCharsets.UTF_8);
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
