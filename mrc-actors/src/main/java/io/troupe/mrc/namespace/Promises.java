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
 * The part of a partition in transactions. A promise is a record of its shares, and holds on what
 * they concern: whoever else would change that is refused until the transaction has ended, so that
 * what was looked at when the promise was given is still so when it is kept.
 */
record Promises(TreeChange tree, FileTime now, Removal removal) {
  /**
   * Promises to carry shares out, or to drop them.
   *
   * @param ticket drawn anew for each request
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

  /** The transaction has ended: a promise is kept or dropped. */
  Result<Done> conclude(TransactionId id, long ticket, boolean carryOut) {
    Optional<Intent> intent = tree.intent(id);
    if (intent.isEmpty() || (carryOut && intent.get().ticket() != ticket)) {
      // Done before; another ticket is that of a request to prepare that came late.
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

  /**
   * The moment at which a transaction is carried out: the coordinator's own shares, and the
   * decision that binds the others.
   */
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

  /** Whether all is as shares expect it; nothing is done. */
  Result<Vote> confirm(TransactionId id, List<Share> shares) {
    return look(id, shares);
  }

  /** All that take part have done their shares. */
  Result<Done> forget(TransactionId id) {
    tree.removeDecision(id);
    return Namespace.done();
  }

  // ---- what is looked at before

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

  /** What an entry led to a moment ago and is gone calls for another look. */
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

  /** A name that is promised has its place, whoever comes before it. */
  private boolean isCrowded(Share.Entry e) {
    long first = DirectoryCookies.first(e.name());
    int promised = tree.promised(e.directory(), first);
    return promised > DirectoryCookies.MAX_ORDINAL / 2
        || tree.crowd(e.directory(), first) + promised > DirectoryCookies.MAX_ORDINAL;
  }

  // ---- what is done then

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
      case Share.Make m -> {} // It is there since it was promised.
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
        throw new IllegalStateException("no room for " + e + ", which was promised");
      }
    } else if (e.to() == 0) {
      tree.remove(e.directory(), there.get());
    } else {
      tree.redirect(e.directory(), there.get(), e.to());
    }
    tree.inode(e.directory()).ifPresent(d -> tree.put(d.touched(e.subdirectories(), now)));
  }
}
