/**
 * Commits the index records of each object store in the shared batches of the persistence plugin,
 * to the node's LSM store or to a replica set's log. A store that was replaced can commit nothing.
 * Start with {@link io.troupe.osd.persistence.ObjectIndexPersistenceAdapter}.
 */
@NullMarked
package io.troupe.osd.persistence;

import org.jspecify.annotations.NullMarked;
