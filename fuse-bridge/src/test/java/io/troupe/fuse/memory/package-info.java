/**
 * A complete in-memory POSIX file system, for testing and benchmarking the FUSE bridge in
 * isolation. Start with {@link io.troupe.fuse.memory.MemoryFileSystem}; {@link
 * io.troupe.fuse.memory.MemoryMountLauncher} mounts one from the command line.
 */
@NullMarked
package io.troupe.fuse.memory;

import org.jspecify.annotations.NullMarked;
