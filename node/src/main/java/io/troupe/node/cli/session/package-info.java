/**
 * {@code troupe session}: lists the clients of a volume, and evicts them. Neither command opens the
 * volume, so neither waits for an unresponsive client. Start with {@link
 * io.troupe.node.cli.session.SessionListCommand}.
 */
@NullMarked
package io.troupe.node.cli.session;

import org.jspecify.annotations.NullMarked;
