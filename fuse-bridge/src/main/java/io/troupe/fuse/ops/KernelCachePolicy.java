package io.troupe.fuse.ops;

import io.troupe.fuse.protocol.KernelCacheTimeout;

/**
 * The timeouts and options of the kernel's caches.
 *
 * @param entries timeout of existing names
 * @param attributes timeout of attributes
 * @param absentEntries timeout of missing names
 * @param keepPages whether to keep the pages of an unchanged file across opens
 * @param dropChangedPages whether to drop the pages of an open file whose attributes show a change
 */
public record KernelCachePolicy(
    KernelCacheTimeout entries,
    KernelCacheTimeout attributes,
    KernelCacheTimeout absentEntries,
    boolean keepPages,
    boolean dropChangedPages) {}
