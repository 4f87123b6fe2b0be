/**
 * The node's end of client connections. {@link io.troupe.node.relay.ClientRequestDispatcher}
 * decodes each request, has it authorized, and returns the entity's reply over the same connection.
 */
@NullMarked
package io.troupe.node.relay;

import org.jspecify.annotations.NullMarked;
