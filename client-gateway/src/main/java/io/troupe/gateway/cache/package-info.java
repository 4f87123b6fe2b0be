/**
 * The client's side of read-only replicas. A client gets the versions of objects from their master,
 * and reads those versions from a cache in its own site. All coherence therefore lies in how long
 * the client trusts a version: see {@link io.troupe.gateway.cache.VersionCache}. Start with {@link
 * io.troupe.gateway.cache.CachedReads} for reads, and with {@link
 * io.troupe.gateway.cache.ReadOnlyReplicas} for fills.
 */
@NullMarked
package io.troupe.gateway.cache;

import org.jspecify.annotations.NullMarked;
