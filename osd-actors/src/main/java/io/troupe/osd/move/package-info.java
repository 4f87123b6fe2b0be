/**
 * Migration of a file's data between OSDs while the file is in use. The source OSD drives it,
 * because it receives all requests: {@link io.troupe.osd.move.MigrationCore} decides each step, and
 * the file's Replica entity executes it.
 */
@NullMarked
package io.troupe.osd.move;

import org.jspecify.annotations.NullMarked;
