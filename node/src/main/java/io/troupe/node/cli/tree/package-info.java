/**
 * The subcommands that walk a directory tree at the metadata servers: {@code troupe trash} and
 * {@code troupe du}. Each directory is one of the {@link io.troupe.node.cli.tree.DirectoryTasks}.
 */
@NullMarked
package io.troupe.node.cli.tree;

import org.jspecify.annotations.NullMarked;
