package io.troupe.gateway.history;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Restores anything but a directory. Files with a single name may be restored concurrently. */
final class FileRestorer {
  /** Stands for an inode that a dry run has not created. */
  static final long NOT_CREATED = 0;

  private static final String TEMPORARY_PREFIX = ".troupe-restore-";
  private static final int OWNER_ONLY = 0600;
  private static final int ACCESS_BITS = 0777;

  /** From this size on, asking for the free space costs less than a copy that fails. */
  private static final long LARGE_FILE_BYTES = 16 << 20;

  private final InodeFileSystem fs;
  private final SnapshotReader reader;
  private final boolean isDryRun;
  private final boolean comparesContent;
  private final boolean prefersInPlace;
  private final HardLinkNames linkNames;
  private final FileContentRestorer content;
  private final AttributeRestorer attributes;

  /**
   * For each restored file with several names, the live inode that the other names must refer to.
   */
  private final Map<Long, Long> liveInodes = new ConcurrentHashMap<>();

  private final Set<Long> usedLiveInodes = ConcurrentHashMap.newKeySet();

  FileRestorer(
      InodeFileSystem fs,
      SnapshotReader reader,
      HardLinkNames linkNames,
      Set<SnapshotRestore.Option> options) {
    this.fs = fs;
    this.reader = reader;
    this.isDryRun = options.contains(SnapshotRestore.Option.DRY_RUN);
    this.comparesContent = options.contains(SnapshotRestore.Option.COMPARE_CONTENT);
    this.prefersInPlace = options.contains(SnapshotRestore.Option.IN_PLACE);
    this.linkNames = linkNames;
    this.content = new FileContentRestorer(fs);
    this.attributes = new AttributeRestorer(fs);
  }

  long copiedBytes() {
    return content.copiedBytes();
  }

  /**
   * Makes a name refer to a file like the snapshot's, and returns what that took.
   *
   * @param live what has the name now; no directory
   */
  Optional<RestoreAction.Kind> restore(
      SnapshotInode wanted, EntryLocation name, Optional<Attributes> live) {
    try {
      return makeEqual(wanted, name, live);
    } catch (FsException e) {
      if (e.errno() != Errno.EIO) {
        throw e;
      }
      // Damage costs one file. An outage ends the restore, which can then be repeated.
      reader.requireOnline(wanted);
      return Optional.of(RestoreAction.Kind.FAIL);
    }
  }

  private Optional<RestoreAction.Kind> makeEqual(
      SnapshotInode wanted, EntryLocation name, Optional<Attributes> live) {
    RestoreAction.Kind renewal =
        live.isEmpty() ? RestoreAction.Kind.CREATE : RestoreAction.Kind.REPLACE;
    Long restored = liveInodes.get(wanted.attributes().inode());
    if (restored != null) {
      if (live.isPresent() && live.get().inode() == restored) {
        return Optional.empty();
      }
      if (!link(wanted, restored, name)) {
        copy(wanted, name, live.isPresent());
      }
      return Optional.of(renewal);
    }
    if (live.isPresent() && mayChange(wanted, live.get())) {
      Attributes file = live.get();
      boolean hasContent = hasContent(wanted, file);
      if (hasContent && attributes.isEqual(wanted, file)) {
        remember(wanted, file.inode());
        return Optional.empty();
      }
      if (file.nlink() == 1
          ? hasContent
          : (hasContent || file.isRegular()) && linkNames.hasOnlyOldNames(wanted, file)) {
        return Optional.of(updateInPlace(wanted, file, hasContent));
      }
      if (file.nlink() == 1 && mayOverwrite(wanted, file)) {
        return Optional.of(replaceOrOverwrite(wanted, name, file));
      }
    } else if (live.isPresent() && isIntactLink(wanted, live.get())) {
      usedLiveInodes.add(live.get().inode());
      remember(wanted, live.get().inode());
      return Optional.empty();
    }
    remember(wanted, relink(wanted, name).orElseGet(() -> copy(wanted, name, live.isPresent())));
    return Optional.of(renewal);
  }

  /** Another user's file must not receive the content, because that user may have it open. */
  private static boolean mayOverwrite(SnapshotInode wanted, Attributes live) {
    return live.isRegular()
        && (live.inode() == wanted.attributes().inode() || live.uid() == wanted.attributes().uid());
  }

  /** Replaces a file with a single name atomically, if there is room for a second copy. */
  private RestoreAction.Kind replaceOrOverwrite(
      SnapshotInode wanted, EntryLocation name, Attributes live) {
    Optional<Long> original = relink(wanted, name);
    long bytes = wanted.attributes().sizeBytes();
    if (original.isEmpty()
        && (prefersInPlace
            || (bytes >= LARGE_FILE_BYTES
                && BlockingCalls.await(fs.statistics(live.inode())).freeBytes() < bytes))) {
      return updateInPlace(wanted, live, false);
    }
    try {
      remember(wanted, original.orElseGet(() -> copy(wanted, name, true)));
      return RestoreAction.Kind.REPLACE;
    } catch (FsException e) {
      if (e.errno() != Errno.EDQUOT && e.errno() != Errno.ENOSPC) {
        throw e;
      }
      return updateInPlace(wanted, live, false);
    }
  }

  /**
   * A change shows under all names of a file, so it must spare unrelated files and newer hard
   * links. An equal number of names does not exclude those; see {@link HardLinkNames}.
   */
  private boolean mayChange(SnapshotInode wanted, Attributes live) {
    return live.type() == wanted.attributes().type()
        && !usedLiveInodes.contains(live.inode())
        && (live.nlink() == 1
            || (live.inode() == wanted.attributes().inode()
                && live.nlink() <= wanted.attributes().nlink()));
  }

