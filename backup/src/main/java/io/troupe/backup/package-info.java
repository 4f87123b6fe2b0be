/**
 * Backups of volumes to a directory or an S3 bucket. Each backup is incremental in cost, and
 * complete to its reader.
 *
 * <p>From the bottom up: {@code destination} stores files, {@code repository} stores checked blobs
 * in them, and {@code catalog} describes a volume's tree. {@code create}, {@code restore}, {@code
 * maintenance} and {@code mount} implement the subcommands. The format is described in
 * docs/internals/backup-format.md.
 */
@NullMarked
package io.troupe.backup;

import org.jspecify.annotations.NullMarked;
