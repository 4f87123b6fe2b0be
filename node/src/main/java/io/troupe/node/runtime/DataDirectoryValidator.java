package io.troupe.node.runtime;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.troupe.actors.id.NodeId;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * Decides whether the parts of a data directory are complete and belong together. A node that lost
 * a part but kept its id would return zeros for files, and cast votes that contradict its earlier
 * ones. Performs no I/O.
 *
 * @param nodeId the UUID in {@code node.id}
 * @param wasMember whether any file shows that the node has been in a cluster
 */
record DataDirectoryValidator(
    Optional<NodeId> nodeId, StoreDirectory lsm, StoreDirectory objects, boolean wasMember) {
  /**
   * The directory of a store.
   *
   * @param hasData whether it contains more than an owner marker
   */
  record StoreDirectory(
      Path path, boolean exists, boolean hasData, Optional<StoreOwnerMarker> owner) {
    private String state() {
      return path + (exists ? " is empty" : " is missing");
    }
  }

  /** How startup may proceed. */
  sealed interface StartDecision {
    /** The node has never run. */
    record Initialize() implements StartDecision {}

    /** All parts are present. */
    record Open(NodeId node) implements StartDecision {}

    /**
     * A part is missing or does not match.
     *
     * @param lost the id with which the operator can accept the loss; empty if the node cannot
     *     continue
     */
    record Refuse(String why, Optional<UUID> lost) implements StartDecision {}
  }

  /** Determines the directory's node. The id file and the LSM store must agree. */
  StartDecision checkIdentity() {
    Optional<NodeId> storeOwner = lsm.owner().map(StoreOwnerMarker::node);
    if (nodeId.isPresent() && storeOwner.isPresent() && !storeOwner.equals(nodeId)) {
      return new StartDecision.Refuse(
          "%s belongs to node %s, but node.id says %s: restore the matching one."
              .formatted(lsm.path(), storeOwner.get(), nodeId.get()),
          nodeId.map(NodeId::uuid));
    }
    if (nodeId.isPresent()) {
      // Release 0.1 wrote node.id first, and could then fail, for example on a port in use.
      boolean neverRan = !wasMember && !objects.exists();
      return lsm.hasData() || neverRan
          ? new StartDecision.Open(nodeId.get())
          : new StartDecision.Refuse(
              "%s, but should contain the store of node %s: is a disk not mounted?"
                  .formatted(lsm.state(), nodeId.get()),
              nodeId.map(NodeId::uuid));
    }
    if (storeOwner.isPresent()) {
      return new StartDecision.Open(storeOwner.get());
    }
    if (lsm.hasData()) {
      return new StartDecision.Refuse(
          "%s contains a store, but node.id is missing: write the node's UUID to that file, as"
                  .formatted(lsm.path())
              + " shown by troupe status.",
          Optional.empty());
    }
    return objects.hasData() || objects.owner().isPresent()
        ? new StartDecision.Refuse(
            "%s contains file data, but its index %s: is a disk not mounted?"
                .formatted(objects.path(), lsm.state()),
            Optional.empty())
        : new StartDecision.Initialize();
  }

  /**
   * Checks that the file data that the LSM store refers to exists, if neither store has an owner
   * marker.
   */
  StartDecision checkUnmarkedObjects(NodeId node) {
    return lsm.owner().isPresent() || objects.owner().isPresent() || objects.hasData()
        ? new StartDecision.Open(node)
        : new StartDecision.Refuse(
            "%s, but should contain the file data of node %s: is a disk not mounted?"
                .formatted(objects.state(), node),
            Optional.of(UUID.nameUUIDFromBytes((node + "/objects").getBytes(US_ASCII))));
  }

  /** Checks that the object store is the one that the node's LSM store refers to. */
  StartDecision checkObjects(NodeId node) {
    Optional<UUID> known = lsm.owner().flatMap(StoreOwnerMarker::objectStoreId);
    Optional<StoreOwnerMarker> found = objects.owner();
    // An owner marker in the LSM store records any existing object store, whatever the node's
    // roles.
    boolean expected = known.isPresent() || (lsm.owner().isPresent() && objects.hasData());
    if (found.isPresent() && !found.get().node().equals(node)) {
      return new StartDecision.Refuse(
          "%s belongs to node %s, but this is node %s: restore the matching directory."
              .formatted(objects.path(), found.get().node(), node),
          known);
    }
    if (expected && found.isEmpty()) {
      return new StartDecision.Refuse(
          objects.hasData()
              ? "%s does not belong to node %s: restore the matching directory."
                  .formatted(objects.path(), node)
              : "%s, but should contain the file data of node %s: is a disk not mounted?"
                  .formatted(objects.state(), node),
          known);
    }
    if (known.isPresent() && !found.get().objectStoreId().equals(known)) {
      return new StartDecision.Refuse(
          "%s does not match the index in %s: restore the matching directory."
              .formatted(objects.path(), lsm.path()),
          known);
    }
    return new StartDecision.Open(node);
  }
}
