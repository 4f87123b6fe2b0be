/**
 * The command line: one class per subcommand, and the options they share. Start with {@link
 * TroupeCommand}.
 */
@NullMarked
package io.troupe.node.cli;

import org.jspecify.annotations.NullMarked;
