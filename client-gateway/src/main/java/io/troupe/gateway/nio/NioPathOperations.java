package io.troupe.gateway.nio;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.NotLinkException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;

/** The path-based namespace operations of a volume. */
final class NioPathOperations {
  /** Bounds the retries if another client replaces a file between lookup and open. */
  private static final int OPEN_ATTEMPTS = 10;

  private final InodeFileSystem fs;
  private final FileCreationDefaults creationDefaults;

  /** Waits for the writes to an inode that streams and channels have in flight. */
  private final LongConsumer awaitWrites;

  NioPathOperations(
      InodeFileSystem fs, FileCreationDefaults creationDefaults, LongConsumer awaitWrites) {
    this.awaitWrites = awaitWrites;
    this.fs = fs;
    this.creationDefaults = creationDefaults;
  }

  InodeFileSystem inodes() {
    return fs;
  }

  FileCreationDefaults creationDefaults() {
    return creationDefaults;
  }

  // ---- lookup

  NioPathResolver.ResolvedPath find(TroupePath path, boolean follow) throws IOException {
    return NioPathResolver.resolve(fs, path, follow);
  }

  Attributes attributes(TroupePath path, boolean follow) throws IOException {
    return find(path, follow)
        .attributes()
        .orElseThrow(() -> new NoSuchFileException(path.toString()));
  }

  /**
   * Resolves a path that must exist. As in the JDK, a path below a regular file counts as missing.
   */
  NioPathResolver.ResolvedPath existing(TroupePath path, boolean follow) throws IOException {
    Optional<NioPathResolver.ResolvedPath> found;
    try {
      found = Optional.of(find(path, follow)).filter(f -> f.attributes().isPresent());
    } catch (NotDirectoryException e) {
      found = Optional.empty();
    }
    return found.orElseThrow(() -> new NoSuchFileException(path.toString()));
  }

  void checkAccess(TroupePath path, List<AccessMode> modes) throws IOException {
    Attributes a = existing(path, true).attributes().orElseThrow();
    boolean executes = modes.contains(AccessMode.EXECUTE);
    if (executes && !a.isDirectory() && (a.mode() & 0111) == 0) {
      throw NioErrorMapper.of(Errno.EACCES, "", path);
    }
    if (modes.contains(AccessMode.WRITE) && !SnapshotInodeNumbers.isLive(a.inode())) {
      throw NioErrorMapper.of(Errno.EROFS, "", path);
    }
    if (!fs.isRestricted()) {
      return; // asking would only add an open to the audit log
    }
    if (executes && a.isDirectory()) {
      NioErrorMapper.value(fs.lookup(a.inode(), Name.of(".")), path);
    }
    // The cluster treats executing a file as reading it.
    boolean reads = modes.contains(AccessMode.READ) || (executes && !a.isDirectory());
    int rights =
        (reads ? PermissionBits.READ : 0)
            | (modes.contains(AccessMode.WRITE) ? PermissionBits.WRITE : 0);
    if (rights != 0) {
      NioErrorMapper.value(fs.mayOpen(a.inode(), creationDefaults.caller().uid(), rights), path);
    }
  }

  TroupePath realPath(TroupePath path, boolean follow) throws IOException {
    NioPathResolver.ResolvedPath resolvedPath = find(path, follow);
    if (resolvedPath.attributes().isEmpty()) {
      throw new NoSuchFileException(path.toString());
    }
    return TroupePath.absolute(path.fileSystem(), resolvedPath.realPath());
  }

  TroupePath readLink(TroupePath link) throws IOException {
    Attributes a = attributes(link, false);
    if (a.type() != FileType.SYMLINK) {
      throw new NotLinkException(link.toString());
    }
    return TroupePath.of(link.fileSystem(), NioErrorMapper.value(fs.readLink(a.inode()), link));
  }

  // ---- creation

  /** Resolves the path for a new entry. Fails with EEXIST if it exists. */
  private NioPathResolver.ResolvedPath requireAbsent(TroupePath path) throws IOException {
    NioPathResolver.ResolvedPath place = find(path, false);
    if (place.attributes().isPresent()) {
      throw NioErrorMapper.of(Errno.EEXIST, "", path);
    }
    return place;
  }

  void makeDirectory(TroupePath path, int mode) throws IOException {
    NioPathResolver.ResolvedPath place = requireAbsent(path);
    NioErrorMapper.value(
        fs.makeDirectory(place.directory(), place.name(), mode, creationDefaults.caller()), path);
  }

  void makeSymlink(TroupePath path, byte[] target) throws IOException {
    NioPathResolver.ResolvedPath place = requireAbsent(path);
    NioErrorMapper.value(
        fs.makeSymlink(place.directory(), place.name(), target, creationDefaults.caller()), path);
  }

  void makeNode(TroupePath path, int mode, int device) throws IOException {
    NioPathResolver.ResolvedPath place = requireAbsent(path);
    NioErrorMapper.value(
        fs.makeNode(place.directory(), place.name(), mode, device, creationDefaults.caller()),
        path);
  }

