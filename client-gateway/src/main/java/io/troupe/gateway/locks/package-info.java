/**
 * The client side of file locks. The client grants locks locally while no other client locks the
 * file; otherwise the MRC grants them. Start with {@link io.troupe.gateway.locks.ClientLocks}.
 */
@NullMarked
package io.troupe.gateway.locks;

import org.jspecify.annotations.NullMarked;
