/**
 * Persists a partition's batches of metadata changes as journal events, one at a time. Start with
 * {@link MetadataBatchCommitter}.
 */
@NullMarked
package io.troupe.mrc.journal;

import org.jspecify.annotations.NullMarked;
