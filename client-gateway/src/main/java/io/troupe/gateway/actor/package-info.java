/**
 * Runs the gateway actor ({@code fs.VolumeGatewayActor}) on its callers' threads, and connects the
 * components that the actor owns to its mailbox. Nothing in the actor may block. Start with {@link
 * io.troupe.gateway.actor.GatewayMailbox}.
 */
@NullMarked
package io.troupe.gateway.actor;

import org.jspecify.annotations.NullMarked;