  /** Whether a live file with several names can stand for a snapshot's file, without any change. */
  private boolean isIntactLink(SnapshotInode wanted, Attributes live) {
    return (wanted.attributes().nlink() > 1 || live.inode() == wanted.attributes().inode())
        && live.nlink() > 0
        && !usedLiveInodes.contains(live.inode())
        && attributes.isEqual(wanted, live)
        && hasContent(wanted, live);
  }

  private boolean hasContent(SnapshotInode wanted, Attributes live) {
    return (!comparesContent && AttributeRestorer.isUntouched(wanted, live))
        || switch (live.type()) {
          case REGULAR -> content.isEqual(new SnapshotFile(reader, wanted), live);
          case SYMLINK ->
              Arrays.equals(
                  wanted.target().orElseThrow(), BlockingCalls.await(fs.readLink(live.inode())));
          case FIFO, SOCKET, CHARACTER_DEVICE, BLOCK_DEVICE, DIRECTORY ->
              live.rdev() == wanted.attributes().rdev();
        };
  }

  private RestoreAction.Kind updateInPlace(
      SnapshotInode wanted, Attributes live, boolean hasContent) {
    if (!isDryRun) {
      if (!hasContent) {
        // While the content is mixed, only those may open the file whom both modes allow.
        int mode = live.mode() & wanted.attributes().mode() & ACCESS_BITS;
        if (mode != (live.mode() & FileType.PERMISSION_MASK)) {
          BlockingCalls.await(fs.setAttributes(live.inode(), AttributeChange.NONE.withMode(mode)));
        }
        content.overwrite(new SnapshotFile(reader, wanted), live);
      }
      attributes.restore(wanted, live);
    }
    remember(wanted, live.inode());
    return hasContent ? RestoreAction.Kind.ATTRIBUTES : RestoreAction.Kind.OVERWRITE;
  }

  private void remember(SnapshotInode wanted, long liveInode) {
    if (wanted.attributes().nlink() > 1) {
      liveInodes.put(wanted.attributes().inode(), liveInode);
      usedLiveInodes.add(liveInode);
    }
  }

  /** Links to the original file, if that is unchanged under another name. */
  private Optional<Long> relink(SnapshotInode wanted, EntryLocation name) {
    long inode = wanted.attributes().inode();
    boolean isIntact =
        wanted.attributes().nlink() > 1
            && BlockingCalls.awaitIfExists(fs.getAttributes(inode))
                .filter(original -> isIntactLink(wanted, original))
                .isPresent();
    return isIntact && link(wanted, inode, name) ? Optional.of(inode) : Optional.empty();
  }

  /** Returns false if the boundary of a directory quota forbids the link. */
  private boolean link(SnapshotInode wanted, long inode, EntryLocation name) {
    if (isDryRun) {
      return true;
    }
    Name temporary = temporaryName(wanted);
    Result<Attributes> linked =
        createTemporary(
            name.directory(), temporary, () -> fs.link(inode, name.directory(), temporary));
    if (linked instanceof Result.Failed<Attributes> f && f.errno() == Errno.EXDEV) {
      return false;
    }
    linked.orThrow();
    publish(temporary, name, () -> {});
    return true;
  }

  /**
   * Builds the file under a temporary name, so that no reader sees a part of it. Returns its inode.
   *
   * @param replaces whether the name is in use; a crash must then leave the old or the new content
   */
  private long copy(SnapshotInode wanted, EntryLocation name, boolean replaces) {
    if (isDryRun) {
      return NOT_CREATED;
    }
    Attributes a = wanted.attributes();
    Caller owner = new Caller(a.uid(), a.gid());
    long directory = name.directory();
    Name temporary = temporaryName(wanted);
    if (a.isRegular()) {
      OpenedFile file =
          createTemporary(
                  directory,
                  temporary,
                  () -> fs.create(directory, temporary, OWNER_ONLY, owner, true, false))
              .orThrow();
      publish(
          temporary,
          name,
          () -> {
            content.fill(new SnapshotFile(reader, wanted), file, replaces);
            attributes.restore(wanted, file.attributes());
          });
      return file.attributes().inode();
    }
    Attributes created =
        createTemporary(
                directory,
                temporary,
                () ->
                    a.type() == FileType.SYMLINK
                        ? fs.makeSymlink(directory, temporary, wanted.target().orElseThrow(), owner)
                        : fs.makeNode(
                            directory, temporary, a.type().bits() | OWNER_ONLY, a.rdev(), owner))
            .orThrow();
    publish(temporary, name, () -> attributes.restore(wanted, created));
    return created.inode();
  }

  /** The name is the same in each run, so that a run removes what an interrupted one has left. */
  private static Name temporaryName(SnapshotInode wanted) {
    return Name.of(TEMPORARY_PREFIX + wanted.attributes().inode());
  }

  private <T> Result<T> createTemporary(
      long directory, Name temporary, Supplier<CompletionStage<Result<T>>> create) {
    Result<T> created = BlockingCalls.resultOf(create.get());
    if (created instanceof Result.Failed<T> f && f.errno() == Errno.EEXIST) {
      BlockingCalls.await(fs.unlink(directory, temporary));
      return BlockingCalls.resultOf(create.get());
    }
    return created;
  }

  /** Completes a temporary file and renames it, or removes it after a failure. */
  private void publish(Name temporary, EntryLocation name, Runnable complete) {
    try {
      complete.run();
      BlockingCalls.await(
          fs.rename(
              name.directory(), temporary, name.directory(), name.name(), RenameMode.REPLACE));
    } catch (FsException e) {
      BlockingCalls.resultOf(fs.unlink(name.directory(), temporary));
      throw e;
    }
  }
}
