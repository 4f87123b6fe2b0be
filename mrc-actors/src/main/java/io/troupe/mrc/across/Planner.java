package io.troupe.mrc.across;

import io.troupe.actors.across.Share;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.RenameMode;
import io.troupe.mrc.namespace.Outcome;
import io.troupe.mrc.namespace.RenameRules;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Splits a change into operations for each partition. Planning takes no locks: each operation has
 * preconditions, and ESTALE triggers replanning if they no longer hold.
 */
record Planner(LocalPartition local, Peers peers, DirectoryPlacement directories) {
  void plan(Task task, Consumer<Result<Plan>> answer) {
    switch (task) {
      case Task.MakeDirectory t -> answer.accept(makeDirectory(t));
      case Task.Unlink t -> answer.accept(unlink(t));
      case Task.RemoveDirectory t -> answer.accept(removeDirectory(t));
      case Task.Link t ->
          inSameTrees(
              t.newParent(),
              t.inode(),
              answer,
              () ->
                  answer.accept(
                      Result.ok(
                          Plan.of(
                              new Share.Link(
                                  t.inode(), t.newParent(), Optional.of(treesOf(t.newParent()))),
                              new Share.Entry(t.newParent(), t.newName(), 0, t.inode(), 0),
                              t.inode()))));
      case Task.Rename t -> inSameTrees(t.parent(), t.newParent(), answer, () -> rename(t, answer));
    }
  }

  /**
   * Continues if a local directory and another inode are in the same subtrees. A missing inode is
   * detected later.
   */
  private void inSameTrees(
      long directory, long other, Consumer<Result<Plan>> answer, Runnable goOn) {
    if (directory == other) {
      goOn.run();
      return;
    }
    peers.attributes(
        other,
        found -> {
          if (found instanceof Result.Failed<Attributes> f && f.errno() != Errno.ENOENT) {
            answer.accept(f.as());
          } else if (found instanceof Result.Ok<Attributes>(Attributes there)
              && local.records().attributes(directory)
                  instanceof Result.Ok<Attributes>(Attributes here)
              && !here.trees().equals(there.trees())
              && !mayCrossBoundary(there)) {
            answer.accept(RenameRules.betweenTrees());
          } else {
            goOn.run();
          }
        });
  }

  /** Only the partition of a hard-linked file knows whether it has names outside its subtrees. */
  private boolean mayCrossBoundary(Attributes a) {
    return local.peersCheckLinks() && !a.isDirectory() && a.nlink() > 1;
  }

  /** Returns a local directory's subtrees, which are the same for both directories of a rename. */
  private List<Long> treesOf(long directory) {
    return local.records().attributes(directory) instanceof Result.Ok<Attributes>(Attributes a)
        ? a.trees()
        : List.of();
  }

  private Result<Plan> makeDirectory(Task.MakeDirectory t) {
    return local
        .records()
        .newDirectory(t.parent(), t.name(), t.mode(), t.caller(), directories)
        .map(
            make ->
                Result.ok(
                    Plan.of(
                        make, new Share.Entry(t.parent(), t.name(), 0, Share.MADE, 1), Share.MADE)))
        .orElse(Result.failed(Errno.ESTALE));
  }

  private Result<Plan> unlink(Task.Unlink t) {
    long inode = local.records().target(t.parent(), t.name());
    return inode == 0
        ? Result.failed(Errno.ESTALE)
        : Result.ok(
            Plan.of(
                new Share.Unlink(inode, t.parent(), treesOf(t.parent())),
                new Share.Entry(t.parent(), t.name(), inode, 0, 0),
                0));
  }

  private Result<Plan> removeDirectory(Task.RemoveDirectory t) {
    long inode = local.records().target(t.parent(), t.name());
    return inode == 0
        ? Result.failed(Errno.ESTALE)
        : Result.ok(
            Plan.of(
                new Share.RemoveDirectory(inode),
                new Share.Entry(t.parent(), t.name(), inode, 0, -1),
                0));
  }

  private void rename(Task.Rename t, Consumer<Result<Plan>> answer) {
    if (t.mode().leavesWhiteout()) {
      answer.accept(
          Result.failed(Errno.EXDEV, "RENAME_WHITEOUT is not supported across partitions"));
      return;
    }
    long inode = local.records().target(t.parent(), t.name());
    Optional<Errno> flaw = RenameRules.flawOfName(t.newName());
    if (inode == 0 || flaw.isPresent()) {
      answer.accept(Result.failed(flaw.orElse(Errno.ESTALE)));
      return;
    }
    peers.follow(
        inode,
        moved -> {
          if (moved instanceof Result.Ok<Attributes>(Attributes m)) {
            peers.lookup(t.newParent(), t.newName(), there -> answer.accept(rename(t, m, there)));
          } else {
            answer.accept(((Result.Failed<Attributes>) moved).as());
          }
        });
  }

