package io.troupe.gateway.nio;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Resolves a path component by component, following symbolic links as a kernel does. Absolute link
 * targets start at the volume's root.
 */
final class NioPathResolver {
  private static final int MAX_LINKS = 40;
  private static final Name DOT = Name.of(".");
  private static final Name DOT_DOT = Name.of("..");

  /**
   * The result of a path resolution.
   *
   * @param directory the inode of the parent directory
   * @param name the last component, or "." for the root
   * @param attributes empty if the last component does not exist
   * @param realPath the components from the root, with links and dots resolved
   */
  record ResolvedPath(
      long directory, Name name, Optional<Attributes> attributes, List<Name> realPath) {}

  private final InodeFileSystem fs;
  private final TroupePath path;
  private final Deque<Name> remaining = new ArrayDeque<>();
  private final List<Name> realPath = new ArrayList<>();

  /** The directory that contains each component of the real path. */
  private final List<Long> parents = new ArrayList<>();

  private int links;

  private NioPathResolver(InodeFileSystem fs, TroupePath path) {
    this.fs = fs;
    this.path = path;
    push(path.names());
  }

  /**
   * Resolves a path.
   *
   * @param follow whether to follow a link in the last component too
   * @throws IOException if an intermediate component is missing or not a directory
   */
  static ResolvedPath resolve(InodeFileSystem fs, TroupePath path, boolean follow)
      throws IOException {
    return new NioPathResolver(fs, path).resolve(follow);
  }

  private void push(List<Name> names) {
    for (Name name : names.reversed()) {
      if (name.length() > 0 && !name.equals(DOT)) {
        remaining.push(name);
      }
    }
  }

  private ResolvedPath resolve(boolean follow) throws IOException {
    long directory = fs.root();
    while (!remaining.isEmpty()) {
      Name name = remaining.pop();
      Result<Attributes> answer = NioErrorMapper.await(lookup(directory, name));
      if (remaining.isEmpty()
          && answer instanceof Result.Failed<Attributes> f
          && f.errno() == Errno.ENOENT) {
        realPath.add(name);
        return new ResolvedPath(directory, name, Optional.empty(), List.copyOf(realPath));
      }
      Attributes a = NioErrorMapper.value(answer, path);
      if (a.type() == FileType.SYMLINK && (follow || !remaining.isEmpty())) {
        directory = followLink(a.inode(), directory);
        continue;
      }
      step(directory, name);
      if (remaining.isEmpty()) {
        return new ResolvedPath(directory, name, Optional.of(a), List.copyOf(realPath));
      }
      if (!a.isDirectory()) {
        throw NioErrorMapper.of(Errno.ENOTDIR, "", path);
      }
      directory = a.inode();
    }
    Attributes here = NioErrorMapper.value(fs.getAttributes(directory), path);
    return new ResolvedPath(directory, DOT, Optional.of(here), List.copyOf(realPath));
  }

  /** A directory in a snapshot has several paths, so its parent is the one on this path. */
  private CompletionStage<Result<Attributes>> lookup(long directory, Name name) {
    return name.equals(DOT_DOT) && SnapshotInodeNumbers.isInSnapshot(directory)
        ? fs.getAttributes(parents.getLast())
        : fs.lookup(directory, name);
  }

  private void step(long directory, Name name) {
    if (!name.equals(DOT_DOT)) {
      realPath.add(name);
      parents.add(directory);
    } else if (!realPath.isEmpty()) {
      realPath.removeLast();
      parents.removeLast();
    }
  }

  /** Queues the link's target, and returns the directory in which its resolution starts. */
  private long followLink(long link, long directory) throws IOException {
    links++;
    if (links > MAX_LINKS) {
      throw NioErrorMapper.tooManyLinks(path);
    }
    TroupePath target =
        TroupePath.of(path.fileSystem(), NioErrorMapper.value(fs.readLink(link), path));
    push(target.names());
    if (!target.isAbsolute()) {
      return directory;
    }
    realPath.clear();
    parents.clear();
    return fs.root();
  }
}
