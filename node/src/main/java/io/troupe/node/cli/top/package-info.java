/**
 * {@code troupe top}. Nodes and mounts keep the load of the last seconds themselves, so one round
 * of requests yields rates. The console shows the same {@link
 * io.troupe.node.cli.top.ClusterActivity}.
 */
@NullMarked
package io.troupe.node.cli.top;

import org.jspecify.annotations.NullMarked;
