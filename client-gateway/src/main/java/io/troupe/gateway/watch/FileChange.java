package io.troupe.gateway.watch;

import io.troupe.actors.fs.FileNameTextEncoding;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;

/**
 * One change below a watched directory.
 *
 * @param path relative to that directory, and empty for the directory itself; names that are not
 *     UTF-8 have replacement characters, unless the change comes from {@code TroupeWatch.nextExact}
 * @param from the old path, for {@link Kind#MOVED}
 * @param time the time by the MRC's clock
 * @param cursor resumes a watch just after this change
 */
public record FileChange(
    Kind kind, String path, Optional<String> from, long inode, Instant time, String cursor) {

  /** This change with U+FFFD in place of each invalid byte sequence of its paths. */
  public FileChange withValidPaths() {
    return new FileChange(kind, valid(path), from.map(FileChange::valid), inode, time, cursor);
  }

  private static String valid(String exact) {
    return new String(FileNameTextEncoding.encode(exact), StandardCharsets.UTF_8);
  }

  /** The type of a change. */
  public enum Kind {
    /**
     * Created, linked or moved in, possibly replacing an entry. For a directory this includes its
     * contents.
     */
    CREATED,
    /** Removed, or moved out. */
    DELETED,
    /** Renamed. A rename between two partitions is reported as CREATED and DELETED. */
    MOVED,
    /** Written or truncated. Several writes may be reported as one change. */
    MODIFIED,
    /** Its mode, owner, times or extended attributes were set. */
    ATTRIBUTES,
    /** Some changes were too old to be reported, so anything may have changed. */
    LOST
  }
}
