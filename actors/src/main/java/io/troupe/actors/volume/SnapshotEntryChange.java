package io.troupe.actors.volume;

import io.troupe.actors.fs.Name;
import java.util.Optional;

/**
 * A position in a directory that a scan of a snapshot has found.
 *
 * @param cookie the position; see {@link DirectoryCookies}
 * @param value empty if the snapshot has no entry there; only a scan for changes returns that
 */
public record SnapshotEntryChange(long directory, long cookie, Optional<Link> value) {
  /** A name and the inode that it refers to. */
  public record Link(Name name, long inode) {}
}
