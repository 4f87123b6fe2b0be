/**
 * The envelopes in which a node relays requests, replies and events between clients and entities.
 */
@NullMarked
package io.troupe.gateway.relay;

import org.jspecify.annotations.NullMarked;
