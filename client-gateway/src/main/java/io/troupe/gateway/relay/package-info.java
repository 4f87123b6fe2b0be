/** The gateway actor, which relays the requests of clients outside the cluster to its entities. */
@NullMarked
package io.troupe.gateway.relay;

import org.jspecify.annotations.NullMarked;
