package io.troupe.osd.replica;

import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStore;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroup;
import io.troupe.transport.ReadRedirect;
import java.util.Optional;

/**
 * An object store that this node serves: its own as the sole member, or a replica set's as master.
 *
 * @param leadership entities answer only while it serves, and stop once it has ended
 * @param servedSince the {@link System#nanoTime} at which this node began to serve the store
 */
public record ObjectStoreWithLeadership(
    ObjectStore files,
    OsdSettings settings,
    GroupLeadershipTerm leadership,
    ReadRedirector redirector,
    long servedSince) {

  /** Spreads reads over the members. */
  public interface ReadRedirector {
    /** Returns a redirect to another replica, or empty if the range must be read locally. */
    Optional<ReadRedirect> redirect(ObjectReadPlan range, ReadRedirectRequestFields reader);
  }

  /** Starts serving a store that no other node has. */
  public static ObjectStoreWithLeadership sole(ObjectStore files, OsdSettings settings) {
    return new ObjectStoreWithLeadership(
        files,
        settings,
        GroupLeadershipTerm.inCurrentEpoch(ReplicationGroup.SOLE),
        (range, reader) -> Optional.empty(),
        System.nanoTime());
  }
}
