package io.troupe.gateway.history;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.RenameMode;
import io.troupe.gateway.fs.VolumeFileSystem;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Moves a directory that was renamed after the snapshot back to its old path. Unlike a copy, it
 * keeps its quota, its access keys, its {@code .snapshots} and its place in backups.
 *
 * <p>A move takes the directory away from its new path, and the restore then overwrites its later
 * edits. A directory is therefore moved only if the restore would otherwise delete it, or if it has
 * a quota or a key. In the second case, a new snapshot preserves the later edits.
 */
final class DirectoryMover {
  private static final Name PARENT = Name.of("..");
  private static final DateTimeFormatter SNAPSHOT_NAME =
      DateTimeFormatter.ofPattern("'before-restore-'uuuu-MM-dd_HH-mm-ss.SSS")
          .withZone(ZoneOffset.UTC);

  /** A quota's boundary, a cycle, or a concurrent change forbids the move. */
  private static final Set<Errno> NOT_MOVABLE =
      Set.of(Errno.EXDEV, Errno.EINVAL, Errno.ENOTEMPTY, Errno.EEXIST, Errno.ENOENT, Errno.EMLINK);

  private final VolumeFileSystem fs;
  private final RestoreWalker walker;
  private final LiveTreeRemover remover;
  private final boolean isDryRun;
  private final Consumer<String> warnings;

  /** The names of the subdirectories in the directories that were listed so far. */
  private final Map<Long, Name> names = new HashMap<>();

  /** Live directories that already stand for another directory of the snapshot. */
  private final Set<Long> pinned = new HashSet<>();

  private boolean hasTakenSnapshot;

  DirectoryMover(
      VolumeFileSystem fs,
      RestoreWalker walker,
      LiveTreeRemover remover,
      boolean isDryRun,
      Consumer<String> warnings) {
    this.fs = fs;
    this.walker = walker;
    this.remover = remover;
    this.isDryRun = isDryRun;
    this.warnings = warnings;
  }

  void pin(long directory) {
    pinned.add(directory);
  }

  /**
   * Moves the item's original directory back, if it exists and may be moved. Only a file or an
   * empty directory gives way to it.
   *
   * @param deletedBelow the live directory below which the restore deletes newer paths, if any
   * @return the path that the directory had
   */
  Optional<String> moveBack(RestoreItem item, Optional<Long> deletedBelow) {
    Optional<Attributes> survivor = BlockingCalls.awaitIfExists(fs.getAttributes(item.inode()));
    if (survivor.filter(a -> a.nlink() > 0).isEmpty() || pinned.contains(item.inode())) {
      return Optional.empty();
    }
    List<Long> upwards = upwardsFrom(item.inode());
    boolean wouldBeDeleted = deletedBelow.filter(upwards::contains).isPresent();
    if (!(wouldBeDeleted || survivor.get().trees().contains(item.inode()))
        || !item.liveDirectory().map(remover::isEmpty).orElse(true)) {
      return Optional.empty();
    }
    String oldPath = "/";
    for (int i = upwards.size() - 2; i >= 0; i--) {
      oldPath = EntryLocation.join(oldPath, nameOf(upwards.get(i), upwards.get(i + 1)));
    }
    if (isDryRun) {
      walker.pretendMoved(item.inode());
      return Optional.of(oldPath);
    }
    if (!wouldBeDeleted) {
      preserveLaterEdits();
    }
    return move(item, upwards.get(1)) ? Optional.of(oldPath) : Optional.empty();
  }

  private boolean move(RestoreItem item, long oldParent) {
    Name oldName = nameOf(item.inode(), oldParent);
    EntryLocation name = item.name();
    if (item.live().isPresent() && item.liveDirectory().isEmpty()) {
      BlockingCalls.await(fs.unlink(name.directory(), name.name()));
    }
    Result<Done> moved =
        BlockingCalls.resultOf(
            fs.rename(oldParent, oldName, name.directory(), name.name(), RenameMode.REPLACE));
    if (moved instanceof Result.Failed<Done> f && NOT_MOVABLE.contains(f.errno())) {
      return false;
    }
    moved.orThrow();
    return true;
  }

  private void preserveLaterEdits() {
    if (!hasTakenSnapshot) {
      String name = SNAPSHOT_NAME.format(fs.clock().instant());
      BlockingCalls.await(fs.snapshots().create(name, SnapshotInfo.Origin.MANUAL));
      hasTakenSnapshot = true;
      warnings.accept(
          "renamed directories with a quota or key are moved back; their later edits are in the new snapshot "
              + name
              + ", which you can remove");
    }
  }

  /** Returns a live directory and all directories above it. */
  private List<Long> upwardsFrom(long directory) {
    List<Long> all = new ArrayList<>(List.of(directory));
    while (all.getLast() != FileId.ROOT_INODE) {
      all.add(BlockingCalls.await(fs.lookup(all.getLast(), PARENT)).inode());
    }
    return all;
  }

  private Name nameOf(long directory, long parent) {
    Name known = names.get(directory);
    if (known != null
        && BlockingCalls.awaitIfExists(fs.lookup(parent, known))
            .filter(a -> a.inode() == directory)
            .isPresent()) {
      return known;
    }
    names.remove(directory);
    walker.forEachLiveEntry(
        parent,
        entry -> {
          if (entry.attributes().isDirectory()) {
            names.put(entry.attributes().inode(), entry.name());
          }
        });
    return Optional.ofNullable(names.get(directory))
        .orElseThrow(
            () ->
                new FsException(
                    Errno.EBUSY, "another client is moving the directory; run the restore again"));
  }
}
