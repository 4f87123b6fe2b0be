/**
 * Two-phase commit for changes that span several partitions of a volume, without Pekko, clock,
 * threads or I/O. The partition that receives the request coordinates: the participants prepare
 * their operations, the coordinator commits the decision with its own operations, and the
 * participants apply theirs. Start with {@link io.troupe.mrc.transaction.TransactionCoordinator}.
 *
 * <p>Each prepare, decision and completion is one commit to a partition's records. A transaction
 * that is unknown to its coordinator was aborted.
 */
@NullMarked
package io.troupe.mrc.transaction;

import org.jspecify.annotations.NullMarked;
