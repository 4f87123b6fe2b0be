/**
 * The files in a destination: the configuration, packs of compressed and encrypted blobs, and
 * locks.
 *
 * <p>Everything that is read is checked against a SHA-256 hash. Start at {@link
 * io.troupe.backup.repository.Repository}.
 */
@NullMarked
package io.troupe.backup.repository;

import org.jspecify.annotations.NullMarked;
