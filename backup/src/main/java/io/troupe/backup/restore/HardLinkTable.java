package io.troupe.backup.restore;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.backup.Futures;
import io.troupe.gateway.fs.InodeFileSystem;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the restored files whose other names are still to come. When the table in memory is full,
 * each of its files gets a temporary name in the {@link WorkDirectory}: its inode number in the
 * backup. Not thread-safe.
 */
final class HardLinkTable {
  private record LinkedFile(CompletableFuture<OptionalLong> inode, int missingNames) {}

  private final InodeFileSystem fs;
  private final long workDirectory;
  private final int capacity;
  private final Map<Long, LinkedFile> files = new HashMap<>();
  private boolean hasSpilled;

  HardLinkTable(InodeFileSystem fs, long workDirectory, int capacity) {
    this.fs = fs;
    this.workDirectory = workDirectory;
    this.capacity = capacity;
  }

  /** Records a file under its first name; see {@link RestoredFile#inode}. */
  void add(Attributes saved, CompletableFuture<OptionalLong> inode) {
    if (saved.nlink() > 1) {
      files.put(saved.inode(), new LinkedFile(inode, saved.nlink() - 1));
    }
  }

  /** Returns the file for a further name; empty for a first name. */
  Optional<CompletableFuture<OptionalLong>> take(Attributes saved) {
    LinkedFile file = files.remove(saved.inode());
    if (file != null) {
      if (file.missingNames() > 1) {
        files.put(saved.inode(), new LinkedFile(file.inode(), file.missingNames() - 1));
      }
      return Optional.of(file.inode());
    }
    return hasSpilled && saved.nlink() > 1
        ? WorkDirectory.find(fs, workDirectory, nameOf(saved.inode()))
            .map(found -> CompletableFuture.completedFuture(OptionalLong.of(found.inode())))
        : Optional.empty();
  }

  /**
   * Empties a full table. A lost file is forgotten, and found to be lost again at its next name.
   */
  void spillIfFull(ChunkLoader loader) {
    if (files.size() < capacity) {
      return;
    }
    loader.awaitAll();
    files.forEach(
        (saved, file) ->
            Futures.join(file.inode())
                .ifPresent(
                    inode ->
                        loader.start(
                            () -> Futures.await(fs.link(inode, workDirectory, nameOf(saved))))));
    loader.awaitAll();
    files.clear();
    hasSpilled = true;
  }

  private static Name nameOf(long savedInode) {
    return Name.of(Long.toString(savedInode));
  }
}
