package io.troupe.osd.replica;

import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;

/**
 * An object request with its payload, passed from the object stream to the Replica entity. The
 * entity calls {@link ObjectResponder#begin} before it executes the request.
 *
 * @param payload the data to write; empty for reads
 */
public record ObjectRequestWithPayload(
    ObjectRequest request, MemorySegment payload, ObjectResponder responder)
    implements ReplicaCommand.Local {}
