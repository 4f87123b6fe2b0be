/**
 * The subcommands that issue, list and revoke keys: {@code client}, {@code invite}, {@code key} and
 * {@code login}.
 */
@NullMarked
package io.troupe.node.cli.keys;

import org.jspecify.annotations.NullMarked;
