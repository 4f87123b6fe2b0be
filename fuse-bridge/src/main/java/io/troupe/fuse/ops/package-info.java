/**
 * The FUSE operations, one class per opcode. Each translates a request into calls of an {@link
 * io.troupe.gateway.fs.InodeFileSystem}. Node ids are inode numbers. Operations are stateless and
 * never block, and they decode a request's arguments before they hand it off. Start with the
 * dispatch table, {@link io.troupe.fuse.ops.FuseOperationDispatcher}.
 */
@NullMarked
package io.troupe.fuse.ops;

import org.jspecify.annotations.NullMarked;
