package io.troupe.node.runtime;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * The file {@code owner}, which identifies the node that a store in a data directory belongs to.
 *
 * <pre>
 *   node UUID
 *   objects UUID
 * </pre>
 *
 * @param objectStoreId identifies one instance of the object store. The LSM store records it too,
 *     because its index is valid only for that instance; there it is empty if the node has never
 *     been an OSD
 */
record StoreOwnerMarker(NodeId node, Optional<UUID> objectStoreId) {
  static final String FILE = "owner";

  /** Reads a store's marker, or returns empty if it has none. */
  static Optional<StoreOwnerMarker> read(Path part) throws IOException {
    Path file = part.resolve(FILE);
    String text;
    try {
      text = Files.readString(file, StandardCharsets.US_ASCII);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
    try {
      NodeId node = null;
      Optional<UUID> objectStoreId = Optional.empty();
      for (String line : text.lines().toList()) {
        if (line.startsWith("node ")) {
          node = NodeId.of(line.substring(5).strip());
        } else if (line.startsWith("objects ")) {
          objectStoreId = Optional.of(UUID.fromString(line.substring(8).strip()));
        }
      }
      if (node != null) {
        return Optional.of(new StoreOwnerMarker(node, objectStoreId));
      }
    } catch (IllegalArgumentException e) {
      throw new IOException(file + " is damaged: " + e.getMessage(), e);
    }
    throw new IOException(file + " is damaged: it contains no node id");
  }

  void write(Path part) throws IOException {
    String text =
        "node " + node + "\n" + objectStoreId.map(id -> "objects " + id + "\n").orElse("");
    DurableFileWriter.write(part, FILE, text);
  }
}
