/**
 * The arithmetic with which nodes choose an OSD for a file, a cached object or a shard. Clients and
 * OSDs of all releases must compute the same results. See {@link
 * io.troupe.actors.placement.RendezvousHashing}.
 */
@NullMarked
package io.troupe.actors.placement;

import org.jspecify.annotations.NullMarked;
