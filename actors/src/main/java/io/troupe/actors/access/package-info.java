/**
 * The permissions of a client key ({@link io.troupe.actors.access.Grant}), and the signed tokens
 * that an MRC issues for OSDs on that basis ({@link io.troupe.actors.access.Capability}). The
 * permission rules are in {@link io.troupe.actors.access.ChangeAuthorizer}, which the gate, the MRC
 * and mounts share. {@code osd.access} checks capabilities.
 */
@NullMarked
package io.troupe.actors.access;

import org.jspecify.annotations.NullMarked;
