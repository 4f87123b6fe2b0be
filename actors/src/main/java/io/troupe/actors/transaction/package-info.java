/**
 * Messages of the two-phase commit between the partitions of a volume. Start with {@link
 * io.troupe.actors.transaction.TransactionParticipantOperation}.
 */
@NullMarked
package io.troupe.actors.transaction;

import org.jspecify.annotations.NullMarked;
