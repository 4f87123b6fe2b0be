/**
 * What the kernel may remember, and that it forgets it when another mount changes it. With
 * delegations nothing is valid for longer than the term that it rests on, so that waiting is always
 * a way to be done with a recall. Start at {@link io.troupe.fuse.cache.KernelCache}.
 */
@NullMarked
package io.troupe.fuse.cache;

import org.jspecify.annotations.NullMarked;
