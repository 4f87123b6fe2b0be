package io.troupe.osd.replicaset;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directories of sets that this node has left. They are renamed before deletion, because the
 * node may rejoin a set.
 */
record OrphanedReplicaDirectories(List<Path> directories) {
  private static final Logger LOG = LoggerFactory.getLogger(OrphanedReplicaDirectories.class);
  private static final String PREFIX = "left-";

  /**
   * Finds and renames the orphaned directories.
   *
   * @param known sets of which the node is still a member
   */
  static OrphanedReplicaDirectories renameIn(Path sets, Set<Integer> known) throws IOException {
    List<Path> left = new ArrayList<>();
    if (!Files.isDirectory(sets)) {
      return new OrphanedReplicaDirectories(left);
    }
    try (DirectoryStream<Path> all = Files.newDirectoryStream(sets)) {
      for (Path copy : all) {
        String name = String.valueOf(copy.getFileName());
        if (name.startsWith(PREFIX)) {
          left.add(copy);
        } else if (name.matches("[0-9]{1,9}") && !known.contains(Integer.parseInt(name))) {
          left.add(
              Files.move(copy, sets.resolve(PREFIX + name + "-" + System.currentTimeMillis())));
        }
      }
    }
    return new OrphanedReplicaDirectories(left);
  }

  /** Deletes the directories, which may be slow. */
  void delete() {
    for (Path copy : directories) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(copy)) {
        for (Path file : files) {
          Files.delete(file);
        }
        Files.delete(copy);
        LOG.info("copy={} event=deleted", copy);
      } catch (IOException e) {
        LOG.warn("copy={} event=copy-not-deleted cause=\"{}\"", copy, e.toString());
      }
    }
  }
}
