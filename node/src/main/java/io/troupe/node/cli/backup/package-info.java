/**
 * The subcommands of {@code troupe backup}.
 *
 * <p>They parse options and print results; the module {@code backup} does the work. Only {@code
 * create} and {@code restore} connect to a cluster.
 */
@NullMarked
package io.troupe.node.cli.backup;

import org.jspecify.annotations.NullMarked;
