package io.troupe.gateway.nio;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.fs.InodeFileSystem;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Implements {@code Files.copy} and {@code Files.move} between volume paths. An existing target is
 * replaced only when the copy is complete.
 */
final class CopyMoveOperation {
  private static final NioOpenMode READ = NioOpenMode.of(Set.of(StandardOpenOption.READ));
  private static final NioOpenMode CREATE =
      NioOpenMode.of(Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW));

  private final TroupePath source;
  private final TroupePath target;
  private boolean replace;
  private boolean attributes;
  private boolean atomic;
  private boolean moving;
  private boolean follow = true;

  private CopyMoveOperation(Path source, Path target, CopyOption... options) {
    this.source = TroupePath.of(source);
    this.target = TroupePath.of(target);
    for (CopyOption option : options) {
      switch (option) {
        case StandardCopyOption.REPLACE_EXISTING -> replace = true;
        case StandardCopyOption.COPY_ATTRIBUTES -> attributes = true;
        case StandardCopyOption.ATOMIC_MOVE -> atomic = true;
        case LinkOption.NOFOLLOW_LINKS -> follow = false;
        default -> throw new UnsupportedOperationException("unsupported copy option: " + option);
      }
    }
  }

  static void copy(Path source, Path target, CopyOption... options) throws IOException {
    CopyMoveOperation c = new CopyMoveOperation(source, target, options);
    if (c.atomic) {
      throw new UnsupportedOperationException("a copy does not support ATOMIC_MOVE");
    }
    c.copy(c.sourceAttributes());
  }

  static void move(Path source, Path target, CopyOption... options) throws IOException {
    CopyMoveOperation c = new CopyMoveOperation(source, target, options);
    c.follow = false;
    c.moving = true;
    c.attributes = true;
    c.move();
  }

  // ---- copies

  private Attributes sourceAttributes() throws IOException {
    return source.fileSystem().stat(source, follow).attributes();
  }

  /** Returns false, and does nothing, if source and target are the same file. */
  private boolean copy(Attributes from) throws IOException {
    NioPathResolver.ResolvedPath resolvedTarget =
        target.fileSystem().operations().find(target, false);
    if (resolvedTarget.attributes().isEmpty()) {
      createCopy(from, target);
      return true;
    }
    Attributes existing = resolvedTarget.attributes().get();
    if (source.fileSystem() == target.fileSystem() && existing.inode() == from.inode()) {
      return false;
    }
    if (!replace) {
      throw new FileAlreadyExistsException(target.toString());
    }
    TroupePath parent =
        TroupePath.absolute(
            target.fileSystem(),
            resolvedTarget
                .realPath()
                .subList(0, Math.max(0, resolvedTarget.realPath().size() - 1)));
    TroupePath temporary = parent.child(Name.of(".troupe-copy-" + UUID.randomUUID()));
    createCopy(from, temporary);
    boolean done = false;
    try {
      NioErrorMapper.value(replace(temporary, target), target);
      done = true;
    } finally {
      if (!done) {
        discard(temporary);
      }
    }
    return true;
  }

  private void createCopy(Attributes from, TroupePath to) throws IOException {
    if (moving && from.isDirectory()) {
      requireEmptySource(from.inode());
    }
    NioPathOperations nioPathOperations = to.fileSystem().operations();
    int mode = (from.mode() & 0777) & ~nioPathOperations.creationDefaults().umask();
    boolean succeeded = false;
    try {
      switch (from.type()) {
        case DIRECTORY -> nioPathOperations.makeDirectory(to, mode);
        case SYMLINK ->
            nioPathOperations.makeSymlink(
                to, source.fileSystem().operations().readLink(source).bytes());
        case REGULAR -> copyContent(to, mode);
        case FIFO, SOCKET, CHARACTER_DEVICE, BLOCK_DEVICE ->
            nioPathOperations.makeNode(to, from.type().bits() | mode, from.rdev());
      }
      if (attributes) {
        copyXattrs(from.inode(), to);
        copyAttributes(from, to);
      }
      succeeded = true;
    } catch (FileAlreadyExistsException e) {
      succeeded = true; // another client created the file, so keep it
      throw e;
    } finally {
      if (!succeeded) {
        discard(to);
      }
    }
  }

  /** Removes an incomplete copy. */
  private static void discard(TroupePath copy) {
    try {
      copy.fileSystem().operations().delete(copy);
    } catch (IOException e) {
      // The copy may never have been created, and the caller reports the original failure.
    }
  }

  private static void copyAttributes(Attributes from, TroupePath to) throws IOException {
    NioPathOperations nioPathOperations = to.fileSystem().operations();
    AttributeChange times = AttributeChange.NONE.withAtime(from.atime()).withMtime(from.mtime());
    AttributeChange all = times.withUid(from.uid()).withGid(from.gid());
    if (from.type() != FileType.SYMLINK) {
      all = all.withMode(from.mode() & FileType.PERMISSION_MASK);
    }
    try {
      nioPathOperations.change(to, false, all);
    } catch (AccessDeniedException e) {
      // Like the JDK, skip the mode too: set-user-id must not pass to another owner.
      nioPathOperations.change(to, false, times);
    }
  }

  private void copyXattrs(long from, TroupePath to) throws IOException {
    InodeFileSystem fs = source.fileSystem().operations().inodes();
    List<Name> names = NioErrorMapper.value(fs.listXattrs(from), source);
    if (names.isEmpty()) {
      return;
    }
    NioPathOperations nioPathOperations = to.fileSystem().operations();
    long inode = nioPathOperations.attributes(to, false).inode();
    for (Name name : names) {
      Result<byte[]> read = NioErrorMapper.await(fs.getXattr(from, name));
      if (isRefused(read)) {
        continue;
      }
      byte[] value = NioErrorMapper.value(read, source);
      Result<Done> set =
          NioErrorMapper.await(
              nioPathOperations.inodes().setXattr(inode, name, value, XattrMode.SET));
      if (!isRefused(set)) {
        NioErrorMapper.value(set, to);
      }
    }
  }

  /** A restricted key gets EINVAL for an ACL that names users whom the key does not map. */
  private static boolean isRefused(Result<?> xattr) {
    return xattr instanceof Result.Failed<?> f
        && (f.errno() == Errno.EACCES || f.errno() == Errno.EPERM || f.errno() == Errno.EINVAL);
  }

  private void copyContent(TroupePath to, int mode) throws IOException {
    try (TroupeFileChannel out = to.fileSystem().open(to, CREATE, mode);
        OutputStream written = to.fileSystem().output(out, false);
        TroupeFileChannel read = source.fileSystem().open(source, READ, 0);
        InputStream in = new TroupeInputStream(read)) {
      in.transferTo(written);
      if (moving) {
        // Otherwise a crash could keep the removal of the source and lose the copy.
        written.flush();
        out.force(true);
      }
    }
  }

  // ---- moves

  private void move() throws IOException {
    Result<Done> renamed = rename();
    if (renamed instanceof Result.Failed<Done> f && f.errno() == Errno.EXDEV) {
      if (atomic) {
        throw new AtomicMoveNotSupportedException(source.toString(), target.toString(), f.detail());
      }
      copyAndDelete();
    } else {
      NioErrorMapper.value(renamed, target);
    }
  }

  private void copyAndDelete() throws IOException {
    Attributes from = sourceAttributes();
    if (!copy(from)) {
      return;
    }
    // The new name may be in another partition's log, and must be durable before the old one goes.
    NioPathOperations nioPathOperations = target.fileSystem().operations();
    NioErrorMapper.value(
        nioPathOperations
            .inodes()
            .fsyncDirectory(nioPathOperations.find(target, false).directory()),
        target);
    // Another client may have replaced the source. So has the copy, if both paths name one entry
    // through two file systems of the same volume.
    if (sourceAttributes().inode() == from.inode()) {
      source.fileSystem().operations().delete(source);
    }
  }

  private static Result<Done> rename(TroupePath from, TroupePath to, RenameMode mode)
      throws IOException {
    NioPathOperations nioPathOperations = from.fileSystem().operations();
    NioPathResolver.ResolvedPath f = nioPathOperations.existing(from, false);
    NioPathResolver.ResolvedPath t = nioPathOperations.find(to, false);
    from.fileSystem().awaitWrites(f.attributes().orElseThrow().inode());
    InodeFileSystem fs = nioPathOperations.inodes();
    return NioErrorMapper.await(fs.rename(f.directory(), f.name(), t.directory(), t.name(), mode));
  }

  private Result<Done> rename() throws IOException {
    if (source.fileSystem() != target.fileSystem()) {
      return Result.failed(Errno.EXDEV, "source and target are in different volumes");
    }
    if (atomic || replace) {
      return replace(source, target);
    }
    Result<Done> renamed = rename(source, target, RenameMode.NO_REPLACE);
    if (renamed instanceof Result.Failed<Done> f
        && f.errno() == Errno.EEXIST
        && isSame(source, target)) {
      return Result.ok(Done.DONE);
    }
    return renamed;
  }

  private static boolean isSame(TroupePath a, TroupePath b) throws IOException {
    NioPathOperations nioPathOperations = a.fileSystem().operations();
    return nioPathOperations.attributes(a, false).inode()
        == nioPathOperations.attributes(b, false).inode();
  }

  /**
   * Renames over the target. Replacing an empty directory with a file, or the reverse, takes two
   * steps.
   */
  private Result<Done> replace(TroupePath from, TroupePath to) throws IOException {
    Result<Done> renamed = rename(from, to, RenameMode.REPLACE);
    if (renamed instanceof Result.Failed<Done> f
        && !atomic
        && (f.errno() == Errno.EISDIR || f.errno() == Errno.ENOTDIR)) {
      to.fileSystem().operations().delete(to);
      renamed = rename(from, to, RenameMode.REPLACE);
    }
    return renamed;
  }

  private void requireEmptySource(long inode) throws IOException {
    try (TroupeDirectoryStream names = new TroupeDirectoryStream(source, inode, name -> true)) {
      if (names.iterator().hasNext()) {
        throw new DirectoryNotEmptyException(source.toString());
      }
    } catch (DirectoryIteratorException e) {
      throw Objects.requireNonNull(e.getCause());
    }
  }
}
