package io.troupe.gateway.history;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.VolumeFileSystem;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Gives the live tree the directories of the snapshot, and deletes newer paths on request. */
final class DirectoryRestorer {
  private static final int OWNER_ONLY = 0700;

  private final InodeFileSystem fs;
  private final RestoreWalker walker;
  private final boolean deletes;
  private final boolean isDryRun;
  private final Consumer<RestoreAction> listener;
  private final AttributeRestorer attributes;
  private final LiveTreeRemover remover;
  private final DirectoryMover mover;
  private final DirectoryQuotaRestorer quotas;

  /** The directories for which a quota has no room before the deletions. */
  private final List<RestoreItem> postponed = new ArrayList<>();

  private Optional<Long> deletedBelow = Optional.empty();

  DirectoryRestorer(
      VolumeFileSystem fs,
      RestoreWalker walker,
      Set<SnapshotRestore.Option> options,
      Consumer<RestoreAction> listener,
      Consumer<String> warnings) {
    this.fs = fs;
    this.walker = walker;
    this.deletes = options.contains(SnapshotRestore.Option.DELETE);
    this.isDryRun = options.contains(SnapshotRestore.Option.DRY_RUN);
    this.listener = listener;
    this.attributes = new AttributeRestorer(fs);
    this.remover = new LiveTreeRemover(fs, isDryRun, walker::isPretendedMoved, listener);
    this.mover = new DirectoryMover(fs, walker, remover, isDryRun, warnings);
    this.quotas = new DirectoryQuotaRestorer(fs.quotas(), warnings);
  }

  /**
   * Restores the directories of a tree, without their attributes. All moves precede the deletions,
   * which would otherwise remove what is to be moved.
   *
   * @param linkedFiles receives at least the files that have several live names
   */
  void restoreTree(RestoreItem top, Consumer<RestoreItem> linkedFiles) {
    RestoreItem placed = place(top);
    deletedBelow = placed.live().filter(_ -> deletes).map(Attributes::inode);
    placeChildren(placed, linkedFiles);
    if (deletes) {
      deleteNewerPaths(placed);
      deletedBelow = Optional.empty();
      for (RestoreItem item : postponed) {
        placeChildren(place(walker.refreshed(item)), linkedFiles);
      }
    }
  }

  private void placeChildren(RestoreItem directory, Consumer<RestoreItem> linkedFiles) {
    walker.forEachBatch(
        directory,
        BlockingCalls.atPath(directory.path(), () -> walker.exceptPlainFiles(directory)),
        batch -> {
          for (RestoreItem child : batch) {
            if (child.isDirectory()) {
              placeOrPostpone(child).ifPresent(placed -> placeChildren(placed, linkedFiles));
            } else {
              linkedFiles.accept(child);
            }
          }
        });
  }

  private Optional<RestoreItem> placeOrPostpone(RestoreItem item) {
    // The move of an earlier item of the batch may have taken another directory from this name.
    boolean mayBeOutdated = item.live().filter(a -> a.inode() != item.inode()).isPresent();
    try {
      return Optional.of(place(mayBeOutdated ? walker.refreshed(item) : item));
    } catch (FsException e) {
      if (e.errno() != Errno.EDQUOT || deletedBelow.isEmpty()) {
        throw e;
      }
      postponed.add(item);
      return Optional.empty();
    }
  }

  /** Returns the item with its live directory. */
  private RestoreItem place(RestoreItem item) {
    Optional<Attributes> existing = item.liveDirectory();
    if (existing.filter(a -> a.inode() == item.inode()).isEmpty()) {
      Optional<String> oldPath =
          BlockingCalls.atPath(item.path(), () -> mover.moveBack(item, deletedBelow));
      if (oldPath.isPresent()) {
        listener.accept(
            new RestoreAction(RestoreAction.Kind.MOVE, FileType.DIRECTORY, item.path(), oldPath));
        return walker.refreshed(item);
      }
      if (existing.isEmpty()) {
        return create(item);
      }
      mover.pin(existing.get().inode());
      quotas.replaced(item);
    }
    if (!BlockingCalls.atPath(
        item.path(), () -> attributes.isEqual(item.wanted(), existing.orElseThrow()))) {
      listener.accept(item.action(RestoreAction.Kind.ATTRIBUTES));
    }
    return item;
  }

  /** Creates a directory, in place of any other kind of file. */
  RestoreItem create(RestoreItem item) {
    RestoreItem created =
        item.with(
            isDryRun
                ? Optional.empty()
                : Optional.of(BlockingCalls.atPath(item.path(), () -> makeDirectory(item))));
    listener.accept(
        item.action(
            item.live().isEmpty() ? RestoreAction.Kind.CREATE : RestoreAction.Kind.REPLACE));
    quotas.replaced(created);
    return created;
  }

  private Attributes makeDirectory(RestoreItem item) {
    EntryLocation name = item.name();
    if (item.live().isPresent()) {
      BlockingCalls.awaitIfExists(fs.unlink(name.directory(), name.name()));
    }
    Attributes wanted = item.wanted().attributes();
    Attributes created =
        BlockingCalls.await(
            fs.makeDirectory(
                name.directory(), name.name(), OWNER_ONLY, new Caller(wanted.uid(), wanted.gid())));
    int replicas = item.wanted().layout().newFileRedundancy();
    if (replicas > 0) {
      BlockingCalls.await(
          fs.setAttributes(created.inode(), AttributeChange.NONE.withNewFileReplicas(replicas)));
    }
    return created;
  }

  private void deleteNewerPaths(RestoreItem directory) {
    if (directory.liveDirectory().isEmpty()) {
      return;
    }
    Set<Name> subdirectories = new HashSet<>();
    Attributes live = directory.liveDirectory().orElseThrow();
    walker.forEachLiveEntry(
        live.inode(),
        entry -> {
          if (entry.attributes().isDirectory()) {
            subdirectories.add(entry.name());
          }
        });
    Set<Name> kept = new HashSet<>();
    walker.forEachBatch(
        directory,
        link -> {
          kept.add(link.name());
          return subdirectories.contains(link.name()) || walker.isPretendedMoved(link.inode());
        },
        batch -> batch.stream().filter(RestoreItem::isDirectory).forEach(this::deleteNewerPaths));
    remover.removeEntries(directory.path(), live, kept);
  }

  /** Removes the live directory that has a file's name. Returns false if it has to stay. */
  boolean makeWayFor(RestoreItem file) {
    Attributes directory = file.liveDirectory().orElseThrow();
    if (!deletes && !BlockingCalls.atPath(file.path(), () -> remover.isEmpty(directory))) {
      return false;
    }
    remover.remove(file.path(), file.name(), directory);
    return true;
  }

  /** Call this after the directory's entries are restored, because they change its times. */
  void restoreAttributes(RestoreItem directory) {
    if (!isDryRun) {
      BlockingCalls.atPath(
          directory.path(),
          () -> {
            Attributes live =
                BlockingCalls.await(fs.getAttributes(directory.live().orElseThrow().inode()));
            if (!attributes.isEqual(directory.wanted(), live)) {
              attributes.restore(directory.wanted(), live);
            }
            return Done.DONE;
          });
    }
  }

  void restoreQuotas() {
    quotas.finish(isDryRun, listener);
  }
}
