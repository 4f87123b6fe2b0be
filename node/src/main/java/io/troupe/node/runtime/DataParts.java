package io.troupe.node.runtime;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.troupe.actors.id.NodeId;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * What the parts of a data directory say of themselves, and whether they belong together. A node
 * that has lost one of them, and went on under its name, would answer for what it has forgotten:
 * with zeros for files, with votes that contradict earlier ones. Without I/O.
 *
 * @param name the uuid in {@code node.id}
 * @param wasMember whether anything tells that the node was ever in a cluster with others
 */
record DataParts(Optional<NodeId> name, Part lsm, Part objects, boolean wasMember) {
  /**
   * A directory with a store.
   *
   * @param filled whether there is more in it than an {@code owner}
   */
  record Part(Path path, boolean there, boolean filled, Optional<Owner> owner) {
    private String state() {
      return path + (there ? " is empty" : " is missing");
    }
  }

  /** What a start may do. */
  sealed interface Verdict {
    /** It has never run. */
    record Begin() implements Verdict {}

    /** All is there. */
    record Open(NodeId node) implements Verdict {}

    /**
     * Something is missing.
     *
     * @param lost what has to be given up by this name to go on; empty: that cannot be
     */
    record Refuse(String why, Optional<UUID> lost) implements Verdict {}
  }

  /** Whose the directory is: the name and the store have to agree. */
  Verdict node() {
    Optional<NodeId> told = lsm.owner().map(Owner::node);
    if (name.isPresent() && told.isPresent() && !told.equals(name)) {
      return new Verdict.Refuse(
          "%s belongs to node %s, but node.id says %s: restore the matching one."
              .formatted(lsm.path(), told.get(), name.get()),
          name.map(NodeId::uuid));
    }
    if (name.isPresent()) {
      // Up to 1ef71b5 a first start wrote the name first, and ended if its port was in use, say.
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
   * Whether the content of files is there that the store knows of, where neither says whose it is.
   */
  Verdict unmarkedContent(NodeId node) {
    return lsm.owner().isPresent() || objects.owner().isPresent() || objects.filled()
        ? new Verdict.Open(node)
        : new Verdict.Refuse(
            "%s, but should contain the file data of node %s: is a disk not mounted?"
                .formatted(objects.state(), node),
            Optional.of(UUID.nameUUIDFromBytes((node + "/objects").getBytes(US_ASCII))));
  }

  /** Whether the content of files is that which the store of the node knows. */
  Verdict content(NodeId node) {
    Optional<UUID> known = lsm.owner().flatMap(Owner::objects);
    Optional<Owner> found = objects.owner();
    // A store that has an owner has noted what content there was, whatever the roles.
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
