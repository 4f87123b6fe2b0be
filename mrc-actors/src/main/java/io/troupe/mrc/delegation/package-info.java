/**
 * Who holds what of a partition, and who has to hear of a change before it is answered. {@link
 * io.troupe.mrc.delegation.Grants} is the pure core; all of it is in memory, and the records say no
 * more than who may hold anything. What a change has written is recalled when it is committed, and
 * its answer waits; so does each read that would show it.
 */
@NullMarked
package io.troupe.mrc.delegation;

import org.jspecify.annotations.NullMarked;
