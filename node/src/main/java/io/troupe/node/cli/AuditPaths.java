package io.troupe.node.cli;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.NameText;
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
final class AuditPaths {
  private static final int MOST = 1_000_000;
  private static final int DEEPEST = 2_048;

  /** Looks up the current path of an inode. */
  interface Present {
    Optional<String> pathOf(long inode) throws InterruptedException;
  }

  private final Present present;
  private final SequencedMap<Long, AuditEntry.Target> names = new LinkedHashMap<>();
  private final Map<AuditEntry.Target, Long> inodes = new HashMap<>();

  AuditPaths(Present present) {
    this.present = present;
  }

  /** Returns a lookup that walks the volume once, on first use. */
  static Present walking(VolumeFileSystem fs) {
    Map<Long, String> found = new HashMap<>();
    TreeWalk.Visitor note =
        (inode, path) -> {
          if (found.size() < MOST) {
            found.put(inode, path);
          }
        };
    return inode -> {
      if (found.isEmpty()) {
        new TreeWalk(
                (directory, after, most) ->
                    found.size() < MOST
                        ? fs.readDirectory(directory, after, most)
                        : CompletableFuture.completedFuture(Result.failed(Errno.ENOENT)),
                note,
                note)
            .from(FileId.ROOT_INODE, "/");
      }
      return Optional.ofNullable(found.get(inode));
    };
  }

  /** Returns the target's path, with {@code #INODE} in place of an unknown prefix. */
  String of(AuditEntry.Target target) throws InterruptedException {
    Deque<String> parts = new ArrayDeque<>();
    if (!target.name().equals(Name.NONE)) {
      parts.push("/" + NameText.decode(target.name().bytes()));
    }
    long at = target.inode();
    for (AuditEntry.Target name = names.get(at);
        name != null && parts.size() < DEEPEST;
        name = names.get(at)) {
      parts.push("/" + NameText.decode(name.name().bytes()));
      at = name.inode();
    }
    parts.push(at == FileId.ROOT_INODE ? "" : present.pathOf(at).orElse("#" + at));
    String path = String.join("", parts);
    return path.isEmpty() ? "/" : path;
  }

  /** Records the names that an entry creates or changes, to resolve later entries. */
  void learn(AuditEntry e) {
    if (e.errno() != 0 || e.to().isEmpty()) {
      return;
    }
    if (e.makes()) {
      name(e.to().get().inode(), e.target());
    } else if (e.action() == AuditEntry.Action.RENAME) {
      Optional<Long> moved = Optional.ofNullable(inodes.remove(e.target()));
      Optional.ofNullable(inodes.remove(e.to().get()))
          .filter(other -> e.detail().equals(AuditEntry.EXCHANGE))
          .ifPresent(other -> name(other, e.target()));
      moved.ifPresent(inode -> name(inode, e.to().get()));
    } else if (!names.containsKey(e.target().inode())) {
      name(e.target().inode(), e.to().get());
    }
  }

  private void name(long inode, AuditEntry.Target name) {
    if (name.name().equals(Name.NONE)) {
      return;
    }
    Optional.ofNullable(names.putLast(inode, name))
        .ifPresent(former -> inodes.remove(former, inode));
    inodes.put(name, inode);
    if (names.size() > MOST) {
      Map.Entry<Long, AuditEntry.Target> oldest = names.pollFirstEntry();
      inodes.remove(oldest.getValue(), oldest.getKey());
    }
  }
}
