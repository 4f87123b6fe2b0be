package io.troupe.node.cli.tree;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileNameTextEncoding;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the paths at which a walk has failed, and prints the first ones. Thread-safe. */
final class PathProblems {
  private static final int MAX_PRINTED = 20;

  private final AtomicLong count = new AtomicLong();

  void add(String path, String cause) {
    long number = count.incrementAndGet();
    if (number <= MAX_PRINTED) {
      System.err.println("troupe: " + FileNameTextEncoding.escape(path) + ": " + cause);
    } else if (number == MAX_PRINTED + 1) {
      System.err.println("troupe: further problems are not shown");
    }
  }

  /**
   * Adds a refusal that concerns one path.
   *
   * @throws FsException if the cluster has failed, so that the other paths would fail too
   */
  void add(String path, Result.Failed<?> failure) {
    if (failure.errno() == Errno.EIO || failure.errno() == Errno.EOPNOTSUPP) {
      throw new FsException(failure.errno(), failure.detail());
    }
    add(path, failure.errno().words());
  }

  /** Whether the item was removed during the walk. */
  static boolean isGone(Result.Failed<?> failure) {
    return failure.errno() == Errno.ENOENT || failure.errno() == Errno.ESTALE;
  }

  long count() {
    return count.get();
  }

  int exitCode() {
    return count() == 0 ? 0 : 1;
  }
}
