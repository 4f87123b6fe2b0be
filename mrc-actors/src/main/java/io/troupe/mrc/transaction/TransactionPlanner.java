package io.troupe.mrc.transaction;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.RenameChecks;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Splits a change into operations for each partition. Planning takes no locks: each operation has
 * preconditions, and ESTALE triggers replanning if they no longer hold.
 */
record TransactionPlanner(
    LocalTransactionServices local,
    TransactionMessageSender peers,
    DirectoryPlacement directories) {
  void plan(VolumeCommand.Change change, Consumer<Result<TransactionPlan>> planned) {
    Consumer<Result<TransactionPlan>> answer =
        local.records().trashUsage().retention().isPositive()
            ? plan -> planned.accept(plan.map(TransactionPlan::withTrash))
            : planned;
    switch (change) {
      case VolumeCommand.MakeDirectory t -> answer.accept(makeDirectory(t));
      case VolumeCommand.Unlink t -> answer.accept(unlink(t));
      case VolumeCommand.RemoveDirectory t -> answer.accept(removeDirectory(t));
      case VolumeCommand.Link t ->
          ifInSameSubtrees(t.newParent(), t.inode(), answer, () -> link(t, answer));
      case VolumeCommand.Rename t ->
          ifInSameSubtrees(t.parent(), t.newParent(), answer, () -> rename(t, answer));
      case VolumeCommand.Restore t -> restore(t, answer);
      default -> throw new IllegalArgumentException(change + " cannot span partitions");
    }
  }

  /**
   * Continues if a local directory and another inode are in the same subtrees. A missing inode is
   * detected later.
   */
  private void ifInSameSubtrees(
      long directory, long other, Consumer<Result<TransactionPlan>> answer, Runnable next) {
    if (directory == other) {
      next.run();
      return;
    }
    peers.attributes(
        other,
        found -> {
          if (found instanceof Result.Failed<Attributes> f && f.errno() != Errno.ENOENT) {
            answer.accept(f.as());
          } else if (found instanceof Result.Ok<Attributes>(Attributes target)
              && local.records().attributes(directory)
                  instanceof Result.Ok<Attributes>(Attributes here)
              && !here.trees().equals(target.trees())
              && !mayCrossBoundary(target)) {
            answer.accept(RenameChecks.crossSubtreeError());
          } else {
            next.run();
          }
        });
  }

  /** Only the partition of a hard-linked file knows whether it has names outside its subtrees. */
  private boolean mayCrossBoundary(Attributes a) {
    return local.peersCheckLinks() && !a.isDirectory() && a.nlink() > 1;
  }

  /** Returns a local directory's subtrees, which are the same for both directories of a rename. */
  private List<Long> subtreesOf(long directory) {
    return local.records().attributes(directory) instanceof Result.Ok<Attributes>(Attributes a)
        ? a.trees()
        : List.of();
  }

  private Result<TransactionPlan> makeDirectory(VolumeCommand.MakeDirectory t) {
    return local
        .records()
        .newDirectory(t.parent(), t.name(), t.mode(), t.caller(), directories)
        .map(
            make ->
                Result.ok(
                    TransactionPlan.of(
                        make,
                        new TransactionParticipantOperation.Entry(
                            t.parent(), t.name(), 0, TransactionParticipantOperation.MADE, 1),
                        TransactionParticipantOperation.MADE)))
        .orElse(Result.failed(Errno.ESTALE));
  }

  private void link(VolumeCommand.Link t, Consumer<Result<TransactionPlan>> answer) {
    long old = t.replaces().isPresent() ? local.records().target(t.newParent(), t.newName()) : 0;
    if (old != 0) {
      peers.follow(
          old,
          found ->
              answer.accept(
                  switch (found) {
                    case Result.Ok<Attributes>(Attributes file) -> linkOver(t, file);
                    case Result.Failed<Attributes> f -> f.as();
                  }));
    } else if (t.replaces().filter(ExpectedInode::mustExist).isPresent()) {
      answer.accept(Result.failed(Errno.ESTALE));
    } else {
      answer.accept(Result.ok(TransactionPlan.of(newLink(t), entryOf(t, 0, t.inode()), t.inode())));
    }
  }

  private Result<TransactionPlan> linkOver(VolumeCommand.Link t, Attributes old) {
    Optional<Errno> error = t.replaces().orElseThrow().checkReplacement(old);
    if (error.isPresent() || old.inode() == t.inode()) {
      Result<ReplyCacheEntry.Value> answer =
          error.isPresent()
              ? Result.failed(error.get())
              : Result.ok(new ReplyCacheEntry.Value(t.inode(), false));
      return Result.ok(
          new TransactionPlan(
              List.of(),
              List.of(entryOf(t, old.inode(), old.inode())),
              List.of(),
              0,
              Optional.of(answer)));
    }
    TransactionPlan plan =
        divide(
            List.of(
                entryOf(t, old.inode(), t.inode()),
                newLink(t),
                new TransactionParticipantOperation.Unlink(
                    old.inode(), t.newParent(), subtreesOf(t.newParent()), t.replaces())),
            List.of());
    return Result.ok(
        new TransactionPlan(
            plan.toPrepare(), plan.withDecision(), List.of(), t.inode(), Optional.empty()));
  }

  private TransactionParticipantOperation newLink(VolumeCommand.Link t) {
    return new TransactionParticipantOperation.Link(
        t.inode(), t.newParent(), Optional.of(subtreesOf(t.newParent())));
  }

  private static TransactionParticipantOperation.Entry entryOf(
      VolumeCommand.Link t, long from, long to) {
    return new TransactionParticipantOperation.Entry(t.newParent(), t.newName(), from, to, 0);
  }

  private void restore(VolumeCommand.Restore t, Consumer<Result<TransactionPlan>> answer) {
    peers.restorable(
        t.inode(),
        found ->
            answer.accept(
                found.map(
                    a ->
                        new TransactionPlan(
                            List.of(
                                new TransactionParticipantOperation.Relink(
                                    t.inode(), t.directory(), subtreesOf(t.directory()))),
                            List.of(
                                new TransactionParticipantOperation.TakeFromTrash(
                                    t.directory(), t.removedMicros(), t.inode()),
                                new TransactionParticipantOperation.Entry(
                                    t.directory(),
                                    t.name(),
                                    0,
                                    t.inode(),
                                    a.isDirectory() ? 1 : 0)),
                            List.of(),
                            t.inode(),
                            Optional.empty()))));
  }

  private Result<TransactionPlan> unlink(VolumeCommand.Unlink t) {
    long inode = local.records().target(t.parent(), t.name());
    return inode == 0
        ? Result.failed(Errno.ESTALE)
        : Result.ok(
            TransactionPlan.of(
                new TransactionParticipantOperation.Unlink(
                    inode, t.parent(), subtreesOf(t.parent())),
                new TransactionParticipantOperation.Entry(t.parent(), t.name(), inode, 0, 0),
                0));
  }

  private Result<TransactionPlan> removeDirectory(VolumeCommand.RemoveDirectory t) {
    long inode = local.records().target(t.parent(), t.name());
    return inode == 0
        ? Result.failed(Errno.ESTALE)
        : Result.ok(
            TransactionPlan.of(
                new TransactionParticipantOperation.RemoveDirectory(inode, t.expected()),
                new TransactionParticipantOperation.Entry(t.parent(), t.name(), inode, 0, -1),
                0));
  }

  private void rename(VolumeCommand.Rename t, Consumer<Result<TransactionPlan>> answer) {
    if (t.mode().leavesWhiteout()) {
      answer.accept(
          Result.failed(Errno.EXDEV, "RENAME_WHITEOUT is not supported across partitions"));
      return;
    }
    long inode = local.records().target(t.parent(), t.name());
    Optional<Errno> error = RenameChecks.checkName(t.newName());
    if (inode == 0 || error.isPresent()) {
      answer.accept(Result.failed(error.orElse(Errno.ESTALE)));
      return;
    }
    peers.follow(
        inode,
        moved -> {
          if (moved instanceof Result.Ok<Attributes>(Attributes m)) {
            peers.lookup(t.newParent(), t.newName(), target -> answer.accept(rename(t, m, target)));
          } else {
            answer.accept(((Result.Failed<Attributes>) moved).as());
          }
        });
  }

  private Result<TransactionPlan> rename(
      VolumeCommand.Rename t, Attributes moved, Result<Attributes> target) {
    return switch (target) {
      case Result.Ok<Attributes>(Attributes old) -> renameOver(t, moved, old);
      case Result.Failed<Attributes> f when f.errno() == Errno.ESTALE ->
          // The directory no longer exists, so a retry cannot help.
          Result.failed(Errno.ENOENT, f.detail());
      case Result.Failed<Attributes> f when f.errno() != Errno.ENOENT -> f.as();
      case Result.Failed<Attributes> f ->
          t.mode() == RenameMode.EXCHANGE
              ? readOnlyPlan(t, moved.inode(), 0, f.as())
              : move(t, moved, 0, Optional.empty(), moved.isDirectory() ? 1 : 0);
    };
  }

  private Result<TransactionPlan> renameOver(
      VolumeCommand.Rename t, Attributes moved, Attributes old) {
    if (t.mode() == RenameMode.NO_REPLACE) {
      return readOnlyPlan(t, moved.inode(), old.inode(), Result.failed(Errno.EEXIST));
    }
    if (moved.inode() == old.inode()) {
      return readOnlyPlan(t, moved.inode(), old.inode(), Result.ok(ReplyCacheEntry.Value.DONE));
    }
    if (t.mode() == RenameMode.EXCHANGE) {
      return exchange(t, moved, old);
    }
    Optional<Errno> error = RenameChecks.checkReplacement(moved, old);
    if (error.isPresent()) {
      return readOnlyPlan(t, moved.inode(), old.inode(), Result.failed(error.get()));
    }
    TransactionParticipantOperation removal =
        old.isDirectory()
            ? new TransactionParticipantOperation.RemoveDirectory(old.inode())
            : new TransactionParticipantOperation.Unlink(
                old.inode(), t.newParent(), subtreesOf(t.parent()));
    return move(t, moved, old.inode(), Optional.of(removal), 0);
  }

  /**
   * Plans a reply that is valid if both names have these targets at one instant; 0 means no entry.
   */
  private Result<TransactionPlan> readOnlyPlan(
      VolumeCommand.Rename t, long moved, long old, Result<ReplyCacheEntry.Value> answer) {
    TransactionPlan checks =
        divide(
            List.of(
                new TransactionParticipantOperation.Entry(t.parent(), t.name(), moved, moved, 0),
                new TransactionParticipantOperation.Entry(t.newParent(), t.newName(), old, old, 0)),
            List.of());
    return Result.ok(
        new TransactionPlan(
            checks.toPrepare(),
            checks.withDecision(),
            checks.cycleChecks(),
            0,
            Optional.of(answer)));
  }

  /**
   * Plans to remove the old entry and point the new one at its inode.
   *
   * @param more change in the new parent's subdirectory count, if the parents differ
   */
  private Result<TransactionPlan> move(
      VolumeCommand.Rename t,
      Attributes moved,
      long old,
      Optional<TransactionParticipantOperation> removal,
      int more) {
    boolean crosses = t.parent() != t.newParent();
    boolean replacesDirectory =
        removal
            .filter(g -> g instanceof TransactionParticipantOperation.RemoveDirectory)
            .isPresent();
    List<TransactionParticipantOperation> shares = new ArrayList<>();
    int linkDelta = moved.isDirectory() && (crosses || replacesDirectory) ? -1 : 0;
    shares.add(
        new TransactionParticipantOperation.Entry(
            t.parent(), t.name(), moved.inode(), 0, linkDelta));
    shares.add(
        new TransactionParticipantOperation.Entry(
            t.newParent(), t.newName(), old, moved.inode(), crosses ? more : 0));
    shares.add(new TransactionParticipantOperation.Move(moved.inode(), t.newParent(), t.parent()));
    removal.ifPresent(shares::add);
    List<TransactionPlan.CycleCheck> cycleChecks =
        crosses && moved.isDirectory()
            ? List.of(new TransactionPlan.CycleCheck(t.newParent(), moved.inode()))
            : List.of();
    return Result.ok(divide(shares, cycleChecks));
  }

  private Result<TransactionPlan> exchange(VolumeCommand.Rename t, Attributes a, Attributes b) {
    boolean crosses = t.parent() != t.newParent();
    int more = crosses ? (a.isDirectory() ? 1 : 0) - (b.isDirectory() ? 1 : 0) : 0;
    List<TransactionPlan.CycleCheck> cycleChecks = new ArrayList<>();
    if (crosses && a.isDirectory()) {
      cycleChecks.add(new TransactionPlan.CycleCheck(t.newParent(), a.inode()));
    }
    if (crosses && b.isDirectory()) {
      cycleChecks.add(new TransactionPlan.CycleCheck(t.parent(), b.inode()));
    }
    return Result.ok(
        divide(
            List.of(
                new TransactionParticipantOperation.Entry(
                    t.parent(), t.name(), a.inode(), b.inode(), -more),
                new TransactionParticipantOperation.Entry(
                    t.newParent(), t.newName(), b.inode(), a.inode(), more),
                new TransactionParticipantOperation.Move(a.inode(), t.newParent(), t.parent()),
                new TransactionParticipantOperation.Move(b.inode(), t.parent(), t.newParent())),
            cycleChecks));
  }

  /**
   * Selects the operations to prepare: the remote ones, and also the local ones if a directory
   * changes parent, because nothing may change during the cycle check.
   */
  private TransactionPlan divide(
      List<TransactionParticipantOperation> shares, List<TransactionPlan.CycleCheck> cycleChecks) {
    List<TransactionParticipantOperation> toPrepare = new ArrayList<>();
    List<TransactionParticipantOperation> last = new ArrayList<>();
    for (TransactionParticipantOperation share : shares) {
      boolean own = share.partition() == local.partition() && cycleChecks.isEmpty();
      (own ? last : toPrepare).add(share);
    }
    return new TransactionPlan(toPrepare, last, cycleChecks, 0, Optional.empty());
  }
}
