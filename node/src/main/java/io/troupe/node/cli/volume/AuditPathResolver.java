package io.troupe.node.cli.volume;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.gateway.fs.VolumeFileSystem;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;

/**
 * Resolves the inodes of audit log entries to paths. Prefers the names seen in earlier entries, and
 * falls back to the current namespace.
 */
final class AuditPathResolver {
  private static final int MAX_ENTRIES = 1_000_000;
  private static final int MAX_DEPTH = 2_048;

  /** Looks up the current path of an inode. */
  interface CurrentPathLookup {
    Optional<String> pathOf(long inode) throws InterruptedException;
  }

  private final CurrentPathLookup currentPaths;
  private final SequencedMap<Long, AuditEntry.Target> names = new LinkedHashMap<>();
  private final Map<AuditEntry.Target, Long> inodes = new HashMap<>();

  AuditPathResolver(CurrentPathLookup currentPaths) {
    this.currentPaths = currentPaths;
  }

  /** Returns a lookup that walks the volume once, on first use. */
  static CurrentPathLookup byTreeWalk(VolumeFileSystem fs) {
    Map<Long, String> found = new HashMap<>();
    DirectoryTreeWalker.Visitor note =
        (inode, path) -> {
          if (found.size() < MAX_ENTRIES) {
            found.put(inode, path);
          }
        };
    return inode -> {
      if (found.isEmpty()) {
        new DirectoryTreeWalker(
                (directory, after, most) ->
                    found.size() < MAX_ENTRIES
                        ? fs.readDirectory(directory, after, most)
                        : CompletableFuture.completedFuture(Result.failed(Errno.ENOENT)),
                note,
                note)
            .walk(FileId.ROOT_INODE, "/");
      }
      return Optional.ofNullable(found.get(inode));
    };
  }

  /** Returns the target's path, with {@code #INODE} in place of an unknown prefix. */
  String resolve(AuditEntry.Target target) throws InterruptedException {
    Deque<String> parts = new ArrayDeque<>();
    if (!target.name().equals(Name.NONE)) {
      parts.push("/" + FileNameTextEncoding.decode(target.name().bytes()));
    }
    long at = target.inode();
    for (AuditEntry.Target name = names.get(at);
        name != null && parts.size() < MAX_DEPTH;
        name = names.get(at)) {
      parts.push("/" + FileNameTextEncoding.decode(name.name().bytes()));
      at = name.inode();
    }
    parts.push(at == FileId.ROOT_INODE ? "" : currentPaths.pathOf(at).orElse("#" + at));
    String path = String.join("", parts);
    return path.isEmpty() ? "/" : path;
  }

  /** Records the names that an entry creates or changes, to resolve later entries. */
  void trackNames(AuditEntry e) {
    if (e.errno() != 0 || e.to().isEmpty()) {
      return;
    }
    if (e.makes()) {
      putName(e.to().get().inode(), e.target());
    } else if (e.action() == AuditEntry.Action.RENAME) {
      Optional<Long> moved = Optional.ofNullable(inodes.remove(e.target()));
      Optional.ofNullable(inodes.remove(e.to().get()))
          .filter(other -> e.detail().equals(AuditEntry.EXCHANGE))
          .ifPresent(other -> putName(other, e.target()));
      moved.ifPresent(inode -> putName(inode, e.to().get()));
    } else if (!names.containsKey(e.target().inode())) {
      putName(e.target().inode(), e.to().get());
    }
  }

  private void putName(long inode, AuditEntry.Target name) {
    if (name.name().equals(Name.NONE)) {
      return;
    }
    Optional.ofNullable(names.putLast(inode, name))
        .ifPresent(former -> inodes.remove(former, inode));
    inodes.put(name, inode);
    if (names.size() > MAX_ENTRIES) {
      Map.Entry<Long, AuditEntry.Target> oldest = names.pollFirstEntry();
      inodes.remove(oldest.getValue(), oldest.getKey());
    }
  }
}
