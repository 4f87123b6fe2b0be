/**
 * Locks of fcntl(2) and flock(2). {@link io.troupe.actors.locks.PerFileLockQueue} implements the
 * rules for one file, and {@link io.troupe.actors.locks.FileLockTable} tracks waiters across files.
 * Neither uses threads, clocks or the kernel. Clients use them for files that only they lock, and
 * MRCs for files that several clients lock.
 */
@NullMarked
package io.troupe.actors.locks;

import org.jspecify.annotations.NullMarked;
