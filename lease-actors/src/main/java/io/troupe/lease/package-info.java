/**
 * Leases, which give one node the exclusive right to act for a cell. The actors in this package run
 * the protocol, which is a separate state machine.
 */
@NullMarked
package io.troupe.lease;

import org.jspecify.annotations.NullMarked;
