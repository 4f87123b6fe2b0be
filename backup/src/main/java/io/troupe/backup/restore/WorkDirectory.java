package io.troupe.backup.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.XattrMode;
import io.troupe.backup.BackupException;
import io.troupe.backup.Futures;
import io.troupe.backup.repository.RepositoryLock;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A directory in the root of an incomplete volume. It holds a locked file, which keeps a second
 * restore out, and the links of {@link HardLinkTable}. The lock ends with the client.
 */
final class WorkDirectory {
  private static final Name LOCK = Name.of("lock");
  private static final Name HOLDER = Name.of("trusted.troupe.holder");
  private static final int PAGE_ENTRIES = 1024;

  private final InodeFileSystem fs;
  private final Name name;
  private final long inode;
  private final long lockHandle;

  /** Creates or takes over the directory; fails if another restore is using it. */
  WorkDirectory(InodeFileSystem fs, String repositoryId) {
    this.fs = fs;
    this.name = Name.of(".troupe-restore-" + repositoryId);
    this.inode =
        find(fs, fs.root(), name)
            .orElseGet(() -> Futures.await(fs.makeDirectory(fs.root(), name, 0700, Caller.ROOT)))
            .inode();
    this.lockHandle = lock();
  }

  /** Looks up a name that may not exist. */
  static Optional<Attributes> find(InodeFileSystem fs, long parent, Name name) {
    Result<Attributes> found = Futures.join(fs.lookup(parent, name));
    return found instanceof Result.Failed<Attributes> failed && failed.errno() == Errno.ENOENT
        ? Optional.empty()
        : Optional.of(found.orThrow());
  }

  long inode() {
    return inode;
  }

  private long lock() {
    String machine = RepositoryLock.machineId() + ".";
    // The cluster keeps the lock of a killed process for a minute, but a new file has none.
    if (find(fs, inode, LOCK).filter(file -> hasDeadHolder(file, machine)).isPresent()) {
      Futures.await(fs.unlink(inode, LOCK));
    }
    OpenedFile file = Futures.await(fs.create(inode, LOCK, 0600, Caller.ROOT, false, false));
    long handle = file.handle();
    Lock lock = new Lock(new LockOwner(0, handle, true), handle, true, 0, Long.MAX_VALUE, 0);
    Result<Boolean> locked =
        Futures.join(fs.locks().lock(file.attributes().inode(), lock, false, handle));
    if (locked instanceof Result.Failed<Boolean> failed && failed.errno() == Errno.EAGAIN) {
      Futures.await(fs.release(handle));
      throw new BackupException(
          "another restore is writing to this volume, or was killed less than a minute ago");
    }
    var unused = locked.orThrow();
    byte[] holder = (machine + ProcessHandle.current().pid()).getBytes(UTF_8);
    Futures.await(fs.setXattr(file.attributes().inode(), HOLDER, holder, XattrMode.SET));
    return handle;
  }

  private boolean hasDeadHolder(Attributes file, String machine) {
    if (Futures.join(fs.getXattr(file.inode(), HOLDER))
        instanceof Result.Ok<byte[]>(byte[] bytes)) {
      String holder = new String(bytes, UTF_8);
      return holder.startsWith(machine)
          && !Files.exists(Path.of("/proc", holder.substring(machine.length())));
    }
    return false;
  }

  /** Removes everything but the lock file. */
  void removeLinks(ChunkLoader loader) {
    DirectoryPage page;
    long cookie = 0;
    do {
      page = Futures.await(fs.readDirectory(inode, cookie, PAGE_ENTRIES));
      for (DirectoryEntry entry : page.entries()) {
        if (!entry.name().equals(LOCK)) {
          loader.start(() -> Futures.await(fs.unlink(inode, entry.name())));
        }
      }
      cookie = page.next();
    } while (!page.last());
    loader.awaitAll();
  }

  /** Releases the lock, and removes the directory, which must have no links. */
  void remove() {
    Futures.await(fs.unlink(inode, LOCK));
    Futures.await(fs.release(lockHandle));
    Futures.await(fs.removeDirectory(fs.root(), name));
  }
}
