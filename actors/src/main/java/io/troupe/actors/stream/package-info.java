/**
 * The object stream: object requests and replies as frames over Aeron, with credit-based flow
 * control. {@link io.troupe.actors.stream.ObjectStreamClient} is the gateway's end, and {@link
 * io.troupe.actors.stream.ObjectStreamServer} the OSD's. Each has one polling thread, which never
 * blocks. Every request has a deadline and every queue a bound. The protocol is in two state
 * machines without Aeron, threads or clocks, {@link
 * io.troupe.actors.stream.ObjectStreamClientProtocol} and {@link
 * io.troupe.actors.stream.ObjectStreamServerProtocol}, which a simulator can drive. {@link
 * io.troupe.actors.stream.ObjectStreamFrameHeader} defines the format.
 */
@NullMarked
package io.troupe.actors.stream;

import org.jspecify.annotations.NullMarked;
