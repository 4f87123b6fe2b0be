package io.troupe.backup.mount;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.backup.BackupException;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogInode;
import io.troupe.backup.catalog.CatalogItem;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.Repository;
import io.troupe.gateway.fs.FileLocks;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.fs.VolumeStatistics;
import io.troupe.gateway.io.Timer;
import java.lang.foreign.MemorySegment;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A read-only file system whose root has one directory for each backup, and the symbolic link
 * {@code latest}.
 */
public final class BackupFileSystem implements ReadOnlyFileSystem {
  private static final Logger LOG = LoggerFactory.getLogger(BackupFileSystem.class);
  private static final long ROOT = FileId.ROOT_INODE;
  private static final long LATEST = 16;
  private static final Name LATEST_NAME = Name.of(ManifestStore.LATEST);
  private static final long LATEST_COOKIE = 16;

  private final Repository repository;
  private final MountedBackups backups;
  private final ChunkCache chunks;
  private final FileLocks locks;
  private final Map<Long, Long> openInodes = new ConcurrentHashMap<>();
  private final AtomicLong lastHandle = new AtomicLong();

  /**
   * Reads the list of backups, and fails with a {@link BackupException} if that is not possible.
   */
  public BackupFileSystem(Repository repository, InstantSource clock, Timer timer) {
    this.repository = repository;
    this.backups = new MountedBackups(repository, clock);
    this.chunks = new ChunkCache(repository);
    this.locks = FileLocks.localOnly(timer);
    backups.refresh();
  }

