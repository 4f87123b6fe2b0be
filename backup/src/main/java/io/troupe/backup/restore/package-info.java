/**
 * Writes a backup into a new volume through the client library, with many files in flight.
 *
 * <p>A directory gets its ACLs, mode and times only after its entries, so that nothing inherits
 * from it or changes it. A file that damage affects is reported and left out. An interrupted
 * restore continues from its checkpoint. Start at {@link io.troupe.backup.restore.TreeRestorer}.
 */
@NullMarked
package io.troupe.backup.restore;

import org.jspecify.annotations.NullMarked;
