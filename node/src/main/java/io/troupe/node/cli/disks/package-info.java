/**
 * {@code troupe osd add}: sets up one OSD for each disk of a machine. An OSD's definition is
 * written only when its data directory is complete, and is never overwritten, so the command can be
 * repeated. Start with {@link io.troupe.node.cli.disks.OsdInstaller}.
 */
@NullMarked
package io.troupe.node.cli.disks;

import org.jspecify.annotations.NullMarked;
