package io.troupe.node.cli.tree;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.permission.TrashAccess;
import io.troupe.actors.permission.UserIdentity;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.volume.DirectoryUsagePage;
import io.troupe.gateway.admin.VolumeAdmin;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the trash at and below a path. The trash is stored by directory, so the walk visits the
 * live directories, and also the removed ones, several of which may have had the same path.
 */
final class TrashWalk {
  /**
   * A directory that is live or in the trash.
   *
   * @param depth 0 for the root
   * @param entry its entry in the trash; empty if it is live
   */
  record Directory(
      long inode, String path, int depth, Optional<Directory> parent, Optional<TrashEntry> entry) {
    String pathOf(TrashEntry child) {
      return TreeArgument.child(path, child.name());
    }
  }

  /** Receives the entries of one directory, newest first, on one thread. */
  interface Visitor {
    /** Handles a page, and returns the entries into which the walk may descend. */
    List<TrashEntry> visit(List<TrashEntry> page);

    /** Follows the last page, with the latest {@link TrashPage#hiddenMicros}. */
    default void end(long hiddenMicros) {}

    /** Precedes a page, with its entries that are not on the way to the target. */
    default void skip(List<TrashEntry> others) {}
  }

  private final VolumeAdmin volume;
  private final TreeArgument target;
  private final Optional<UserIdentity> user;
  private final boolean skipsLiveTarget;
  private final Predicate<Name> isOmitted;

  /**
   * Creates a walk that can be run several times.
   *
   * @param user if present, only this user's entries are found
   * @param skipsLiveTarget whether to leave out the directory that now has the target's path
   * @param isOmitted the names to leave out below the target, with all that they contain
   */
  TrashWalk(
      VolumeAdmin volume,
      TreeArgument target,
      Optional<UserIdentity> user,
      boolean skipsLiveTarget,
      Predicate<Name> isOmitted) {
    this.volume = volume;
    this.target = target;
    this.user = user;
    this.skipsLiveTarget = skipsLiveTarget;
    this.isOmitted = isOmitted;
  }

  /** Whether a directory's entries are the target itself, in its versions. */
  boolean isParentOfTarget(Directory directory) {
    return directory.depth() == target.names().size() - 1;
  }

  /**
   * Visits directories concurrently, each after the page that has its own entry. The versions of a
   * directory above the target are visited one after another, newest first.
   */
  void run(PathProblems problems, Function<Directory, Visitor> visitors) {
    Pass pass = new Pass(problems, visitors);
    Directory root =
        new Directory(volume.root(), target.rootText(), 0, Optional.empty(), Optional.empty());
    pass.tasks.run(() -> pass.visit(root));
  }

  private final class Pass {
    private final DirectoryTasks tasks = new DirectoryTasks();
    private final PathProblems problems;
    private final Function<Directory, Visitor> visitors;

    Pass(PathProblems problems, Function<Directory, Visitor> visitors) {
      this.problems = problems;
      this.visitors = visitors;
    }

    void visit(Directory directory) {
      Optional<Name> only = target.names().stream().skip(directory.depth()).findFirst();
      // The live ones come first, because a restore adds directories that it visits anyway.
      if (directory.entry().isEmpty()) {
        if (only.isEmpty()) {
          addLiveSubdirectories(directory);
        } else if (!skipsLiveTarget || !isParentOfTarget(directory)) {
          addIfDirectory(directory, only.get());
        }
      }
      boolean isAboveTarget = directory.depth() < target.names().size() - 1;
      Visitor visitor = isAboveTarget ? page -> page : visitors.apply(directory);
      long hiddenMicros = 0;
      for (long before = Long.MAX_VALUE; before != 0; ) {
        Optional<TrashPage> page =
            read(directory, volume.listTrash(directory.inode(), before))
                .map(p -> user.map(u -> new TrashAccess(u, volume.root()).filter(p)).orElse(p));
        hiddenMicros = Math.max(hiddenMicros, page.map(TrashPage::hiddenMicros).orElse(0L));
        Map<Boolean, List<TrashEntry>> isWanted =
            page.map(TrashPage::entries).orElse(List.of()).stream()
                .collect(
                    Collectors.partitioningBy(
                        e ->
                            only.isEmpty()
                                ? !isOmitted.test(e.name())
                                : only.get().equals(e.name())));
        visitor.skip(isWanted.getOrDefault(false, List.of()));
        visitor.visit(isWanted.getOrDefault(true, List.of())).stream()
            .filter(TrashEntry::isDirectory)
            .forEach(e -> add(directory, e.name(), e.inode(), Optional.of(e)));
        before = page.map(TrashPage::next).orElse(0L);
      }
      visitor.end(hiddenMicros);
    }

    private void add(Directory parent, Name name, long inode, Optional<TrashEntry> entry) {
      Directory child =
          new Directory(
              inode,
              TreeArgument.child(parent.path(), name),
              parent.depth() + 1,
              Optional.of(parent),
              entry);
      if (child.depth() < target.names().size()) {
        visit(child);
      } else if (child.depth() == target.names().size() || !isOmitted.test(name)) {
        tasks.add(() -> visit(child));
      }
    }

    private void addIfDirectory(Directory parent, Name name) {
      read(parent, volume.lookup(parent.inode(), name))
          .filter(Attributes::isDirectory)
          .ifPresent(a -> add(parent, name, a.inode(), Optional.empty()));
    }

    private void addLiveSubdirectories(Directory parent) {
      long cookie = 0;
      do {
        Optional<DirectoryUsagePage> page = read(parent, volume.sum(parent.inode(), cookie));
        page.ifPresent(
            p -> {
              p.subdirectories().forEach(e -> add(parent, e.name(), e.inode(), Optional.empty()));
              p.unsummed().stream()
                  .filter(
                      e -> PartitionId.numberOf(e.inode()) != PartitionId.numberOf(parent.inode()))
                  .forEach(e -> addIfDirectory(parent, e.name()));
            });
        cookie = page.map(DirectoryUsagePage::next).orElse(0L);
      } while (cookie != 0);
    }

    /** A directory that the user may not read has nothing for the user, unless it is the target. */
    private <T> Optional<T> read(Directory directory, CompletionStage<Result<T>> reply) {
      return switch (DirectoryTasks.await(reply)) {
        case Result.Ok<T>(T value) -> Optional.of(value);
        case Result.Failed<T> f -> {
          boolean isOfOthers =
              f.errno() == Errno.EACCES && directory.depth() != target.names().size();
          if (!PathProblems.isGone(f) && !isOfOthers) {
            problems.add(directory.path(), f);
          }
          yield Optional.empty();
        }
      };
    }
  }
}
