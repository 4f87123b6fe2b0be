/**
 * What the key of a client allows ({@link io.troupe.actors.access.Grant}), and what an MRC signs
 * for OSDs on the strength of that ({@link io.troupe.actors.access.Capability}). The permission
 * rules are in {@link io.troupe.actors.access.ChangeAuthorizer}, which the gate, the MRC and mounts
 * share. {@code osd.access} checks capabilities.
 */
@NullMarked
package io.troupe.actors.access;

import org.jspecify.annotations.NullMarked;
