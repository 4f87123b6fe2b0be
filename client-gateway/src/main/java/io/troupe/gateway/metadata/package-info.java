/**
 * The client's requests to the MRCs. They are retried during a failover, take effect once, and
 * follow the buffered changes that they depend on.
 */
@NullMarked
package io.troupe.gateway.metadata;

import org.jspecify.annotations.NullMarked;
