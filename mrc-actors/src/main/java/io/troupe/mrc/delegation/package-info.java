/**
 * Tracks a partition's delegations, and recalls them before a conflicting change is acknowledged.
 * {@link io.troupe.mrc.delegation.DelegationTable} is the pure core. Its state is in memory; the
 * records name the clients that may hold delegations. Changed items are recalled at commit, and
 * both the reply and any read that would expose the change wait for the recalls.
 */
@NullMarked
package io.troupe.mrc.delegation;

import org.jspecify.annotations.NullMarked;
