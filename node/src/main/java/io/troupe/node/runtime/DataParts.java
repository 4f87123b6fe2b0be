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
 * @param name the UUID in {@code node.id}
 * @param wasMember whether any file shows that the node has been in a cluster
 */
record DataParts(Optional<NodeId> name, Part lsm, Part objects, boolean wasMember) {
  /**
   * The directory of a store.
   *
   * @param filled whether it contains more than an owner marker
   */
  record Part(Path path, boolean there, boolean filled, Optional<Owner> owner) {
    private String state() {
      return path + (there ? " is empty" : " is missing");
    }
  }

  /** How startup may proceed. */
  sealed interface Verdict {
    /** The node has never run. */
    record Begin() implements Verdict {}

    /** All parts are present. */
    record Open(NodeId node) implements Verdict {}

    /**
     * A part is missing or does not match.
     *
     * @param lost the id with which the operator can accept the loss; empty if the node cannot
     *     continue
     */
    record Refuse(String why, Optional<UUID> lost) implements Verdict {}
  }

  /** Determines the directory's node. The id file and the LSM store must agree. */
  Verdict node() {
    Optional<NodeId> told = lsm.owner().map(Owner::node);
    if (name.isPresent() && told.isPresent() && !told.equals(name)) {
      return new Verdict.Refuse(
          "%s belongs to node %s, but node.id says %s: restore the matching one."
              .formatted(lsm.path(), told.get(), name.get()),
          name.map(NodeId::uuid));
    }
    if (name.isPresent()) {
      // Release 0.1 wrote node.id first, and could then fail, for example on a port in use.
      boolean neverRan = !wasMember && !objects.there();
      return lsm.filled() || neverRan
          ? new Verdict.Open(name.get())
          : new Verdict.Refuse(
              "%s, but should contain the store of node %s: is a disk not mounted?"
                  .formatted(lsm.state(), name.get()),
              name.map(NodeId::uuid));
    }
    if (told.isPresent()) {
      return new Verdict.Open(told.get());
    }
    if (lsm.filled()) {
      return new Verdict.Refuse(
          "%s contains a store, but node.id is missing: write the node's UUID to that file, as"
                  .formatted(lsm.path())
              + " shown by troupe status.",
          Optional.empty());
    }
    return objects.filled() || objects.owner().isPresent()
        ? new Verdict.Refuse(
            "%s contains file data, but its index %s: is a disk not mounted?"
                .formatted(objects.path(), lsm.state()),
            Optional.empty())
        : new Verdict.Begin();
  }

  /**
   * Checks that the file data that the LSM store refers to exists, if neither store has an owner
   * marker.
   */
  Verdict unmarkedContent(NodeId node) {
    return lsm.owner().isPresent() || objects.owner().isPresent() || objects.filled()
        ? new Verdict.Open(node)
        : new Verdict.Refuse(
            "%s, but should contain the file data of node %s: is a disk not mounted?"
                .formatted(objects.state(), node),
            Optional.of(UUID.nameUUIDFromBytes((node + "/objects").getBytes(US_ASCII))));
  }

  /** Checks that the object store is the one that the node's LSM store refers to. */
  Verdict content(NodeId node) {
    Optional<UUID> known = lsm.owner().flatMap(Owner::objects);
    Optional<Owner> found = objects.owner();
    // An owner marker in the LSM store records any existing object store, whatever the node's
    // roles.
    boolean expected = known.isPresent() || (lsm.owner().isPresent() && objects.filled());
    if (found.isPresent() && !found.get().node().equals(node)) {
      return new Verdict.Refuse(
          "%s belongs to node %s, but this is node %s: restore the matching directory."
              .formatted(objects.path(), found.get().node(), node),
          known);
    }
    if (expected && found.isEmpty()) {
      return new Verdict.Refuse(
          objects.filled()
              ? "%s does not belong to node %s: restore the matching directory."
                  .formatted(objects.path(), node)
              : "%s, but should contain the file data of node %s: is a disk not mounted?"
                  .formatted(objects.state(), node),
          known);
    }
    if (known.isPresent() && !found.get().objects().equals(known)) {
      return new Verdict.Refuse(
          "%s does not match the index in %s: restore the matching directory."
              .formatted(objects.path(), lsm.path()),
          known);
    }
    return new Verdict.Open(node);
  }
}