  private Result<Plan> rename(Task.Rename t, Attributes moved, Result<Attributes> there) {
    return switch (there) {
      case Result.Ok<Attributes>(Attributes old) -> renameOver(t, moved, old);
      case Result.Failed<Attributes> f when f.errno() == Errno.ESTALE ->
          // The directory no longer exists, so a retry cannot help.
          Result.failed(Errno.ENOENT, f.detail());
      case Result.Failed<Attributes> f when f.errno() != Errno.ENOENT -> f.as();
      case Result.Failed<Attributes> f ->
          t.mode() == RenameMode.EXCHANGE
              ? found(t, moved.inode(), 0, f.as())
              : move(t, moved, 0, Optional.empty(), moved.isDirectory() ? 1 : 0);
    };
  }

  private Result<Plan> renameOver(Task.Rename t, Attributes moved, Attributes old) {
    if (t.mode() == RenameMode.NO_REPLACE) {
      return found(t, moved.inode(), old.inode(), Result.failed(Errno.EEXIST));
    }
    if (moved.inode() == old.inode()) {
      return found(t, moved.inode(), old.inode(), Result.ok(Outcome.Value.DONE));
    }
    if (t.mode() == RenameMode.EXCHANGE) {
      return exchange(t, moved, old);
    }
    Optional<Errno> flaw = RenameRules.flawOfReplaced(moved, old);
    if (flaw.isPresent()) {
      return found(t, moved.inode(), old.inode(), Result.failed(flaw.get()));
    }
    Share goes =
        old.isDirectory()
            ? new Share.RemoveDirectory(old.inode())
            : new Share.Unlink(old.inode(), t.newParent(), treesOf(t.parent()));
    return move(t, moved, old.inode(), Optional.of(goes), 0);
  }

  /**
   * Plans a reply that is valid if both names have these targets at one instant; 0 means no entry.
   */
  private Result<Plan> found(Task.Rename t, long moved, long old, Result<Outcome.Value> answer) {
    Plan looks =
        divide(
            List.of(
                new Share.Entry(t.parent(), t.name(), moved, moved, 0),
                new Share.Entry(t.newParent(), t.newName(), old, old, 0)),
            List.of());
    return Result.ok(
        new Plan(looks.promised(), looks.last(), looks.ways(), 0, Optional.of(answer)));
  }

  /**
   * Plans to remove the old entry and point the new one at its inode.
   *
   * @param more change in the new parent's subdirectory count, if the parents differ
   */
  private Result<Plan> move(
      Task.Rename t, Attributes moved, long old, Optional<Share> goes, int more) {
    boolean crosses = t.parent() != t.newParent();
    boolean replacesDirectory = goes.filter(g -> g instanceof Share.RemoveDirectory).isPresent();
    List<Share> shares = new ArrayList<>();
    int less = moved.isDirectory() && (crosses || replacesDirectory) ? -1 : 0;
    shares.add(new Share.Entry(t.parent(), t.name(), moved.inode(), 0, less));
    shares.add(new Share.Entry(t.newParent(), t.newName(), old, moved.inode(), crosses ? more : 0));
    shares.add(new Share.Move(moved.inode(), t.newParent(), t.parent()));
    goes.ifPresent(shares::add);
    List<Plan.Way> ways =
        crosses && moved.isDirectory()
            ? List.of(new Plan.Way(t.newParent(), moved.inode()))
            : List.of();
    return Result.ok(divide(shares, ways));
  }

  private Result<Plan> exchange(Task.Rename t, Attributes a, Attributes b) {
    boolean crosses = t.parent() != t.newParent();
    int more = crosses ? (a.isDirectory() ? 1 : 0) - (b.isDirectory() ? 1 : 0) : 0;
    List<Plan.Way> ways = new ArrayList<>();
    if (crosses && a.isDirectory()) {
      ways.add(new Plan.Way(t.newParent(), a.inode()));
    }
    if (crosses && b.isDirectory()) {
      ways.add(new Plan.Way(t.parent(), b.inode()));
    }
    return Result.ok(
        divide(
            List.of(
                new Share.Entry(t.parent(), t.name(), a.inode(), b.inode(), -more),
                new Share.Entry(t.newParent(), t.newName(), b.inode(), a.inode(), more),
                new Share.Move(a.inode(), t.newParent(), t.parent()),
                new Share.Move(b.inode(), t.parent(), t.newParent())),
            ways));
  }

  /**
   * Selects the operations to prepare: the remote ones, and also the local ones if a directory
   * changes parent, because nothing may change during the cycle check.
   */
  private Plan divide(List<Share> shares, List<Plan.Way> ways) {
    List<Share> promised = new ArrayList<>();
    List<Share> last = new ArrayList<>();
    for (Share share : shares) {
      boolean own = share.partition() == local.partition() && ways.isEmpty();
      (own ? last : promised).add(share);
    }
    return new Plan(promised, last, ways, 0, Optional.empty());
  }
}
