package io.troupe.node.cli;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.NameText;
import io.troupe.actors.volume.DirectoryPage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/**
 * Goes through all that is below a directory, while others use the volume: what they remove
 * meanwhile is passed over. Goes by inodes, since a name may change, and need not be text; paths
 * are for people.
 */
final class TreeWalk {
  /** However large a directory is, it is read in parts. */
  static final int PAGE_ENTRIES = 512;

  /** Lists a part of a directory, as the file system does. */
  interface Pages {
    CompletionStage<Result<DirectoryPage>> read(long directory, long afterCookie, int maxEntries);
  }

  /** Is told of a file or directory. */
  interface Visitor {
    void visit(long inode, String path) throws InterruptedException;
  }

  private record Directory(long inode, String path) {}

  private final Pages pages;
  private final Visitor ofDirectories;
  private final Visitor ofFiles;

  /** Those that are still to be gone into. */
  private final Deque<Directory> directories = new ArrayDeque<>();

  /**
   * Makes one.
   *
   * @param ofDirectories is told of each before it is listed
   * @param ofFiles is told of those that have content
   */
  TreeWalk(Pages pages, Visitor ofDirectories, Visitor ofFiles) {
    this.pages = pages;
    this.ofDirectories = ofDirectories;
    this.ofFiles = ofFiles;
  }

  /** With all that is below it. */
  void from(long inode, String path) throws InterruptedException {
    directories.push(new Directory(inode, path));
    while (!directories.isEmpty()) {
      Directory d = directories.pop();
      ofDirectories.visit(d.inode(), d.path());
      Optional<DirectoryPage> page = page(d, 0);
      while (page.isPresent()) {
        for (DirectoryEntry e : page.get().entries()) {
          entry(d, e);
        }
        page = page.get().last() ? Optional.empty() : page(d, page.get().next());
      }
    }
  }

  private void entry(Directory d, DirectoryEntry e) throws InterruptedException {
    String name = NameText.decode(e.name().bytes());
    String path = (d.path().endsWith("/") ? d.path() : d.path() + "/") + name;
    long inode = e.attributes().inode();
    switch (e.attributes().type()) {
      case DIRECTORY -> directories.push(new Directory(inode, path));
      case REGULAR -> ofFiles.visit(inode, path);
      case FIFO, CHARACTER_DEVICE, BLOCK_DEVICE, SYMLINK, SOCKET -> {} // they have no content
    }
  }

  /** None where somebody has removed the directory. */
  private Optional<DirectoryPage> page(Directory d, long after) throws InterruptedException {
    return switch (await(pages.read(d.inode(), after, PAGE_ENTRIES))) {
      case Result.Ok<DirectoryPage>(DirectoryPage p) -> Optional.of(p);
      case Result.Failed<DirectoryPage> f when isGone(f) -> Optional.empty();
      case Result.Failed<DirectoryPage> f -> throw failure(d.path(), f);
    };
  }

  static boolean isGone(Result.Failed<?> f) {
    return f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE;
  }

  static FsException failure(String path, Result.Failed<?> f) {
    String shown = NameText.escape(path);
    return new FsException(f.errno(), f.detail().isEmpty() ? shown : shown + ": " + f.detail());
  }

  /** Each step has its limit. */
  static <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException r ? r : new IllegalStateException(e);
    }
  }
}
