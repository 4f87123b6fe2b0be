package io.troupe.node.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Distinguishes a data directory that has never been in a cluster from one that has. The file
 * {@code first-start} is written before the store is created, and applies until {@link Peers}
 * records a cluster. A store without the file therefore belongs to a cluster, even if an early
 * version recorded none, and an interrupted first start commits to nothing.
 */
final class FirstStart {
  private static final String NAME = "first-start";

  /** The file's content if this node has created a CA. */
  private static final String FOUNDS = "founds\n";

  private final Path root;

  FirstStart(Path root) {
    this.root = root;
  }

  /**
   * Returns whether the node is new, and writes the marker if so. Call it before the store is
   * opened.
   */
  boolean begin() throws IOException {
    if (Peers.wasMember(root)) {
      end();
      return false;
    }
    if (Files.notExists(root.resolve(NAME))) {
      if (DataDirectory.hasStore(root)) {
        return false;
      }
      DurableFile.write(root, NAME, "");
    }
    return true;
  }

  /** Whether the existing keys belong to a cluster whose bootstrap never finished. */
  boolean founds() throws IOException {
    return Files.exists(root.resolve(NAME)) && Files.readString(root.resolve(NAME)).equals(FOUNDS);
  }

  /** Records whether a new node has created a CA. */
  void founds(boolean does) throws IOException {
    if (Files.exists(root.resolve(NAME))) {
      DurableFile.write(root, NAME, does ? FOUNDS : "");
    }
  }

  /** Removes the marker, because the node has joined a cluster. */
  void end() throws IOException {
    if (Files.exists(root.resolve(NAME))) {
      Files.deleteIfExists(root.resolve(NAME));
      DurableFile.syncDirectory(root);
    }
  }
}
