package io.troupe.mrc.namespace;

import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.across.Vote;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.volume.DirectoryCookies;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Writes a partition's records for two-phase commit. A prepare stores the operations and locks the
 * affected names and inodes. Conflicting changes are refused until the transaction ends, so the
 * preconditions still hold at commit.
 */
record Promises(TreeChange tree, FileTime now, Removal removal) {
  /**
   * Validates, locks and records a transaction's operations.
   *
   * @param ticket a new random number for each request
   */
  Result<Vote> prepare(TransactionId id, List<Share> shares, long ticket) {
    Optional<Intent> there = tree.intent(id);
    if (there.isPresent()) {
      return Result.ok(new Vote.Ready(there.get().ticket(), there.get().made()));
    }
    if (!tree.takesNames()) {
      return Result.failed(Errno.ENOENT, "no partition " + tree.partition);
    }
    Result<Vote> looked = look(id, shares);
    if (!(looked instanceof Result.Ok<Vote>(Vote.Ready ready))) {
      return looked;
    }
    long made = 0;
    for (Share share : shares) {
      if (share instanceof Share.Make m) {
        made = make(m);
      }
      tree.hold(share, id);
    }
    tree.put(id, new Intent(ticket, made, shares));
    return Result.ok(new Vote.Ready(ticket, made));
  }

  /** Commits or aborts a prepared transaction. */
  Result<Done> conclude(TransactionId id, long ticket, boolean carryOut) {
    Optional<Intent> intent = tree.intent(id);
    if (intent.isEmpty() || (carryOut && intent.get().ticket() != ticket)) {
      // Already completed. A different ticket belongs to a delayed prepare request.
      return Namespace.done();
    }
    for (Share share : intent.get().shares()) {
      tree.release(share);
      if (carryOut) {
        carryOut(share);
      } else if (share instanceof Share.Make) {
        tree.inode(intent.get().made()).ifPresent(removal::removeInode);
      }
    }
    tree.removeIntent(id);
    return Namespace.done();
  }

  /** The commit point: applies the coordinator's operations and records the decision. */
  Result<Decided> decide(
      TransactionId id, List<Share> shares, Decision decision, Outcome.Value answer) {
    return switch (look(id, shares)) {
      case Result.Failed<Vote> f -> f.as();
      case Result.Ok<Vote>(Vote.Held held) -> Result.ok(new Decided.Held(held.by()));
      case Result.Ok<Vote>(Vote.Ready ready) -> {
        shares.forEach(this::carryOut);
        tree.put(id, decision);
        yield Result.ok(new Decided.Now(answer));
      }
    };
  }

  /** Checks the operations' preconditions without changing anything. */
  Result<Vote> confirm(TransactionId id, List<Share> shares) {
    return look(id, shares);
  }

  /** Deletes a decision that all participants have applied. */
  Result<Done> forget(TransactionId id) {
    tree.removeDecision(id);
    return Namespace.done();
  }

  // ---- validation

  private Result<Vote> look(TransactionId id, List<Share> shares) {
    for (Share share : shares) {
      Optional<TransactionId> other = tree.holderOf(share, id);
      if (other.isPresent()) {
        return Result.ok(new Vote.Held(other.get()));
      }
    }
    for (Share share : shares) {
      Optional<Errno> flaw = flaw(share);
      if (flaw.isPresent()) {
        return Result.failed(flaw.get(), share + " of " + id);
      }
    }
    return Result.ok(new Vote.Ready(0, 0));
  }

  private Optional<Errno> flaw(Share share) {
    return switch (share) {
      case Share.Entry e -> flaw(e);
      case Share.Make m ->
          tree.accounts()
              .refusal(Account.of(m.uid(), m.gid(), m.trees()), Amount.ONE_FILE)
              .map(Result.Failed::errno);
      case Share.Link l ->
          tree.inode(l.inode())
              .map(r -> Creation.flawOfLinked(tree, r).or(() -> flawOfBoundary(l, r)))
              .orElse(Optional.of(Errno.ENOENT));
      case Share.Unlink u ->
          flawUnless(u.inode(), r -> r.isDirectory() ? Optional.of(Errno.EISDIR) : NONE);
      case Share.RemoveDirectory d ->
          flawUnless(
              d.inode(),
              r ->
                  !r.isDirectory()
                      ? Optional.of(Errno.ENOTDIR)
                      : tree.isEmpty(d.inode()) ? NONE : Optional.of(Errno.ENOTEMPTY));
      case Share.Move m -> flawUnless(m.inode(), r -> NONE);
    };
  }

