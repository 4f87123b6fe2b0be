/**
 * What MRCs and holders of delegations say to each other. A delegation is the promise that a client
 * hears of a change before anybody is told that it is done: {@link
 * io.troupe.actors.delegation.Subjects} says of what, {@link io.troupe.actors.delegation.Term} for
 * how long, and a {@link io.troupe.actors.delegation.Recall} takes it back.
 */
@NullMarked
package io.troupe.actors.delegation;

import org.jspecify.annotations.NullMarked;
