package io.troupe.node.cli.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.volume.DirectoryPage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/**
 * Walks a directory tree while the volume is in use, skipping entries that are removed
 * concurrently. It navigates by inode, because names may change or be invalid text; paths are only
 * for display.
 */
final class DirectoryTreeWalker {
  /** The number of directory entries read per request. */
  static final int PAGE_ENTRIES = 512;

  /** Reads one page of a directory listing. */
  interface PageReader {
    CompletionStage<Result<DirectoryPage>> read(long directory, long afterCookie, int maxEntries);
  }

  /** Receives a file or directory. */
  interface Visitor {
    void visit(long inode, String path) throws InterruptedException;
  }

  private record Directory(long inode, String path) {}

  private final PageReader pageReader;
  private final Visitor directoryVisitor;
  private final Visitor fileVisitor;

  /** The directories that remain to be visited. */
  private final Deque<Directory> directories = new ArrayDeque<>();

  /**
   * Creates a walker.
   *
   * @param directoryVisitor called for each directory before it is listed
   * @param fileVisitor called for each regular file
   */
  DirectoryTreeWalker(PageReader pageReader, Visitor directoryVisitor, Visitor fileVisitor) {
    this.pageReader = pageReader;
    this.directoryVisitor = directoryVisitor;
    this.fileVisitor = fileVisitor;
  }

  /** Visits a directory and everything below it. */
  void walk(long inode, String path) throws InterruptedException {
    directories.push(new Directory(inode, path));
    while (!directories.isEmpty()) {
      Directory d = directories.pop();
      directoryVisitor.visit(d.inode(), d.path());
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
    String name = FileNameTextEncoding.decode(e.name().bytes());
    String path = (d.path().endsWith("/") ? d.path() : d.path() + "/") + name;
    long inode = e.attributes().inode();
    switch (e.attributes().type()) {
      case DIRECTORY -> directories.push(new Directory(inode, path));
      case REGULAR -> fileVisitor.visit(inode, path);
      case FIFO, CHARACTER_DEVICE, BLOCK_DEVICE, SYMLINK, SOCKET -> {} // these have no data
    }
  }

  /** Returns the next page, or empty if the directory was removed. */
  private Optional<DirectoryPage> page(Directory d, long after) throws InterruptedException {
    return switch (await(pageReader.read(d.inode(), after, PAGE_ENTRIES))) {
      case Result.Ok<DirectoryPage>(DirectoryPage p) -> Optional.of(p);
      case Result.Failed<DirectoryPage> f when isGone(f) -> Optional.empty();
      case Result.Failed<DirectoryPage> f -> throw failure(d.path(), f);
    };
  }

  static boolean isGone(Result.Failed<?> f) {
    return f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE;
  }

  static FsException failure(String path, Result.Failed<?> f) {
    String shown = FileNameTextEncoding.escape(path);
    return new FsException(f.errno(), f.detail().isEmpty() ? shown : shown + ": " + f.detail());
  }

  /** Waits without a timeout, because each request has its own. */
  static <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException r ? r : new IllegalStateException(e);
    }
  }
}