  private Optional<Errno> flawOfBoundary(Share.Link link, InodeRecord file) {
    return link.trees()
        .filter(trees -> !tree.boundaryLinks().mayLink(file.attributes(), trees))
        .map(trees -> Errno.EXDEV);
  }

  private static final Optional<Errno> NONE = Optional.empty();

  /** Checks an inode. If it has vanished since planning, ESTALE triggers replanning. */
  private Optional<Errno> flawUnless(long inode, Function<InodeRecord, Optional<Errno>> look) {
    return tree.inode(inode).map(look).orElse(Optional.of(Errno.ESTALE));
  }

  private Optional<Errno> flaw(Share.Entry e) {
    Optional<InodeRecord> directory = tree.inode(e.directory());
    if (directory.isEmpty()) {
      return Optional.of(Errno.ENOENT);
    }
    if (!directory.get().isDirectory()) {
      return Optional.of(Errno.ENOTDIR);
    }
    if (tree.dentry(e.directory(), e.name()).map(Dentry::inode).orElse(0L) != e.from()) {
      return Optional.of(Errno.ESTALE);
    }
    if (e.from() == 0 && !tree.takesNames()) {
      return Optional.of(Errno.ENOENT);
    }
    return e.from() == 0 && e.to() != 0 && isCrowded(e) ? Optional.of(Errno.ENOSPC) : NONE;
  }

  /** Whether the name's hash bucket is full, counting the slots reserved for prepared entries. */
  private boolean isCrowded(Share.Entry e) {
    long first = DirectoryCookies.first(e.name());
    int promised = tree.promised(e.directory(), first);
    return promised > DirectoryCookies.MAX_ORDINAL / 2
        || tree.crowd(e.directory(), first) + promised > DirectoryCookies.MAX_ORDINAL;
  }

  // ---- application

  private long make(Share.Make m) {
    Head head = tree.head().orElseThrow();
    long inode = tree.inodeOf(head.nextSerial());
    int mode = FileType.DIRECTORY.bits() | (m.mode() & FileType.PERMISSION_MASK);
    tree.put(
        new InodeRecord(
            new Attributes(
                inode,
                mode,
                2,
                m.uid(),
                m.gid(),
                0,
                0,
                0,
                now,
                now,
                now,
                Optional.of(now),
                m.trees()),
            m.parent(),
            OptionalLong.empty(),
            Optional.empty(),
            Optional.empty(),
            m.newFileReplicas()));
    tree.put(head.serialTaken().counted(1, 0));
    return inode;
  }

  private void carryOut(Share share) {
    switch (share) {
      case Share.Entry e -> carryOut(e);
      case Share.Make m -> {} // The prepare has created the directory.
      case Share.Link l ->
          tree.inode(l.inode())
              .ifPresent(
                  r ->
                      Creation.addLink(
                          tree, r, l.directory(), l.trees().orElse(r.attributes().trees()), now));
      case Share.Unlink u ->
          tree.inode(u.inode()).ifPresent(r -> removal.dropLink(r, u.directory(), u.trees()));
      case Share.RemoveDirectory d -> tree.inode(d.inode()).ifPresent(removal::removeInode);
      case Share.Move m ->
          tree.inode(m.inode())
              .map(r -> r.linked(0, now))
              .ifPresent(r -> tree.put(tree.moved(r, m.from(), m.parent())));
    }
  }

  private void carryOut(Share.Entry e) {
    Optional<Dentry> there = tree.dentry(e.directory(), e.name());
    if (there.isEmpty()) {
      boolean entered = tree.enter(e.directory(), e.name(), e.to());
      if (!entered) {
        throw new IllegalStateException("no hash slot for " + e + ", which was prepared");
      }
    } else if (e.to() == 0) {
      tree.remove(e.directory(), there.get());
    } else {
      tree.redirect(e.directory(), there.get(), e.to());
    }
    tree.inode(e.directory()).ifPresent(d -> tree.put(d.touched(e.subdirectories(), now)));
  }
}
