/**
 * The engine's only interface to the file system. All I/O goes through {@link
 * io.troupe.lsm.disk.Disk}, so that tests can substitute a disk that loses, tears and reorders
 * unsynced writes.
 */
@NullMarked
package io.troupe.lsm.disk;

import org.jspecify.annotations.NullMarked;
