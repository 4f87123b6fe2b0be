/**
 * The values that describe the snapshots of a volume. {@code docs/internals/snapshots.md} has the
 * design.
 */
@NullMarked
package io.troupe.actors.snapshot;

import org.jspecify.annotations.NullMarked;
