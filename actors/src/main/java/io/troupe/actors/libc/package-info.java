/**
 * Calls into the C library for the transport, the FUSE bridge and the node. Start with {@link
 * io.troupe.actors.libc.LibcFunction}. The calls need native access, which a program that uses the
 * client library may lack, so code that such a program runs must check for it first.
 */
@NullMarked
package io.troupe.actors.libc;

import org.jspecify.annotations.NullMarked;
