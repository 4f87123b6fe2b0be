/**
 * Joins a node to its own cluster, and to no other. Start with {@link
 * io.troupe.sharding.joining.ClusterMemberLifecycle}. The node first contacts all addresses that it
 * knows: {@link io.troupe.sharding.joining.PeerIdentityEndpoint} replies, and {@link
 * io.troupe.sharding.joining.ClusterJoinPolicy} decides.
 */
@NullMarked
package io.troupe.sharding.joining;

import org.jspecify.annotations.NullMarked;
