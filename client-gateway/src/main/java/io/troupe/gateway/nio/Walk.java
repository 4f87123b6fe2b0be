package io.troupe.gateway.nio;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.gateway.fs.InodeFileSystem;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Resolves a path component by component, following symbolic links as a kernel does. Absolute link
 * targets start at the volume's root.
 */
final class Walk {
  private static final int MAX_LINKS = 40;
  private static final Name HERE = Name.of(".");
  private static final Name UP = Name.of("..");

  /**
   * The result of a path resolution.
   *
   * @param directory the inode of the parent directory
   * @param name the last component, or "." for the root
   * @param there empty if the last component does not exist
   * @param way the components from the root, with links and dots resolved
   */
  record Found(long directory, Name name, Optional<Attributes> there, List<Name> way) {}

  private final InodeFileSystem fs;
  private final TroupePath path;
  private final Deque<Name> left = new ArrayDeque<>();
  private final List<Name> way = new ArrayList<>();
  private int links;

  private Walk(InodeFileSystem fs, TroupePath path) {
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
  static Found find(InodeFileSystem fs, TroupePath path, boolean follow) throws IOException {
    return new Walk(fs, path).find(follow);
  }

  private void push(List<Name> names) {
    for (Name name : names.reversed()) {
      if (name.length() > 0 && !name.equals(HERE)) {
        left.push(name);
      }
    }
  }

  private Found find(boolean follow) throws IOException {
    long directory = fs.root();
    while (!left.isEmpty()) {
      Name name = left.pop();
      Result<Attributes> answer = Failures.await(fs.lookup(directory, name));
      if (left.isEmpty()
          && answer instanceof Result.Failed<Attributes> f
          && f.errno() == Errno.ENOENT) {
        way.add(name);
        return new Found(directory, name, Optional.empty(), List.copyOf(way));
      }
      Attributes a = Failures.value(answer, path);
      if (a.type() == FileType.SYMLINK && (follow || !left.isEmpty())) {
        directory = followed(a.inode(), directory);
        continue;
      }
      step(name);
      if (left.isEmpty()) {
        return new Found(directory, name, Optional.of(a), List.copyOf(way));
      }
      if (!a.isDirectory()) {
        throw Failures.of(Errno.ENOTDIR, "", path);
      }
      directory = a.inode();
    }
    Attributes here = Failures.value(fs.getAttributes(directory), path);
    return new Found(directory, HERE, Optional.of(here), List.copyOf(way));
  }

  private void step(Name name) {
    if (!name.equals(UP)) {
      way.add(name);
    } else if (!way.isEmpty()) {
      way.removeLast();
    }
  }

  /** Queues the link's target, and returns the directory in which its resolution starts. */
  private long followed(long link, long directory) throws IOException {
    links++;
    if (links > MAX_LINKS) {
      throw Failures.loop(path);
    }
    TroupePath target = TroupePath.of(path.fileSystem(), Failures.value(fs.readLink(link), path));
    push(target.names());
    if (!target.isAbsolute()) {
      return directory;
    }
    way.clear();
    return fs.root();
  }
}
