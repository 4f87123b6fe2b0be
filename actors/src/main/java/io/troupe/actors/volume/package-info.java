/**
 * The protocol of the Volume entity, which owns one partition of a volume's directory tree. Start
 * with {@link io.troupe.actors.volume.VolumeCommand}. Write-back changes and audit log entries are
 * other forms of its commands.
 */
@NullMarked
package io.troupe.actors.volume;

import org.jspecify.annotations.NullMarked;
