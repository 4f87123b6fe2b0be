/**
 * The clock and the network that simulators share. One seed decides all delays and losses, so a run
 * repeats exactly. {@code io.troupe.gateway.fs.ClusterSim} builds a whole cluster on them.
 */
@NullMarked
package io.troupe.simulation;

import org.jspecify.annotations.NullMarked;
