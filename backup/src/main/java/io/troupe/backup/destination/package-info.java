/**
 * The places that hold backups: a directory or an S3 bucket.
 *
 * <p>A file is written once, atomically and durably, and only {@code config} is ever replaced.
 * Start at {@link io.troupe.backup.destination.Destination}.
 */
@NullMarked
package io.troupe.backup.destination;

import org.jspecify.annotations.NullMarked;
