package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.takeover.HandoverRemovedInodeTable;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Keeps the attributes of inodes whose last link this mount has removed, until the kernel forgets
 * them. A directory, FIFO or O_PATH descriptor can be open without an OPEN request, so the file
 * system deletes the inode, but the application may still read and change its attributes.
 *
 * <p>The kernel forgets most of them at once. The newest {@link #MAX} are kept. Requests for older
 * ones, and for inodes that other clients have removed, fail with ESTALE. Thread-safe.
 */
final class RemovedInodeCache {
  static final int MAX = 1 << 16;

  private final Map<Long, Attributes> cached = new LinkedHashMap<>();
  private Optional<HandoverRemovedInodeTable> handoverTable = Optional.empty();

  /** Takes over the inodes of the previous process, and records all changes for the next one. */
  synchronized void recordTo(HandoverRemovedInodeTable removals) {
    removals.all().forEach(a -> cached.put(a.inode(), a));
    handoverTable = Optional.of(removals);
  }

  private void put(Attributes a) {
    cached.put(a.inode(), a);
    handoverTable.ifPresent(n -> n.put(a));
  }

  /**
   * Must be called before the reply to the removal, after which the kernel may forget the inode.
   */
  synchronized void removed(Attributes last, FileTime now) {
    put(last.withLinks(0).withTimes(last.atime(), last.mtime(), now));
    if (cached.size() > MAX) {
      forgotten(cached.keySet().iterator().next());
    }
  }

  synchronized void forgotten(long inode) {
    if (cached.remove(inode) != null) {
      handoverTable.ifPresent(n -> n.remove(inode));
    }
  }

  synchronized Optional<Attributes> of(long inode) {
    return Optional.ofNullable(cached.get(inode));
  }

  /** Returns the result, or one based on the cached attributes if the inode no longer exists. */
  <T> Result<T> withFallback(
      long inode, Result<T> result, Function<Attributes, Result<T>> fromCached) {
    return result instanceof Result.Failed<T> f
            && (f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE)
        ? of(inode).map(fromCached).orElse(result)
        : result;
  }

  /** Applies a change to the cached attributes. */
  synchronized Attributes change(Attributes a, AttributeChange c, FileTime now) {
    int mode = c.mode().isPresent() ? a.type().bits() | c.mode().getAsInt() : a.mode();
    Attributes changed =
        a.withMode(
                c.clearPrivileges()
                    ? FuseRequestArguments.withoutPrivileges(mode, c.clearSetGid())
                    : mode)
            .withOwner(c.uid().orElse(a.uid()), c.gid().orElse(a.gid()))
            .withTimes(
                c.atime().orElse(a.atime()), c.mtime().orElse(a.mtime()), c.ctime().orElse(now));
    if (cached.containsKey(a.inode())) {
      put(changed);
    }
    return changed;
  }
}
