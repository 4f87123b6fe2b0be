/**
 * The read-only web console. {@link io.troupe.node.console.ClusterMonitor} polls the cluster as a
 * client, and {@link io.troupe.node.console.ConsoleServer} serves its last state and the page,
 * which is in this package's resources. No request of a browser ever waits for the cluster.
 */
@NullMarked
package io.troupe.node.console;

import org.jspecify.annotations.NullMarked;
