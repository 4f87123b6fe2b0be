/**
 * The permissions of a client key ({@link io.troupe.actors.access.ClientKeyPermissions}), and the
 * signed tokens that an MRC issues for OSDs on that basis ({@link
 * io.troupe.actors.access.FileCapabilityToken}). {@code actors.permission} applies grants to
 * changes, and {@code osd.access} checks capabilities.
 */
@NullMarked
package io.troupe.actors.access;

import org.jspecify.annotations.NullMarked;
