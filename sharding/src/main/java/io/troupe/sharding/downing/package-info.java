/**
 * Evicts unreachable members from the cluster. {@link io.troupe.sharding.downing.DowningRule}
 * decides when.
 */
@NullMarked
package io.troupe.sharding.downing;

import org.jspecify.annotations.NullMarked;
