/**
 * Metadata write-back. During a burst of changes, a mount acquires exclusive delegations on the
 * directories and files that no other client holds. It computes the result of each change from its
 * cache ({@link io.troupe.gateway.delegation.MetadataChangePredictor}), appends the change to a
 * queue (the backlog) in a file that survives the process, and flushes the queue in order, in
 * batches. Any other MRC request waits for the changes that it depends on. Start at {@link
 * io.troupe.gateway.backlog.MetadataChangeRouter}.
 */
@NullMarked
package io.troupe.gateway.backlog;

import org.jspecify.annotations.NullMarked;
