/**
 * Mounts and unmounts: with the system call as root, and with libfuse's setuid program {@code
 * fusermount3} for other users. Also reads the mount table, detaches stale mounts, and tunes a
 * connection through sysfs. Start with {@link io.troupe.fuse.mount.Mounter}.
 */
@NullMarked
package io.troupe.fuse.mount;

import org.jspecify.annotations.NullMarked;
