/**
 * An OSD's cache of other stores' objects, which forms the read-only replicas of its site. An entry
 * is one version of one object and never changes, so losing or damaging any part of the cache
 * changes no answer. Start with {@link io.troupe.osd.cache.ObjectCache}, the pure core that {@link
 * io.troupe.osd.cache.ObjectCacheActor} runs.
 */
@NullMarked
package io.troupe.osd.cache;

import org.jspecify.annotations.NullMarked;
