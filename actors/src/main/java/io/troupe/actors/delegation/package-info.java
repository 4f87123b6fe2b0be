/**
 * Messages between MRCs and delegation holders. A delegation guarantees that its holder is notified
 * of a change before the change is acknowledged. {@link
 * io.troupe.actors.delegation.DelegationCacheKeys} identifies what it covers, {@link
 * io.troupe.actors.delegation.DelegationLease} is its lease, and a {@link
 * io.troupe.actors.delegation.DelegationRecall} revokes it.
 */
@NullMarked
package io.troupe.actors.delegation;

import org.jspecify.annotations.NullMarked;
