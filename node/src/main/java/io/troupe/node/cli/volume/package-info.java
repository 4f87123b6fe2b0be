/**
 * The subcommands that administer volumes and their files: creation, quotas, replica counts,
 * scrubs, audit logs and change feeds.
 */
@NullMarked
package io.troupe.node.cli.volume;

import org.jspecify.annotations.NullMarked;
