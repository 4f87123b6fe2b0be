/**
 * The FUSE bridge: translates the kernel protocol on {@code /dev/fuse} into calls of an {@link
 * io.troupe.gateway.fs.InodeFileSystem}, its only backend. It is inode-based, so hard links, open
 * unlinked files and renames of open files behave as on a local disk.
 *
 * <p>A reader thread receives a request from the kernel ({@code transport}), the operation named
 * after its opcode calls the file system ({@code ops}, with struct layouts in {@code protocol}),
 * and the thread that completes the call sends the reply. Readers never wait for the file system.
 * Start with {@link io.troupe.fuse.FuseMount}.
 */
@NullMarked
package io.troupe.fuse;

import org.jspecify.annotations.NullMarked;
