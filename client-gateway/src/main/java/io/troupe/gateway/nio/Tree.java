package io.troupe.gateway.nio;

import io.troupe.actors.access.Rights;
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
final class Tree {
  /** Bounds the retries if another client replaces a file between lookup and open. */
  private static final int OPEN_ATTEMPTS = 10;

  private final InodeFileSystem fs;
  private final Access access;

  /** Waits for the writes to an inode that streams and channels have in flight. */
  private final LongConsumer awaitWrites;

  Tree(InodeFileSystem fs, Access access, LongConsumer awaitWrites) {
    this.awaitWrites = awaitWrites;
    this.fs = fs;
    this.access = access;
  }

  InodeFileSystem inodes() {
    return fs;
  }

  Access access() {
    return access;
  }

  // ---- lookup

  Walk.Found find(TroupePath path, boolean follow) throws IOException {
    return Walk.find(fs, path, follow);
  }

  Attributes attributes(TroupePath path, boolean follow) throws IOException {
    return find(path, follow).there().orElseThrow(() -> new NoSuchFileException(path.toString()));
  }

  /**
   * Resolves a path that must exist. As in the JDK, a path below a regular file counts as missing.
   */
  Walk.Found existing(TroupePath path, boolean follow) throws IOException {
    Optional<Walk.Found> found;
    try {
      found = Optional.of(find(path, follow)).filter(f -> f.there().isPresent());
    } catch (NotDirectoryException e) {
      found = Optional.empty();
    }
    return found.orElseThrow(() -> new NoSuchFileException(path.toString()));
  }

  void checkAccess(TroupePath path, List<AccessMode> modes) throws IOException {
    Attributes a = existing(path, true).there().orElseThrow();
    boolean executes = modes.contains(AccessMode.EXECUTE);
    if (executes && !a.isDirectory() && (a.mode() & 0111) == 0) {
      throw Failures.of(Errno.EACCES, "", path);
    }
    if (!fs.isRestricted()) {
      return; // asking would only add an open to the audit log
    }
    if (executes && a.isDirectory()) {
      Failures.value(fs.lookup(a.inode(), Name.of(".")), path);
    }
    // The cluster treats executing a file as reading it.
    boolean reads = modes.contains(AccessMode.READ) || (executes && !a.isDirectory());
    int rights = (reads ? Rights.READ : 0) | (modes.contains(AccessMode.WRITE) ? Rights.WRITE : 0);
    if (rights != 0) {
      Failures.value(fs.mayOpen(a.inode(), access.caller().uid(), rights), path);
    }
  }

  TroupePath realPath(TroupePath path, boolean follow) throws IOException {
    Walk.Found found = find(path, follow);
    if (found.there().isEmpty()) {
      throw new NoSuchFileException(path.toString());
    }
    return TroupePath.absolute(path.fileSystem(), found.way());
  }

  TroupePath readLink(TroupePath link) throws IOException {
    Attributes a = attributes(link, false);
    if (a.type() != FileType.SYMLINK) {
      throw new NotLinkException(link.toString());
    }
    return TroupePath.of(link.fileSystem(), Failures.value(fs.readLink(a.inode()), link));
  }

  // ---- creation

  /** Resolves the path for a new entry. Fails with EEXIST if it exists. */
  private Walk.Found free(TroupePath path) throws IOException {
    Walk.Found place = find(path, false);
    if (place.there().isPresent()) {
      throw Failures.of(Errno.EEXIST, "", path);
    }
    return place;
  }

  void makeDirectory(TroupePath path, int mode) throws IOException {
    Walk.Found place = free(path);
    Failures.value(fs.makeDirectory(place.directory(), place.name(), mode, access.caller()), path);
  }

  void makeLink(TroupePath path, byte[] target) throws IOException {
    Walk.Found place = free(path);
    Failures.value(fs.makeSymlink(place.directory(), place.name(), target, access.caller()), path);
  }

