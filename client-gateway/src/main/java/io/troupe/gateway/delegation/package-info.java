/**
 * The client side of delegations, which determine what a mount may serve from its cache, and for
 * how long. {@link io.troupe.gateway.delegation.DelegatedMetadataCache} is the pure core: it caches
 * the results of MRC requests, and drops recalled entries. {@link
 * io.troupe.gateway.delegation.DelegationClient} renews the delegation leases and answers recalls.
 * It invalidates the kernel's cache through an {@link io.troupe.gateway.delegation.OuterCache}.
 */
@NullMarked
package io.troupe.gateway.delegation;

import org.jspecify.annotations.NullMarked;
