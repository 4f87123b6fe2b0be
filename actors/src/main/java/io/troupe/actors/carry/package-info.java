/**
 * Caller-runs execution of actors. Waking a thread costs as much as all the actor work of a
 * request. A thread that would otherwise only wait for the reply, such as a FUSE reader, avoids
 * that cost by running the actors itself. Start with {@link
 * io.troupe.actors.carry.CallerRunsThread}.
 */
@NullMarked
package io.troupe.actors.carry;

import org.jspecify.annotations.NullMarked;
