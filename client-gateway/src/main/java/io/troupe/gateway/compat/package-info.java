/**
 * Client requests over Artery, as in release 0.2. Start at {@link
 * io.troupe.gateway.compat.LegacyFallbackNodeDialer}, which uses the old protocols only after a
 * node has refused the current one.
 */
@NullMarked
package io.troupe.gateway.compat;

import org.jspecify.annotations.NullMarked;
