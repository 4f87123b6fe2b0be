/**
 * The messages of a volume's trash, which keeps removed names and inodes for a time. {@code
 * mrc.namespace.TrashRecords} describes the records. Start with {@link
 * io.troupe.actors.trash.TrashRequest}.
 */
@NullMarked
package io.troupe.actors.trash;

import org.jspecify.annotations.NullMarked;
