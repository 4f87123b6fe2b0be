/**
 * The protocol of the Volume entity, which owns one partition of a volume's directory tree. Start
 * with {@link io.troupe.actors.volume.VolumeCommand}.
 */
@NullMarked
package io.troupe.actors.volume;

import org.jspecify.annotations.NullMarked;
