package io.troupe.node.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Tells a data directory that has never been in a cluster from one that has. The file {@code
 * first-start} is written before the store is made, and counts until {@link Peers} notes a cluster:
 * so a store without it is of a cluster, also where an early version has noted none, and a start
 * that broke off in between has decided nothing.
 */
final class FirstStart {
  private static final String NAME = "first-start";

  /** What the file says where this node has made an authority. */
  private static final String FOUNDS = "founds\n";

  private final Path root;

  FirstStart(Path root) {
    this.root = root;
  }

  /** Whether the node is new; to be asked before its store is opened. */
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

  /** Whether the keys that are there are of a cluster that has never begun. */
  boolean founds() throws IOException {
    return Files.exists(root.resolve(NAME)) && Files.readString(root.resolve(NAME)).equals(FOUNDS);
  }

  /** Notes that, where the node is new. */
  void founds(boolean does) throws IOException {
    if (Files.exists(root.resolve(NAME))) {
      DurableFile.write(root, NAME, does ? FOUNDS : "");
    }
  }

  /** The node is a member. */
  void end() throws IOException {
    if (Files.exists(root.resolve(NAME))) {
      Files.deleteIfExists(root.resolve(NAME));
      DurableFile.syncDirectory(root);
    }
  }
}
