package io.troupe.osd.replica;

import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.ObjectRequest;
import java.util.function.Predicate;

/**
 * An {@link io.troupe.transport.SmallIoBatchCodec} on its way to the Replica entity of its volume's
 * root inode, which serves it for the other files.
 *
 * @param isPermitted whether the client may make the request of a member
 */
public record SmallIoBatchRequest(
    ObjectRequestWithPayload carrier, Predicate<ObjectRequest> isPermitted)
    implements ReplicaCommand.Local {}
