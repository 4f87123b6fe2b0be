/**
 * The DIR: the entity that registers all services and volumes. Its catalog is durable; heartbeat
 * state is kept only in memory. Start with {@link io.troupe.sharding.directory.DirServiceEntity}.
 */
@NullMarked
package io.troupe.sharding.directory;

import org.jspecify.annotations.NullMarked;
