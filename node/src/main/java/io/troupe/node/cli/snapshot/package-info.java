/**
 * {@code troupe snapshot} and its subcommands. They parse arguments and print results; the packages
 * {@code gateway.snapshot} and {@code gateway.history} do the work.
 */
@NullMarked
package io.troupe.node.cli.snapshot;

import org.jspecify.annotations.NullMarked;
