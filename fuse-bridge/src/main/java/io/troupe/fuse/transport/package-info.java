/**
 * Receives FUSE requests and sends replies. A {@link io.troupe.fuse.transport.FuseChannel} is one
 * kernel queue. A {@link io.troupe.fuse.transport.FuseRequestReader} thread reads it and passes
 * each request, with its buffer, to the {@link io.troupe.fuse.transport.FuseRequestHandler}.
 *
 * <p>Invariants: a request has one owner at a time and gets at most one reply, on the channel that
 * it came from. The {@link io.troupe.fuse.transport.FuseRequestPool} bounds the requests in flight.
 * When it is exhausted, readers wait, and the kernel applies backpressure to callers. Start with
 * {@link io.troupe.fuse.transport.FuseRequest}.
 */
@NullMarked
package io.troupe.fuse.transport;

import org.jspecify.annotations.NullMarked;
