package io.troupe.gateway.history;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * Makes a file or a tree of the live volume equal to a snapshot's, by copying back what differs.
 *
 * <p>A restore covers content, holes, symbolic links, special files, hard links within the tree,
 * extended attributes, ACLs, owners, modes, times and the quotas of directories. It first restores
 * the directories, then deletes, and only then copies, so that it needs little room under a quota.
 *
 * <p>A file is replaced atomically, with two exceptions in which it is written in place: if there
 * is no room for a second copy, and if it has other hard links that all existed in the snapshot.
 * The tree as a whole does not change atomically. Repeating an interrupted restore completes it.
 *
 * {@snippet :
 * VolumeFileSystem fs = client.openFileSystem("home").toCompletableFuture().join();
 * new SnapshotRestore(fs, fs.snapshots().reader(monday), Set.of(), System.out::println, System.err::println)
 *     .restore("/physics");
 * }
 */
public final class SnapshotRestore {
  /** If more files exceed a quota, later files are unlikely to make room for them. */
  private static final int MAX_POSTPONED = 10_000;

  /** Changes how a restore works. */
  public enum Option {
    /** Also delete the files that the snapshot does not have. */
    DELETE,
    /**
     * Also read the files whose size and times are unchanged. This finds the writes of a client
     * that crashed before it reported them.
     */
    COMPARE_CONTENT,
    /** Write only the differing blocks of a file, even if there is room for a second copy. */
    IN_PLACE,
    /** Report the actions, but change nothing. */
    DRY_RUN
  }

  /** A file for which a quota had no room at its turn. */
  private record Postponed(RestoreItem file, RestoreItem directory) {}

  private final InodeFileSystem fs;
  private final boolean isDryRun;
  private final Consumer<RestoreAction> listener;
  private final RestoreWalker walker;
  private final DirectoryRestorer directories;
  private final HardLinkNames linkNames;
  private final FileRestorer files;
  private final List<Postponed> postponed = Collections.synchronizedList(new ArrayList<>());
  private final LongAdder examinedPaths = new LongAdder();
  private final LongAdder failedFiles = new LongAdder();

  /**
   * Prepares one restore.
   *
   * @param fs the snapshot's volume, opened with an unrestricted key
   * @param listener receives each action, on the thread that calls {@link #restore}
   * @param warnings receives what the user may have to act on, on the same thread
   */
  public SnapshotRestore(
      VolumeFileSystem fs,
      SnapshotReader snapshot,
      Set<Option> options,
      Consumer<RestoreAction> listener,
      Consumer<String> warnings) {
    this.fs = fs;
    this.isDryRun = options.contains(Option.DRY_RUN);
    this.listener = listener;
    this.walker = new RestoreWalker(fs, snapshot);
    this.directories = new DirectoryRestorer(fs, walker, options, listener, warnings);
    this.linkNames = new HardLinkNames(fs, snapshot);
    this.files = new FileRestorer(fs, snapshot, linkNames, options);
  }

  /** Returns the number of paths compared so far. Any thread may call this. */
  public long examinedPaths() {
    return examinedPaths.sum();
  }

  /** Returns the bytes of file data written so far. Any thread may call this. */
  public long copiedBytes() {
    return files.copiedBytes();
  }

  /**
   * Restores a path and any missing directories above it. Blocks until the changes are durable.
   *
   * @param path from the volume's root; symbolic links in it are not followed
   * @throws FsException with the path that failed; ENOENT if the snapshot does not have the path. A
   *     damaged file is reported as {@link RestoreAction.Kind#FAIL}, and thrown as EIO only after
   *     the other files are restored
   */
  public void restore(String path) {
    Deque<RestoreItem> created = new ArrayDeque<>();
    RestoreItem item = walker.root();
    for (SnapshotEntryChange.Link link : walker.resolve(path)) {
      if (item.live().isEmpty()) {
        item = directories.create(item);
        created.push(item);
      } else if (item.liveDirectory().isEmpty()) {
        throw new FsException(
            Errno.ENOTDIR,
            "cannot restore "
                + FileNameTextEncoding.escape(path)
                + ": "
                + FileNameTextEncoding.escape(item.path())
                + " is no longer a directory; move it away, or restore it instead");
      }
      item = walker.child(item, link);
      examinedPaths.increment();
    }
    if (item.isDirectory()) {
      directories.restoreTree(
          item, file -> file.live().ifPresent(live -> linkNames.announce(file.wanted(), live)));
      restoreFilesBelow(walker.refreshed(item));
    } else {
      restoreFile(item).ifPresent(listener);
    }
    for (Postponed retry : postponed) {
      restoreFile(walker.refreshed(retry.file())).ifPresent(listener);
      directories.restoreAttributes(retry.directory());
    }
    created.forEach(directories::restoreAttributes);
    directories.restoreQuotas();
    if (!isDryRun) {
      BlockingCalls.await(fs.sync());
    }
    if (failedFiles.sum() > 0) {
      throw new FsException(
          Errno.EIO,
          "the restore is complete except for the paths marked as fail (%d); restore those from another snapshot or a backup"
              .formatted(failedFiles.sum()));
    }
  }

  private void restoreFilesBelow(RestoreItem directory) {
    if (!isDryRun && directory.liveDirectory().isEmpty()) {
      throw new FsException(
          Errno.ESTALE,
          FileNameTextEncoding.escape(directory.path())
              + " was removed during the restore; run the restore again");
    }
    walker.forEachBatch(
        directory,
        _ -> true,
        children -> {
          examinedPaths.add(children.size());
          BlockingCalls.mapConcurrently(
                  children.stream().filter(RestoreItem::isIndependent),
                  child -> restoreOrPostpone(child, directory))
              .forEachOrdered(action -> action.ifPresent(listener));
          for (RestoreItem child : children) {
            if (child.isDirectory()) {
              restoreFilesBelow(child);
            } else if (!child.isIndependent()) {
              restoreOrPostpone(child, directory).ifPresent(listener);
            }
          }
        });
    directories.restoreAttributes(directory);
  }

  /** Concurrent copies use quota only for a while, and a later file may shrink. */
  private Optional<RestoreAction> restoreOrPostpone(RestoreItem file, RestoreItem directory) {
    try {
      return restoreFile(file);
    } catch (FsException e) {
      if (e.errno() != Errno.EDQUOT || postponed.size() >= MAX_POSTPONED) {
        throw e;
      }
      postponed.add(new Postponed(file, directory));
      return Optional.empty();
    }
  }

  private Optional<RestoreAction> restoreFile(RestoreItem item) {
    if (item.liveDirectory().isPresent()) {
      return directories.makeWayFor(item)
          ? restoreFile(item.with(Optional.empty()))
          : Optional.of(item.action(RestoreAction.Kind.SKIP));
    }
    Optional<RestoreAction.Kind> kind =
        BlockingCalls.atPath(
            item.path(), () -> files.restore(item.wanted(), item.name(), item.live()));
    if (kind.equals(Optional.of(RestoreAction.Kind.FAIL))) {
      failedFiles.increment();
    }
    return kind.map(item::action);
  }
}
