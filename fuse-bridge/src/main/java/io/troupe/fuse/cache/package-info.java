/**
 * Tracks what the kernel may cache, and invalidates it when another mount changes it. With
 * delegations, no cache timeout exceeds the delegation lease, so a recall can always be completed
 * by waiting. Start at {@link io.troupe.fuse.cache.KernelCacheCoordinator}.
 */
@NullMarked
package io.troupe.fuse.cache;

import org.jspecify.annotations.NullMarked;
