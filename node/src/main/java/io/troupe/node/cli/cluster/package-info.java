/**
 * The subcommands that show the cluster's health and change the members of the DIR, partitions and
 * replica sets. Start with {@link StatusCommand}.
 */
@NullMarked
package io.troupe.node.cli.cluster;

import org.jspecify.annotations.NullMarked;
