/**
 * The object stream: object requests and replies as frames over Aeron, with credit-based flow
 * control. {@link io.troupe.transport.ObjectStreamClient} is the gateway's end, and {@link
 * io.troupe.transport.ObjectStreamServer} the OSD's. Each has one polling thread, which never
 * blocks. Every request has a deadline and every queue a bound. The protocol is in two state
 * machines without Aeron, threads or clocks, {@link io.troupe.transport.ObjectStreamClientProtocol}
 * and {@link io.troupe.transport.ObjectStreamServerProtocol}, which a simulator can drive. {@link
 * io.troupe.transport.ObjectStreamFrameHeader} defines the format.
 */
@NullMarked
package io.troupe.transport;

import org.jspecify.annotations.NullMarked;
