/**
 * Routes messages to entities: entity types, shard placement, node addresses, and the cached
 * cluster view and masters. Start with {@link io.troupe.sharding.Entities}.
 *
 * <p>This package uses {@code link}. The other subpackages build on it.
 */
@NullMarked
package io.troupe.sharding;

import org.jspecify.annotations.NullMarked;
