/**
 * The kernel's FUSE protocol, version 7.31 and later: opcodes, flags and message layouts, as in
 * {@code include/uapi/linux/fuse.h}. All fields are in native byte order. Codecs are static, work
 * at an offset in a segment, and depend on neither transport nor file system. Start with {@link
 * io.troupe.fuse.protocol.FuseRequestHeader}.
 */
@NullMarked
package io.troupe.fuse.protocol;

import org.jspecify.annotations.NullMarked;
