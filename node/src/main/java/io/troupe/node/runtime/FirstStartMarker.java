package io.troupe.node.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Distinguishes a data directory that has never been in a cluster from one that has. The file
 * {@code first-start} is written before the store is created, and applies until {@link
 * ClusterPeerStore} records a cluster. A store without the file therefore belongs to a cluster,
 * even if an early version recorded none, and an interrupted first start commits to nothing.
 */
final class FirstStartMarker {
  private static final String FILE_NAME = "first-start";

  /** The file's content if this node has created a CA. */
  private static final String CREATED_CA = "founds\n";

  private final Path root;

  FirstStartMarker(Path root) {
    this.root = root;
  }

  /**
   * Returns whether the node is new, and writes the marker if so. Call it before the store is
   * opened.
   */
  boolean markIfNew() throws IOException {
    if (ClusterPeerStore.wasMember(root)) {
      clear();
      return false;
    }
    if (Files.notExists(root.resolve(FILE_NAME))) {
      if (DataDirectory.hasStore(root)) {
        return false;
      }
      DurableFileWriter.write(root, FILE_NAME, "");
    }
    return true;
  }

  /** Whether the existing keys belong to a cluster whose bootstrap never finished. */
  boolean createdCa() throws IOException {
    return Files.exists(root.resolve(FILE_NAME))
        && Files.readString(root.resolve(FILE_NAME)).equals(CREATED_CA);
  }

  /** Records whether a new node has created a CA. */
  void createdCa(boolean created) throws IOException {
    if (Files.exists(root.resolve(FILE_NAME))) {
      DurableFileWriter.write(root, FILE_NAME, created ? CREATED_CA : "");
    }
  }

  /** Removes the marker, because the node has joined a cluster. */
  void clear() throws IOException {
    if (Files.exists(root.resolve(FILE_NAME))) {
      Files.deleteIfExists(root.resolve(FILE_NAME));
      DurableFileWriter.syncDirectory(root);
    }
  }
}