  private <T> CompletionStage<Result<T>> call(Supplier<T> operation) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return Result.ok(retryAfterPrune(operation));
          } catch (FsException e) {
            return Result.failed(e.errno(), e.detail());
          } catch (BackupException e) {
            LOG.warn("event=backup-read-failed cause=\"{}\"", e.getMessage());
            return Result.failed(Errno.EIO, String.valueOf(e.getMessage()));
          }
        },
        Thread::startVirtualThread);
  }

  private <T> T retryAfterPrune(Supplier<T> operation) {
    try {
      return operation.get();
    } catch (BackupException e) {
      backups.refresh();
      return operation.get();
    }
  }

  private CatalogInode saved(long inode) {
    if (inode == ROOT || inode == LATEST) {
      return synthetic(inode);
    }
    MountedBackups.Location at = backups.locate(inode);
    return backups
        .catalog(at.sequence())
        .inode(at.inode())
        .orElseThrow(() -> new FsException(Errno.ENOENT, ""));
  }

  private CatalogInode synthetic(long inode) {
    List<MountedBackups.Backup> all = backups.list();
    FileTime time = all.isEmpty() ? FileTime.EPOCH : all.getLast().time();
    byte[] target = inode == ROOT || all.isEmpty() ? new byte[0] : all.getLast().name().bytes();
    int mode = inode == ROOT ? FileType.DIRECTORY.bits() | 0555 : FileType.SYMLINK.bits() | 0777;
    return new CatalogInode(
        new Attributes(
            inode,
            mode,
            inode == ROOT ? 2 + all.size() : 1,
            0,
            0,
            0,
            target.length,
            0,
            time,
            time,
            time),
        ROOT,
        0,
        target,
        List.of());
  }

  private Attributes attributes(long inode) {
    return renumbered(saved(inode).attributes(), inode);
  }

  private static Attributes renumbered(Attributes a, long inode) {
    return new Attributes(
        inode,
        a.mode(),
        a.nlink(),
        a.uid(),
        a.gid(),
        a.rdev(),
        a.sizeBytes(),
        0,
        a.atime(),
        a.mtime(),
        a.ctime(),
        a.btime());
  }

  private long rootOf(MountedBackups.Backup backup) {
    return backups.numberOf(backup.id().sequence(), ROOT);
  }

  private long parentOf(long directory) {
    if (directory == ROOT) {
      return ROOT;
    }
    MountedBackups.Location at = backups.locate(directory);
    return at.inode() == ROOT ? ROOT : backups.numberOf(at.sequence(), saved(directory).parent());
  }

  private Optional<Long> find(long directory, Name name) {
    if (name.isDots()) {
      return Optional.of(name.length() == 1 ? directory : parentOf(directory));
    }
    if (directory == ROOT) {
      List<MountedBackups.Backup> all = backups.list();
      return name.equals(LATEST_NAME) && !all.isEmpty()
          ? Optional.of(LATEST)
          : all.stream().filter(backup -> backup.name().equals(name)).findAny().map(this::rootOf);
    }
    MountedBackups.Location at = backups.locate(directory);
    return backups
        .catalog(at.sequence())
        .lookup(at.inode(), name)
        .map(inode -> backups.numberOf(at.sequence(), inode));
  }

  @Override
  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    return call(
        () -> attributes(find(parent, name).orElseThrow(() -> new FsException(Errno.ENOENT, ""))));
  }

  @Override
  public CompletionStage<Result<Attributes>> getAttributes(long inode) {
    return call(() -> attributes(inode));
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    return call(
        () ->
            inode == ROOT
                ? listBackups(afterCookie, maxEntries)
                : list(inode, afterCookie, maxEntries));
  }

  private DirectoryPage listBackups(long afterCookie, int maxEntries) {
    List<MountedBackups.Backup> all = backups.list();
    List<DirectoryEntry> entries = new ArrayList<>();
    if (afterCookie < LATEST_COOKIE && !all.isEmpty()) {
      entries.add(new DirectoryEntry(LATEST_NAME, LATEST_COOKIE, attributes(LATEST)));
    }
    for (MountedBackups.Backup backup : all) {
      long cookie = LATEST_COOKIE + backup.id().sequence();
      if (cookie <= afterCookie) {
        continue;
      }
      if (entries.size() == maxEntries) {
        return new DirectoryPage(entries, ROOT, false);
      }
      try {
        entries.add(new DirectoryEntry(backup.name(), cookie, attributes(rootOf(backup))));
      } catch (DamagedFileException e) { // One damaged backup must not hide the others.
        LOG.warn("event=backup-not-listed backup={} cause=\"{}\"", backup.name(), e.getMessage());
        backups.refresh();
      }
    }
    return new DirectoryPage(entries, ROOT, true);
  }

  private DirectoryPage list(long directory, long afterCookie, int maxEntries) {
    MountedBackups.Location at = backups.locate(directory);
    Catalog catalog = backups.catalog(at.sequence());
    List<DirectoryEntry> entries = new ArrayList<>();
    Iterator<CatalogItem> items = catalog.entries(at.inode(), afterCookie + 1);
    boolean isRefreshed = false;
    while (entries.size() < maxEntries && items.hasNext()) {
      CatalogItem item = items.next();
      SnapshotEntryChange.Link link = item.asEntry();
      long number = backups.numberOf(at.sequence(), link.inode());
      Optional<Attributes> attributes;
      try {
        attributes =
            catalog.inode(link.inode()).map(child -> renumbered(child.attributes(), number));
      } catch (DamagedFileException e) {
        if (!isRefreshed) {
          backups.refresh();
          isRefreshed = true;
        }
        if (!backups.catalog(at.sequence()).equals(catalog)) {
          throw e; // A prune has moved the leaf, and the caller tries again.
        }
        attributes = Optional.of(unreadableFile(number));
      }
      attributes.ifPresent(
          a -> entries.add(new DirectoryEntry(link.name(), item.key().position(), a)));
    }
    return new DirectoryPage(entries, parentOf(directory), !items.hasNext());
  }

  /** Stands for a damaged inode in a listing, so that only an access to that name fails. */
  private static Attributes unreadableFile(long inode) {
    FileTime time = FileTime.EPOCH;
    return new Attributes(inode, FileType.REGULAR.bits(), 1, 0, 0, 0, 0, 0, time, time, time);
  }

  @Override
  public CompletionStage<Result<byte[]>> readLink(long inode) {
    return call(() -> saved(inode).target());
  }

  @Override
  public CompletionStage<Result<byte[]>> getXattr(long inode, Name name) {
    return call(
        () ->
            saved(inode).xattrs().stream()
                .filter(xattr -> xattr.name().equals(name))
                .findAny()
                .orElseThrow(() -> new FsException(Errno.ENODATA, ""))
                .value());
  }

  @Override
  public CompletionStage<Result<List<Name>>> listXattrs(long inode) {
    return call(() -> saved(inode).xattrs().stream().map(SnapshotInode.Xattr::name).toList());
  }

  @Override
  public CompletionStage<Result<OpenedFile>> open(long inode, boolean truncate) {
    return truncate
        ? AsyncResultCombinators.failed(Errno.EROFS)
        : call(
            () -> {
              OpenedFile file = new OpenedFile(lastHandle.incrementAndGet(), attributes(inode));
              openInodes.put(file.handle(), inode);
              return file;
            });
  }

  @Override
  public CompletionStage<Result<Done>> release(long handle) {
    openInodes.remove(handle);
    return AsyncResultCombinators.done();
  }

  private BackedUpFile file(long inode) {
    MountedBackups.Location at = backups.locate(inode);
    return new BackedUpFile(
        backups.catalog(at.sequence()), at.inode(), saved(inode).attributes().sizeBytes(), chunks);
  }

  private BackedUpFile openFile(long handle) {
    return file(
        Optional.ofNullable(openInodes.get(handle))
            .orElseThrow(() -> new FsException(Errno.EBADF, "")));
  }

  @Override
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    return call(() -> openFile(handle).read(offset, destination));
  }

  @Override
  public CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole) {
    return call(() -> openFile(handle).seek(offset, hole));
  }

  @Override
  public CompletionStage<Result<Long>> allocatedBytes(Attributes file) {
    return call(() -> file(file.inode()).allocatedBytes());
  }

  @Override
  public FileLocks locks() {
    return locks;
  }

  @Override
  public CompletionStage<Result<VolumeStatistics>> statistics() {
    return AsyncResultCombinators.ok(new VolumeStatistics(0, 0, 0, 0));
  }

  @Override
  public CompletionStage<Result<String>> describe(long inode) {
    return AsyncResultCombinators.ok("in a backup in " + repository + "\n");
  }
}
