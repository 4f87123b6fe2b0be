/**
 * The subcommands that issue, list and revoke keys: {@code client}, {@code invite}, {@code key},
 * {@code login} and {@code s3 key}.
 */
@NullMarked
package io.troupe.node.cli.keys;

import org.jspecify.annotations.NullMarked;
