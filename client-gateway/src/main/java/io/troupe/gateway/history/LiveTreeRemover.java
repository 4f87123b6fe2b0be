package io.troupe.gateway.history;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.gateway.fs.InodeFileSystem;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * Deletes files of the live volume for a restore, and reports each. Files that disappear meanwhile
 * are no error.
 *
 * @param isMovedAway selects the directories that a dry run has only pretended to move
 */
record LiveTreeRemover(
    InodeFileSystem fs,
    boolean isDryRun,
    LongPredicate isMovedAway,
    Consumer<RestoreAction> listener) {
  private static final int PAGE_ENTRIES = 256;

  boolean isEmpty(Attributes directory) {
    DirectoryPage page = BlockingCalls.await(fs.readDirectory(directory.inode(), 0, PAGE_ENTRIES));
    return page.last() && page.entries().isEmpty();
  }

  void remove(String path, EntryLocation name, Attributes file) {
    if (file.isDirectory()) {
      removeEntries(path, file, Set.of());
    }
    listener.accept(unlink(path, name, file));
  }

  /** Removes all entries of a directory but the given ones. */
  void removeEntries(String path, Attributes directory, Set<Name> kept) {
    for (long after = 0; ; ) {
      long cookie = after;
      Optional<DirectoryPage> page =
          BlockingCalls.atPath(
              path,
              () ->
                  BlockingCalls.awaitIfExists(
                      fs.readDirectory(directory.inode(), cookie, PAGE_ENTRIES)));
      if (page.isEmpty()) {
        return;
      }
      List<DirectoryEntry> entries =
          page.get().entries().stream()
              .filter(e -> !kept.contains(e.name()) && !isMovedAway.test(e.attributes().inode()))
              .toList();
      for (DirectoryEntry entry : entries) {
        if (entry.attributes().isDirectory()) {
          removeEntries(EntryLocation.join(path, entry.name()), entry.attributes(), Set.of());
        }
      }
      BlockingCalls.mapConcurrently(
              entries.stream(),
              e ->
                  unlink(
                      EntryLocation.join(path, e.name()),
                      new EntryLocation(directory.inode(), e.name()),
                      e.attributes()))
          .forEachOrdered(listener);
      if (page.get().last()) {
        return;
      }
      after = page.get().next();
    }
  }

  private RestoreAction unlink(String path, EntryLocation name, Attributes file) {
    if (!isDryRun) {
      BlockingCalls.atPath(
          path,
          () ->
              BlockingCalls.awaitIfExists(
                  file.isDirectory()
                      ? fs.removeDirectory(name.directory(), name.name())
                      : fs.unlink(name.directory(), name.name())));
    }
    return new RestoreAction(RestoreAction.Kind.DELETE, file.type(), path, Optional.empty());
  }
}
