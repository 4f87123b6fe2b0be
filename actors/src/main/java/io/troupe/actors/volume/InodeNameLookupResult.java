package io.troupe.actors.volume;

import io.troupe.actors.fs.Name;
import java.util.Optional;

/**
 * The progress of a reverse lookup of an inode's name in one partition.
 *
 * @param name the name in {@code directory}, if one was found
 * @param directory otherwise the directory in which to continue, possibly in another partition
 * @param cookie the position up to which that directory was scanned
 * @param isLast whether the partition has no more entries
 */
public record InodeNameLookupResult(
    Optional<Name> name, long directory, long cookie, boolean isLast) {}
