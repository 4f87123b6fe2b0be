/**
 * The protocol of read-only replicas, which clients, caching OSDs and masters share. A master gives
 * each object an {@link io.troupe.actors.cache.ObjectVersion} that names one content for ever, so a
 * cache needs no invalidation. Start with {@link io.troupe.actors.cache.CacheRequest}, and see
 * {@code docs/internals/read-only-replicas.md}.
 */
@NullMarked
package io.troupe.actors.cache;

import org.jspecify.annotations.NullMarked;
