/**
 * What the key of a client allows ({@link io.troupe.actors.access.Grant}), and what an MRC signs
 * for OSDs on the strength of that ({@link io.troupe.actors.access.Capability}). Values alone:
 * {@code gateway.gate} decides, {@code osd.access} checks.
 */
@NullMarked
package io.troupe.actors.access;

import org.jspecify.annotations.NullMarked;
