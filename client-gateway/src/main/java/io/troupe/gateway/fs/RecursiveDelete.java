package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Deletes a directory tree page by page: the files of a page concurrently, and its subdirectories
 * in turn. It holds only a page of names per level of the current path. Entries that disappear
 * meanwhile are not an error.
 */
public final class RecursiveDelete {
  private static final int PAGE_ENTRIES = 128;

  private final InodeFileSystem fs;
  private final IdempotencyRecord user;

  /** A directory on the current path, with its subdirectories that are still to be visited. */
  private record Level(long parent, Name name, long inode, Deque<DirectoryEntry> directories) {}

  private final Deque<Level> stack = new ArrayDeque<>();
  private final CompletableFuture<Result<Done>> outcome = new CompletableFuture<>();

  /** Creates a deletion whose requests name the user of this record, if it has one. */
  public RecursiveDelete(InodeFileSystem fs, IdempotencyRecord user) {
    this.user = user;
    this.fs = fs;
  }

  /** Called once. */
  public CompletionStage<Result<Done>> remove(long parent, Name name) {
    fs.lookup(parent, name)
        .whenComplete(
            (found, failure) -> {
              if (failure != null) {
                outcome.completeExceptionally(failure);
              } else if (!(found instanceof Result.Ok<Attributes>(Attributes a))) {
                outcome.complete(found.map(none -> Done.DONE));
              } else if (a.isDirectory()) {
                stack.push(new Level(parent, name, a.inode(), new ArrayDeque<>()));
                next();
              } else {
                then(
                    user.during(() -> fs.unlink(parent, name)),
                    false,
                    () -> outcome.complete(Result.ok(Done.DONE)));
              }
            });
    return outcome;
  }

  /** Continues on the common pool, so that the call stack does not grow with the tree. */
  private <T> void then(CompletionStage<Result<T>> stage, boolean mayBeGone, Runnable next) {
    stage.whenCompleteAsync(
        (result, failure) -> {
          if (failure != null) {
            outcome.completeExceptionally(failure);
          } else if (result instanceof Result.Failed<T> f && !(mayBeGone && isGone(f))) {
            outcome.complete(f.as());
          } else {
            next.run();
          }
        });
  }

  private static boolean isGone(Result.Failed<?> f) {
    return f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE;
  }

  private void next() {
    Level level = stack.element();
    DirectoryEntry directory = level.directories().poll();
    if (directory != null) {
      stack.push(
          new Level(
              level.inode(), directory.name(), directory.attributes().inode(), new ArrayDeque<>()));
      next();
      return;
    }
    fs.readDirectory(level.inode(), 0, PAGE_ENTRIES)
        .whenCompleteAsync(
            (page, failure) -> {
              if (failure != null) {
                outcome.completeExceptionally(failure);
              } else if (page instanceof Result.Ok<DirectoryPage>(DirectoryPage p)
                  && !p.entries().isEmpty()) {
                removeEntries(level, p.entries());
              } else if (page instanceof Result.Failed<DirectoryPage> f && !isGone(f)) {
                outcome.complete(f.as());
              } else {
                removeDirectory(level);
              }
            });
  }

  private void removeEntries(Level level, List<DirectoryEntry> entries) {
    List<CompletionStage<Result<Done>>> removed = new ArrayList<>();
    for (DirectoryEntry e : entries) {
      if (e.attributes().isDirectory()) {
        level.directories().add(e);
      } else {
        removed.add(user.during(() -> fs.unlink(level.inode(), e.name())));
      }
    }
    CompletionStage<Result<Done>> all = CompletableFuture.completedFuture(Result.ok(Done.DONE));
    for (CompletionStage<Result<Done>> removal : removed) {
      all = all.thenCombine(removal, RecursiveDelete::firstFailure);
    }
    then(all, false, this::next);
  }

  private static Result<Done> firstFailure(Result<Done> a, Result<Done> b) {
    boolean bad = b instanceof Result.Failed<Done> f && !isGone(f);
    return a instanceof Result.Failed<Done> || !bad ? a : b;
  }

  /** Removes the emptied directory and continues with its parent. */
  private void removeDirectory(Level level) {
    stack.pop();
    boolean last = stack.isEmpty();
    then(
        user.during(() -> fs.removeDirectory(level.parent(), level.name())),
        !last,
        last ? () -> outcome.complete(Result.ok(Done.DONE)) : this::next);
  }
}
