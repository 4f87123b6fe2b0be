package io.troupe.actors.volume;

import io.troupe.actors.schema.AddedInLaterRelease;

/**
 * The number of a session's opens of a file.
 *
 * @param opens at least 1
 * @param locks whether the session manages the file's locks locally, as after {@link
 *     VolumeCommand.ClaimLocks}, and may hold some
 * @param shares whether it hands lock management to the Volume when other clients request locks
 */
public record SessionOpenCount(
    long inode, int opens, boolean locks, @AddedInLaterRelease boolean shares) {}