  void makeNode(TroupePath path, int mode, int device) throws IOException {
    Walk.Found place = free(path);
    Failures.value(
        fs.makeNode(place.directory(), place.name(), mode, device, access.caller()), path);
  }

  /** Creates a hard link. A symbolic link is linked itself, not followed. */
  void link(TroupePath path, TroupePath existing) throws IOException {
    Tree source = existing.fileSystem().tree();
    if (!isSameVolume(source)) {
      throw Failures.of(Errno.EXDEV, "", path);
    }
    Attributes a = source.attributes(existing, false);
    Walk.Found place = free(path);
    Failures.value(fs.link(a.inode(), place.directory(), place.name()), path);
  }

  /** A program can open one volume twice, through different nodes. */
  private boolean isSameVolume(Tree other) {
    return (fs instanceof VolumeFileSystem ours && other.fs instanceof VolumeFileSystem theirs)
        ? ours.volume().equals(theirs.volume())
        : this == other;
  }

  // ---- removal

  /** Unlinks a file, or removes an empty directory. */
  void delete(TroupePath path) throws IOException {
    Walk.Found found = find(path, false);
    Attributes a = found.there().orElseThrow(() -> new NoSuchFileException(path.toString()));
    Failures.value(remove(found, a.isDirectory()), path);
  }

  private Result<Done> remove(Walk.Found found, boolean directory) {
    return Failures.await(
        directory
            ? fs.removeDirectory(found.directory(), found.name())
            : fs.unlink(found.directory(), found.name()));
  }

  // ---- files

  /** An open inode. A directory has no {@code file}. */
  record Opened(long inode, Optional<TroupeFile> file) {}

  Opened open(TroupePath path, OpenMode mode, int permissions) throws IOException {
    for (int i = 0; ; i++) {
      Walk.Found found = find(path, mode.follow() && !mode.createNew());
      Optional<Attributes> directory = found.there().filter(Attributes::isDirectory);
      if (directory.isPresent() && !mode.write()) {
        long inode = directory.get().inode();
        Failures.value(fs.mayOpen(inode, access.caller().uid(), Rights.READ), path);
        return new Opened(inode, Optional.empty());
      }
      Result<OpenedFile> answer = Failures.await(open(path, found, mode, permissions));
      if (i < OPEN_ATTEMPTS && isOutdated(found, answer)) {
        continue;
      }
      OpenedFile opened = Failures.value(answer, path);
      if (mode.deleteOnClose()) {
        // Unlink now, as on Unix, so that the file is deleted even if the process is killed.
        remove(found, false);
      }
      TroupeFile file = TroupeFile.of(path.toString(), fs, opened);
      return new Opened(opened.attributes().inode(), Optional.of(file));
    }
  }

  /** Whether the entry was created or removed between the lookup and the open. */
  private static boolean isOutdated(Walk.Found found, Result<OpenedFile> answer) {
    return answer instanceof Result.Failed<OpenedFile> f
        && (found.there().isPresent()
            ? f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE
            : f.errno() == Errno.EINVAL || f.errno() == Errno.EISDIR);
  }

  private CompletionStage<Result<OpenedFile>> open(
      TroupePath path, Walk.Found found, OpenMode mode, int permissions) throws IOException {
    if (mode.createNew() && found.there().isPresent()) {
      throw Failures.of(Errno.EEXIST, "", path);
    }
    if (found.there().isPresent()) {
      Attributes a = found.there().get();
      if (a.type() == FileType.SYMLINK) {
        throw Failures.loop(path);
      }
      Failures.value(
          fs.mayOpen(
              a.inode(),
              access.caller().uid(),
              (mode.read() ? Rights.READ : 0) | (mode.write() ? Rights.WRITE : 0)),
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
        found.directory(),
        found.name(),
        permissions,
        access.caller(),
        mode.createNew(),
        mode.truncate());
  }

  // ---- attributes

  void change(TroupePath path, boolean follow, AttributeChange change) throws IOException {
    long inode = attributes(path, follow).inode();
    awaitWrites.accept(inode);
    Failures.value(fs.setAttributes(inode, change), path);
  }
}
