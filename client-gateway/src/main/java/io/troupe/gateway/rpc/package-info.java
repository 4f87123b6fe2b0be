/**
 * The client's interface to the cluster, with one implementation for clients inside a node and one
 * for remote clients.
 */
@NullMarked
package io.troupe.gateway.rpc;

import org.jspecify.annotations.NullMarked;
