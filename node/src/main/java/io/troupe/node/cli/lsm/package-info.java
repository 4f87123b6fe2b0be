/**
 * The subcommands that inspect and repair a store that no process has open. Start with {@link
 * OfflineLsmToolsCommand}.
 */
@NullMarked
package io.troupe.node.cli.lsm;

import org.jspecify.annotations.NullMarked;
