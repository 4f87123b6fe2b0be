/**
 * The output of subcommands: JSON, sizes, progress lines and error messages. A subcommand reports a
 * failure by throwing {@link CommandFailedException}.
 */
@NullMarked
package io.troupe.node.cli.output;

import org.jspecify.annotations.NullMarked;
