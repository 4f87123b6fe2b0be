/**
 * Distinguishes a broken link from a failed node. Pekko neither admits nor removes a member while
 * any member is marked unreachable, so a node marks a peer only if the DIR's members do not reach
 * it either. Start with {@link io.troupe.sharding.reachability.LinkProbePolicy}.
 */
@NullMarked
package io.troupe.sharding.reachability;

import org.jspecify.annotations.NullMarked;
