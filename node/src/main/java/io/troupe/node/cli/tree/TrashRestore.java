package io.troupe.node.cli.tree;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.backup.Progress;
import io.troupe.gateway.admin.VolumeAdmin;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.LongAdder;

/** Restores the entries that a {@link TrashWalk} finds: for each name, the newest. */
final class TrashRestore {
  /**
   * A longer pause separates two removals. Earlier files must not return with an {@code rm -rf}: an
   * old journal, for example, would roll its database back.
   */
  static final Duration MAX_PAUSE = Duration.ofSeconds(10);

  private static final Duration MAX_REPLACED_LATER = Duration.ofMinutes(10);
  private static final long MICROS_PER_SECOND = 1_000_000;

  private final VolumeAdmin volume;
  private final TrashWalk walk;
  private final Optional<Name> newName;
  private final Progress progress;
  private final PathProblems problems;
  private final LongAdder files = new LongAdder();
  private final LongAdder directories = new LongAdder();
  private final LongAdder older = new LongAdder();

  /** Shared by the versions of the target's parent. */
  private final Set<Name> seenTarget = new HashSet<>();

  /** The removed directories above the target, with whether their restore has succeeded. */
  private final Map<Long, Boolean> ancestors = new HashMap<>();

  /**
   * What was restored, and what stays in the trash.
   *
   * @param older the entries before the chosen time, and earlier versions of a name
   */
  record Outcome(Instant since, long files, long directories, long older) {}

  /**
   * Creates a restore.
   *
   * @param newName the name for the target itself, if it is not to get its old one
   */
  TrashRestore(
      VolumeAdmin volume,
      TrashWalk walk,
      Optional<Name> newName,
      Progress progress,
      PathProblems problems) {
    this.volume = volume;
    this.walk = walk;
    this.newName = newName;
    this.progress = progress;
    this.problems = problems;
  }

  /**
   * Returns when the last removal at or below the target began; empty if there was none. A file
   * that was purged or replaced, as by an editor's save, does not hide a removal shortly before it.
   */
  Optional<Instant> startOfLastRemoval() {
    NavigableSet<Long> seconds = new ConcurrentSkipListSet<>();
    NavigableSet<Long> others = new ConcurrentSkipListSet<>();
    walk.run(
        problems,
        directory ->
            page -> {
              for (TrashEntry e : page) {
                boolean isReplaced =
                    e.isNameInUse() && !e.isDirectory() && !walk.isParentOfTarget(directory);
                (isReplaced || e.attributes().isEmpty() ? others : seconds)
                    .add(e.removedMicros() / MICROS_PER_SECOND);
              }
              return page;
            });
    return startOfLastRemoval(seconds, others).map(Instant::ofEpochSecond);
  }

  static Optional<Long> startOfLastRemoval(
      NavigableSet<Long> seconds, NavigableSet<Long> ofReplaced) {
    boolean isRecent =
        !seconds.isEmpty()
            && ofReplaced.higher(seconds.last() + MAX_REPLACED_LATER.toSeconds()) == null;
    return startOfLastRun(isRecent ? seconds : ofReplaced);
  }

  private static Optional<Long> startOfLastRun(NavigableSet<Long> seconds) {
    return seconds.descendingSet().stream()
        .filter(s -> seconds.subSet(s - MAX_PAUSE.toSeconds(), s).isEmpty())
        .findFirst();
  }

  Outcome run(Instant since) {
    long sinceMicros = ChronoUnit.MICROS.between(Instant.EPOCH, since);
    walk.run(problems, directory -> new DirectoryRestore(directory, sinceMicros));
    return new Outcome(since, files.sum(), directories.sum(), older.sum());
  }

  /** Restores the removed directories on the path to the target. */
  private boolean restoreAncestor(TrashWalk.Directory directory) {
    if (directory.entry().isEmpty()) {
      return true;
    }
    Boolean isRestored = ancestors.get(directory.inode());
    if (isRestored == null) {
      TrashWalk.Directory parent = directory.parent().orElseThrow();
      TrashEntry entry = directory.entry().get();
      isRestored =
          restoreAncestor(parent)
              && count(directory.path(), volume.restore(parent.inode(), entry, entry.name()));
      ancestors.put(directory.inode(), isRestored);
    }
    return isRestored;
  }

  private boolean count(String path, CompletionStage<Result<Attributes>> reply) {
    Result<Attributes> result = DirectoryTasks.await(reply);
    switch (result) {
      case Result.Ok<Attributes>(Attributes a) -> {
        (a.isDirectory() ? directories : files).increment();
        progress.addFile();
        progress.addBytes(a.sizeBytes());
      }
      case Result.Failed<Attributes> f when f.errno() == Errno.EEXIST ->
          problems.add(path, "the name is in use; restore this path with --as NAME");
      case Result.Failed<Attributes> f when f.errno() == Errno.ENOENT ->
          problems.add(path, "it has been purged, or its directory was removed again");
      case Result.Failed<Attributes> f -> problems.add(path, f);
    }
    return result instanceof Result.Ok<Attributes>;
  }

  private final class DirectoryRestore implements TrashWalk.Visitor {
    private final TrashWalk.Directory directory;
    private final long sinceMicros;
    private final boolean isParentOfTarget;
    private final Set<Name> seen;
    private Optional<FileTime> mtimeBefore = Optional.empty();

    DirectoryRestore(TrashWalk.Directory directory, long sinceMicros) {
      this.directory = directory;
      this.sinceMicros = sinceMicros;
      this.isParentOfTarget = walk.isParentOfTarget(directory);
      this.seen = isParentOfTarget ? seenTarget : new HashSet<>();
    }

    @Override
    public List<TrashEntry> visit(List<TrashEntry> page) {
      List<TrashEntry> chosen = new ArrayList<>();
      for (TrashEntry entry : page) {
        if (entry.removedMicros() >= sinceMicros && seen.add(entry.name())) {
          chosen.add(entry);
          mtimeBefore = Optional.of(entry.directoryMtime());
        } else {
          older.increment();
        }
      }
      if (chosen.isEmpty() || (isParentOfTarget && !restoreAncestor(directory))) {
        return List.of();
      }
      List<CompletionStage<Result<Attributes>>> replies =
          chosen.stream().map(e -> volume.restore(directory.inode(), e, nameFor(e))).toList();
      List<TrashEntry> restored = new ArrayList<>();
      for (int i = 0; i < chosen.size(); i++) {
        if (count(TreeArgument.child(directory.path(), nameFor(chosen.get(i))), replies.get(i))) {
          restored.add(chosen.get(i));
        }
      }
      return restored;
    }

    private Name nameFor(TrashEntry entry) {
      return isParentOfTarget ? newName.orElse(entry.name()) : entry.name();
    }

    /** A directory that was never removed keeps the time of the restore, as after any change. */
    @Override
    public void end(long hiddenMicros) {
      if (directory.entry().isEmpty() || isParentOfTarget) {
        return;
      }
      if (hiddenMicros >= sinceMicros) {
        problems.add(
            directory.path(),
            "its trash also has files of other users, which they or root can restore");
      }
      if (mtimeBefore.isPresent()
          && DirectoryTasks.await(volume.setMtime(directory.inode(), mtimeBefore.get()))
              instanceof Result.Failed<Attributes> f) {
        problems.add(directory.path(), f);
      }
    }
  }
}
