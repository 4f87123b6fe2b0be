/**
 * The subcommands that start and stop the nodes and mounts of this machine, and check its
 * prerequisites. Start with {@link RunNodeCommand} or {@link MountCommand}.
 */
@NullMarked
package io.troupe.node.cli.process;

import org.jspecify.annotations.NullMarked;
