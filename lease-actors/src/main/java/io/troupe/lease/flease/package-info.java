/**
 * The lease protocol: diskless Paxos over a value that expires. It uses no clock, thread or I/O:
 * each call passes in the time, and messages and events leave through {@link
 * io.troupe.lease.flease.LeaseStateMachineOutputs}.
 *
 * <p>{@link io.troupe.lease.flease.LeaseStateMachine} holds all cells of a node. For each cell,
 * {@link io.troupe.lease.flease.LeaseAcceptor} keeps the promises and votes on which safety
 * depends, and {@link io.troupe.lease.flease.LeaseProposer} acquires, renews and releases the
 * lease. {@code docs/internals/leases.md} shows why two nodes never hold a lease at the same time.
 */
@NullMarked
package io.troupe.lease.flease;

import org.jspecify.annotations.NullMarked;
