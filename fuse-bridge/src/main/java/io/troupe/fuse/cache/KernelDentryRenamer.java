package io.troupe.fuse.cache;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.fuse.transport.KernelNotifier;
import io.troupe.gateway.fs.InodeFileSystem;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the kernel the new name of a directory that another client has renamed, so that getcwd(3)
 * keeps working in it. FUSE has no notification for a rename, but a lookup of the new name moves
 * the directory's entry there ({@code d_splice_alias}). Thread-safe.
 */
public final class KernelDentryRenamer {
  private static final Logger LOG = LoggerFactory.getLogger(KernelDentryRenamer.class);

  /** If the queue is full, a directory gets its new name only when a program looks that name up. */
  private static final int QUEUE_CAPACITY = 1024;

  private static final int ATTEMPTS = 3;
  private static final int MAX_DEPTH = 2048;
  private static final int PAGE_ENTRIES = 128;
  private static final int MAX_PAGES = 512;
  private static final int TIMEOUT_SECONDS = 10;

  /** Reads the path from its input, because Java cannot pass arbitrary bytes as an argument. */
  private static final String LOOKUP =
      "p=$1; while IFS= read -r line; do p=\"$p$line\n\"; done; test -d \"$p$line\"";

  private final InodeFileSystem fs;
  private final KernelNotifier notifier;
  private final KernelDirectoryNameIndex directories;
  private final ThreadPoolExecutor worker =
      new ThreadPoolExecutor(
          0,
          1,
          TIMEOUT_SECONDS,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(QUEUE_CAPACITY),
          Thread.ofPlatform().daemon().name("fuse-renames").factory());
  private volatile Optional<Path> mountPoint = Optional.empty();

  KernelDentryRenamer(
      InodeFileSystem fs, KernelNotifier notifier, KernelDirectoryNameIndex directories) {
    this.fs = fs;
    this.notifier = notifier;
    this.directories = directories;
  }

  public void start(Path mountedOn) {
    mountPoint = Optional.of(mountedOn);
  }

  public void stop() {
    mountPoint = Optional.empty();
  }

  /** Completes when the kernel has the directory's current name, or does not need it. */
  CompletableFuture<Void> follow(long inode) {
    // The kernel evicts an unused directory together with its name.
    if (mountPoint.isPresent() && notifier.invalidateAttributes(inode)) {
      try {
        return CompletableFuture.runAsync(() -> relink(inode), worker)
            .exceptionally(failure -> null);
      } catch (RejectedExecutionException e) {
        LOG.debug("too many renamed directories to follow inode={}", inode);
      }
    }
    return CompletableFuture.completedFuture(null);
  }

  private void relink(long inode) {
    try {
      for (int i = 0; i < ATTEMPTS && mountPoint.isPresent(); i++) {
        if (await(fs.getAttributes(inode)).isEmpty()) {
          return;
        }
        Optional<List<Name>> path = pathOf(inode);
        Optional<Path> root = mountPoint;
        if (path.isPresent() && root.isPresent() && lookUp(root.get(), path.get())) {
          return;
        }
      }
    } catch (IOException e) {
      LOG.debug("cannot look up the renamed directory inode={}", inode, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Optional<List<Name>> pathOf(long inode) {
    List<Name> names = new ArrayList<>();
    long at = inode;
    while (at != fs.root()) {
      Optional<KernelDirectoryNameIndex.Entry> entry = entryOf(at);
      if (entry.isEmpty() || names.size() == MAX_DEPTH) {
        return Optional.empty();
      }
      names.add(entry.get().name());
      at = entry.get().parent();
    }
    return Optional.of(names.reversed());
  }

  private Optional<KernelDirectoryNameIndex.Entry> entryOf(long inode) {
    return directories
        .of(inode)
        .filter(this::isCurrent)
        .or(() -> await(fs.readDirectory(inode, 0, 1)).flatMap(p -> search(p.parent(), inode)));
  }

  private boolean isCurrent(KernelDirectoryNameIndex.Entry e) {
    return await(fs.lookup(e.parent(), e.name())).filter(a -> a.inode() == e.inode()).isPresent();
  }

  private Optional<KernelDirectoryNameIndex.Entry> search(long parent, long inode) {
    long cookie = 0;
    for (int i = 0; i < MAX_PAGES; i++) {
      Optional<DirectoryPage> page = await(fs.readDirectory(parent, cookie, PAGE_ENTRIES));
      for (DirectoryEntry e : page.map(DirectoryPage::entries).orElse(List.of())) {
        if (e.attributes().inode() == inode) {
          return Optional.of(new KernelDirectoryNameIndex.Entry(parent, e.name(), inode));
        }
      }
      if (page.isEmpty() || page.get().last()) {
        break;
      }
      cookie = page.get().next();
    }
    return Optional.empty();
  }

  private static <T> Optional<T> await(CompletionStage<Result<T>> request) {
    return request
        .thenApply(r -> r instanceof Result.Ok<T>(T v) ? Optional.of(v) : Optional.<T>empty())
        .toCompletableFuture()
        .completeOnTimeout(Optional.empty(), TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  /** Uses a child, because a process that is killed while it waits for its own mount never ends. */
  private static boolean lookUp(Path root, List<Name> path)
      throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("/bin/sh", "-c", LOOKUP, "troupe-lookup", root.toString())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    builder.environment().clear();
    Process child = builder.start();
    try {
      try (OutputStream input = child.getOutputStream()) {
        for (Name name : path) {
          input.write('/');
          input.write(name.bytes());
        }
      }
      return child.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS) && child.exitValue() == 0;
    } finally {
      child.destroyForcibly();
    }
  }
}
