/**
 * The gateway actor, which owns the client's state of one open volume. File system calls, replies
 * of the cluster, timers and recalls are its messages, so that state needs no locks. Nothing in the
 * actor may block. Start with {@link io.troupe.gateway.actor.GatewayMailbox}.
 */
@NullMarked
package io.troupe.gateway.actor;

import org.jspecify.annotations.NullMarked;
