package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that a file can be opened even if its name is replaced continuously. After ESTALE the
 * kernel resolves the path again only once, and the name may be replaced again between LOOKUP and
 * OPEN. So after a thread gets ESTALE, its lookup also opens the file, until the OPEN arrives or
 * for up to a second. This applies to two lookups, because the kernel repeats a lookup that finds a
 * different inode than it had cached.
 *
 * <p>Threads share slots. A collision only forfeits this protection.
 */
final class EstaleRetryPreopener {
  private static final int SLOTS = 1 << 10;
  private static final int MAX_ATTEMPTS = 8;
  private static final int LOOKUPS = 2;

  private record PreopenedFile(int thread, OpenedFile file) {}

  private final InodeFileSystem fs;
  private final Executor delayedExecutor;

  /** Each slot packs a thread that got ESTALE and the number of its lookups that still pre-open. */
  private final AtomicLongArray retrying = new AtomicLongArray(SLOTS);

  private final AtomicReferenceArray<@Nullable PreopenedFile> slots =
      new AtomicReferenceArray<>(SLOTS);

  /**
   * Creates an instance.
   *
   * @param delayedExecutor runs each task after a delay of up to a second
   */
  EstaleRetryPreopener(InodeFileSystem fs, Executor delayedExecutor) {
    this.fs = fs;
    this.delayedExecutor = delayedExecutor;
  }

  private static int slot(int thread) {
    return thread & (SLOTS - 1);
  }

  /** Records that a thread gets ESTALE, and will look up the same path again. */
  void onStaleReply(int thread) {
    retrying.set(slot(thread), pack(thread, LOOKUPS));
  }

  private static long pack(int thread, int lookups) {
    return (long) thread << 2 | lookups;
  }

  private boolean shouldPreopen(int thread) {
    long now = retrying.get(slot(thread));
    return now >> 2 == thread && (now & 3) > 0;
  }

  /** As {@link InodeFileSystem#lookup}. */
  CompletionStage<Result<Attributes>> lookup(int thread, long directory, Name name) {
    return thread != 0 && shouldPreopen(thread)
        ? lookupAndHold(thread, directory, name, MAX_ATTEMPTS)
        : fs.lookup(directory, name);
  }

  private CompletionStage<Result<Attributes>> lookupAndHold(
      int thread, long directory, Name name, int tries) {
    return fs.lookup(directory, name)
        .thenCompose(
            found -> {
              if (!(found instanceof Result.Ok<Attributes>(Attributes a)) || a.isDirectory()) {
                return CompletableFuture.completedFuture(found);
              }
              if (!a.isRegular()) {
                retrying.set(slot(thread), 0);
                return CompletableFuture.completedFuture(found);
              }
              return fs.open(a.inode(), false)
                  .thenCompose(
                      opened -> {
                        if (opened instanceof Result.Ok<OpenedFile>(OpenedFile file)) {
                          countHeld(thread);
                          hold(new PreopenedFile(thread, file));
                          return CompletableFuture.completedFuture(Result.ok(file.attributes()));
                        }
                        return isGone(opened) && tries > 1
                            ? lookupAndHold(thread, directory, name, tries - 1)
                            : CompletableFuture.completedFuture(found);
                      });
            });
  }

  private void countHeld(int thread) {
    long now = retrying.get(slot(thread));
    if (now >> 2 == thread && (now & 3) > 0) {
      retrying.compareAndSet(slot(thread), now, now - 1);
    }
  }

  private static boolean isGone(Result<OpenedFile> opened) {
    return opened instanceof Result.Failed<OpenedFile> f
        && (f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE);
  }

  private void hold(PreopenedFile preopenedFile) {
    int slot = slot(preopenedFile.thread());
    PreopenedFile before = slots.getAndSet(slot, preopenedFile);
    if (before != null) {
      release(before);
    }
    delayedExecutor.execute(
        () -> {
          if (slots.compareAndSet(slot, preopenedFile, null)) {
            release(preopenedFile);
          }
        });
  }

  /** Releases all pre-opened files. */
  void releaseAll() {
    for (int slot = 0; slot < SLOTS; slot++) {
      PreopenedFile preopenedFile = slots.getAndSet(slot, null);
      if (preopenedFile != null) {
        release(preopenedFile);
      }
    }
  }

  private void release(PreopenedFile preopenedFile) {
    CompletionStage<Result<Done>> unused = fs.release(preopenedFile.file().handle());
  }

  /** Removes and returns the file pre-opened for that thread. The caller then owns the handle. */
  Optional<OpenedFile> take(int thread, long inode) {
    int slot = slot(thread);
    PreopenedFile preopenedFile = slots.get(slot);
    if (preopenedFile == null
        || preopenedFile.thread() != thread
        || preopenedFile.file().attributes().inode() != inode
        || !slots.compareAndSet(slot, preopenedFile, null)) {
      return Optional.empty();
    }
    retrying.set(slot, 0);
    return Optional.of(preopenedFile.file());
  }
}
