package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.estate.NotedRemovals;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Attributes of what lost its last name by this mount, until the kernel forgets it: a directory, a
 * FIFO or what is held by O_PATH can be open although no OPEN has told the file system, which has
 * no inode of that number any more. Who holds it may still ask for its attributes and change them.
 *
 * <p>The kernel forgets most of them at once. Of what is held the newest {@link #MAX} are kept; for
 * the rest, and for what others removed, such a question ends with ESTALE. Thread-safe.
 */
final class RemovedInodes {
  static final int MAX = 1 << 16;

  private final Map<Long, Attributes> kept = new LinkedHashMap<>();
  private Optional<NotedRemovals> noted = Optional.empty();

  /** Takes over the inodes of the previous process, and records all changes for the next one. */
  synchronized void keepIn(NotedRemovals removals) {
    removals.all().forEach(a -> kept.put(a.inode(), a));
    noted = Optional.of(removals);
  }

  private void put(Attributes a) {
    kept.put(a.inode(), a);
    noted.ifPresent(n -> n.put(a));
  }

  /** Before the removal is answered: until then the kernel holds the inode. */
  synchronized void removed(Attributes last, FileTime now) {
    put(last.withLinks(0).withTimes(last.atime(), last.mtime(), now));
    if (kept.size() > MAX) {
      forgotten(kept.keySet().iterator().next());
    }
  }

  synchronized void forgotten(long inode) {
    if (kept.remove(inode) != null) {
      noted.ifPresent(n -> n.remove(inode));
    }
  }

  synchronized Optional<Attributes> of(long inode) {
    return Optional.ofNullable(kept.get(inode));
  }

  /** The result; where that is that there is no such inode, what is kept of it answers. */
  <T> Result<T> answer(long inode, Result<T> result, Function<Attributes, Result<T>> fromKept) {
    return result instanceof Result.Failed<T> f
            && (f.errno() == Errno.ENOENT || f.errno() == Errno.ESTALE)
        ? of(inode).map(fromKept).orElse(result)
        : result;
  }

  /** Changes what is kept. */
  synchronized Attributes change(Attributes a, AttributeChange c, FileTime now) {
    int mode = c.mode().isPresent() ? a.type().bits() | c.mode().getAsInt() : a.mode();
    Attributes changed =
        a.withMode(c.clearPrivileges() ? Arguments.withoutPrivileges(mode, c.clearSetGid()) : mode)
            .withOwner(c.uid().orElse(a.uid()), c.gid().orElse(a.gid()))
            .withTimes(
                c.atime().orElse(a.atime()), c.mtime().orElse(a.mtime()), c.ctime().orElse(now));
    if (kept.containsKey(a.inode())) {
      put(changed);
    }
    return changed;
  }
}
