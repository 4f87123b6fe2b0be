/**
 * Migration of a file's data between OSDs while the file is in use. The source OSD drives it,
 * because it receives all requests: {@link io.troupe.osd.migration.MigrationStateMachine} decides
 * each step, and the file's Replica entity executes it.
 */
@NullMarked
package io.troupe.osd.migration;

import org.jspecify.annotations.NullMarked;
