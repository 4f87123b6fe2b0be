package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.RenameMode;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** The sequential reference model of a directory tree. */
final class DirectoryTreeModel {
  /** Directories with their entries; everything else is a file. */
  final Map<Long, Map<Name, Long>> directories = new TreeMap<>();

  DirectoryTreeModel() {
    directories.put(FileId.ROOT_INODE, new TreeMap<>());
  }

  private DirectoryTreeModel(DirectoryTreeModel other) {
    other.directories.forEach((inode, entries) -> directories.put(inode, new TreeMap<>(entries)));
  }

  /** Returns the error that an operation would get now; empty if it would succeed. */
  Optional<Errno> wouldFail(SimNamespaceChange op) {
    return new DirectoryTreeModel(this).apply(op, TransactionParticipantOperation.MADE);
  }

  /** Whether it is a rename between two names of one inode, which succeeds and does nothing. */
  boolean isNoOp(SimNamespaceChange op) {
    return op instanceof SimNamespaceChange.CrossPartition(CrossPartitionChange.Rename t)
        && t.mode() != RenameMode.NO_REPLACE
        && directories.containsKey(t.parent())
        && directories.containsKey(t.newParent())
        && entries(t.parent()).containsKey(t.name())
        && Objects.equals(
            entries(t.parent()).get(t.name()), entries(t.newParent()).get(t.newName()));
  }

  private Map<Name, Long> entries(long directory) {
    return Objects.requireNonNull(directories.get(directory));
  }

  long links(long inode) {
    return directories.containsKey(inode)
        ? 2 + entries(inode).values().stream().filter(directories::containsKey).count()
        : directories.values().stream()
            .flatMap(d -> d.values().stream())
            .filter(i -> i == inode)
            .count();
  }

  private boolean isWithin(long directory, long ancestor) {
    return directory == ancestor
        || entries(ancestor).values().stream()
            .anyMatch(i -> directories.containsKey(i) && isWithin(directory, i));
  }

  /**
   * Applies an operation that the real partitions have committed.
   *
   * @param made the number of the inode that it created
   * @return the error if the model refuses it
   */
  Optional<Errno> apply(SimNamespaceChange op, long made) {
    return switch (op) {
      case SimNamespaceChange.Create c -> addEntry(c.parent(), c.name(), made);
      case SimNamespaceChange.CrossPartition(CrossPartitionChange.MakeDirectory t) -> {
        Optional<Errno> error = addEntry(t.parent(), t.name(), made);
        if (error.isEmpty()) {
          directories.put(made, new TreeMap<>());
        }
        yield error;
      }
      case SimNamespaceChange.CrossPartition(CrossPartitionChange.Link t) ->
          links(t.inode()) == 0 || directories.containsKey(t.inode())
              ? Optional.of(Errno.EPERM)
              : addEntry(t.newParent(), t.newName(), t.inode());
      case SimNamespaceChange.CrossPartition(CrossPartitionChange.Unlink t) ->
          remove(t.parent(), t.name(), false);
      case SimNamespaceChange.CrossPartition(CrossPartitionChange.RemoveDirectory t) ->
          remove(t.parent(), t.name(), true);
      case SimNamespaceChange.CrossPartition(CrossPartitionChange.Rename t) -> rename(t);
    };
  }

  private Optional<Errno> addEntry(long parent, Name name, long inode) {
    if (!directories.containsKey(parent)) {
      return Optional.of(Errno.ENOENT);
    }
    return entries(parent).putIfAbsent(name, inode) == null
        ? Optional.empty()
        : Optional.of(Errno.EEXIST);
  }

  private Optional<Errno> remove(long parent, Name name, boolean directory) {
    Long inode = directories.containsKey(parent) ? entries(parent).get(name) : null;
    if (inode == null) {
      return Optional.of(Errno.ENOENT);
    }
    if (directory != directories.containsKey(inode)) {
      return Optional.of(directory ? Errno.ENOTDIR : Errno.EISDIR);
    }
    if (directory && !entries(inode).isEmpty()) {
      return Optional.of(Errno.ENOTEMPTY);
    }
    entries(parent).remove(name);
    directories.remove(inode);
    return Optional.empty();
  }

  private Optional<Errno> rename(CrossPartitionChange.Rename t) {
    Map<Name, Long> source = directories.get(t.parent());
    Map<Name, Long> target = directories.get(t.newParent());
    if (source == null || target == null || !source.containsKey(t.name())) {
      return Optional.of(Errno.ENOENT);
    }
    long moved = source.get(t.name());
    Long old = target.get(t.newName());
    if (t.mode() == RenameMode.NO_REPLACE && old != null) {
      return Optional.of(Errno.EEXIST);
    }
    if (directories.containsKey(moved) && isWithin(t.newParent(), moved)) {
      return Optional.of(Errno.EINVAL);
    }
    if (t.mode() == RenameMode.EXCHANGE) {
      if (old == null) {
        return Optional.of(Errno.ENOENT);
      }
      if (directories.containsKey(old) && isWithin(t.parent(), old)) {
        return Optional.of(Errno.EINVAL);
      }
      source.put(t.name(), old);
      target.put(t.newName(), moved);
      return Optional.empty();
    }
    if (old != null && old == moved) {
      return Optional.empty(); // two names of one file: both stay
    }
    if (old != null) {
      Optional<Errno> error = remove(t.newParent(), t.newName(), directories.containsKey(moved));
      if (error.isPresent()) {
        return error;
      }
    }
    source.remove(t.name());
    target.put(t.newName(), moved);
    return Optional.empty();
  }
}
