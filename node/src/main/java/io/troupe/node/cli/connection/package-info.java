/**
 * The options and arguments with which a subcommand finds its cluster and volume. Start with {@link
 * CliConnection}.
 */
@NullMarked
package io.troupe.node.cli.connection;

import org.jspecify.annotations.NullMarked;