  /** Creates a hard link. A symbolic link is linked itself, not followed. */
  void link(TroupePath path, TroupePath existing) throws IOException {
    NioPathOperations source = existing.fileSystem().operations();
    if (!isSameVolume(source)) {
      throw NioErrorMapper.of(Errno.EXDEV, "", path);
    }
    Attributes a = source.attributes(existing, false);
    NioPathResolver.ResolvedPath place = requireAbsent(path);
    NioErrorMapper.value(fs.link(a.inode(), place.directory(), place.name()), path);
  }

  /** A program can open one volume twice, through different nodes. */
  private boolean isSameVolume(NioPathOperations other) {
    return (fs instanceof VolumeFileSystem ours && other.fs instanceof VolumeFileSystem theirs)
        ? ours.volume().equals(theirs.volume())
        : this == other;
  }

  // ---- removal

  /** Unlinks a file, or removes an empty directory. */
  void delete(TroupePath path) throws IOException {
    NioPathResolver.ResolvedPath resolvedPath = find(path, false);
    Attributes a =
        resolvedPath.attributes().orElseThrow(() -> new NoSuchFileException(path.toString()));
    NioErrorMapper.value(remove(resolvedPath, a.isDirectory()), path);
  }

  private Result<Done> remove(NioPathResolver.ResolvedPath resolvedPath, boolean directory) {
    return NioErrorMapper.await(
        directory
            ? fs.removeDirectory(resolvedPath.directory(), resolvedPath.name())
            : fs.unlink(resolvedPath.directory(), resolvedPath.name()));
  }

  // ---- files

  /** An open inode. A directory has no {@code file}. */
  record Opened(long inode, long handle, Optional<TroupeFile> file) {}

  Opened open(TroupePath path, NioOpenMode mode, int permissions) throws IOException {
    for (int i = 0; ; i++) {
      NioPathResolver.ResolvedPath resolvedPath = find(path, mode.follow() && !mode.createNew());
      Optional<Attributes> directory = resolvedPath.attributes().filter(Attributes::isDirectory);
      if (directory.isPresent() && !mode.write()) {
        long inode = directory.get().inode();
        NioErrorMapper.value(
            fs.mayOpen(inode, creationDefaults.caller().uid(), PermissionBits.READ), path);
        return new Opened(inode, 0, Optional.empty());
      }
      Result<OpenedFile> answer = NioErrorMapper.await(open(path, resolvedPath, mode, permissions));
      if (i < OPEN_ATTEMPTS && isOutdated(resolvedPath, answer)) {
        continue;
      }
      OpenedFile opened = NioErrorMapper.value(answer, path);
      if (mode.deleteOnClose()) {
        // Unlink now, as on Unix, so that the file is deleted even if the process is killed.
        remove(resolvedPath, false);
      }
      TroupeFile file = TroupeFile.of(path.toString(), fs, opened);
      return new Opened(opened.attributes().inode(), opened.handle(), Optional.of(file));
    }
  }

  /** Whether the entry was created or removed between the lookup and the open. */
  private static boolean isOutdated(
      NioPathResolver.ResolvedPath resolvedPath, Result<OpenedFile> answer) {
    return answer instanceof Result.Failed<OpenedFile> f
        && (resolvedPath.attributes().isPresent()
            ? f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE
            : f.errno() == Errno.EINVAL || f.errno() == Errno.EISDIR);
  }

  private CompletionStage<Result<OpenedFile>> open(
      TroupePath path, NioPathResolver.ResolvedPath resolvedPath, NioOpenMode mode, int permissions)
      throws IOException {
    if (mode.createNew() && resolvedPath.attributes().isPresent()) {
      throw NioErrorMapper.of(Errno.EEXIST, "", path);
    }
    if (resolvedPath.attributes().isPresent()) {
      Attributes a = resolvedPath.attributes().get();
      if (a.type() == FileType.SYMLINK) {
        throw NioErrorMapper.tooManyLinks(path);
      }
      NioErrorMapper.value(
          fs.mayOpen(
              a.inode(),
              creationDefaults.caller().uid(),
              (mode.read() ? PermissionBits.READ : 0) | (mode.write() ? PermissionBits.WRITE : 0)),
          path);
      if (mode.truncate()) {
        awaitWrites.accept(a.inode());
      }
      return fs.open(a.inode(), mode.truncate());
    }
    if (!mode.create() && !mode.createNew()) {
      throw new NoSuchFileException(path.toString());
    }
    return fs.create(
        resolvedPath.directory(),
        resolvedPath.name(),
        permissions,
        creationDefaults.caller(),
        mode.createNew(),
        mode.truncate());
  }

  // ---- attributes

  void change(TroupePath path, boolean follow, AttributeChange change) throws IOException {
    long inode = attributes(path, follow).inode();
    awaitWrites.accept(inode);
    NioErrorMapper.value(fs.setAttributes(inode, change), path);
  }
}
