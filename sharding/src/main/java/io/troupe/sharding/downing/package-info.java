/**
 * Evicts unreachable members from the cluster. {@link
 * io.troupe.sharding.downing.NodeEvictionPolicy} decides when.
 */
@NullMarked
package io.troupe.sharding.downing;

import org.jspecify.annotations.NullMarked;
