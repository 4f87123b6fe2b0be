package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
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
public record TwoPhaseCommitRecords(
    PartitionMetadataWriter tables, FileTime now, UnlinkOperations unlinkOperations) {
  /**
   * Validates, locks and records a transaction's operations.
   *
   * @param ticket a new random number for each request
   */
  public Result<PrepareVote> prepare(
      TransactionId id, List<TransactionParticipantOperation> operations, long ticket) {
    Optional<TransactionPrepareRecord> existing = tables.prepareRecord(id);
    if (existing.isPresent()) {
      return Result.ok(
          new PrepareVote.Ready(existing.get().ticket(), existing.get().createdInode()));
    }
    if (!tables.isLive()) {
      return Result.failed(Errno.ENOENT, "no partition " + tables.partition);
    }
    Result<PrepareVote> vote = validate(id, operations);
    if (!(vote instanceof Result.Ok<PrepareVote>(PrepareVote.Ready ready))) {
      return vote;
    }
    long newInode = 0;
    for (TransactionParticipantOperation share : operations) {
      if (share instanceof TransactionParticipantOperation.Make m) {
        newInode = createDirectory(m);
      }
      tables.lock(share, id);
    }
    tables.put(id, new TransactionPrepareRecord(ticket, newInode, operations));
    return Result.ok(new PrepareVote.Ready(ticket, newInode));
  }

  /** Commits or aborts a prepared transaction. */
  public Result<Done> conclude(TransactionId id, long ticket, boolean commit) {
    Optional<TransactionPrepareRecord> intent = tables.prepareRecord(id);
    if (intent.isEmpty() || (commit && intent.get().ticket() != ticket)) {
      // Already completed. A different ticket belongs to a delayed prepare request.
      return NamespaceReader.done();
    }
    for (TransactionParticipantOperation share : intent.get().operations()) {
      tables.unlock(share);
      if (commit) {
        apply(share);
      } else if (share instanceof TransactionParticipantOperation.Make) {
        tables.inode(intent.get().createdInode()).ifPresent(unlinkOperations::removeInode);
      }
    }
    tables.removePrepareRecord(id);
    return NamespaceReader.done();
  }

  /** The commit point: applies the coordinator's operations and records the decision. */
  Result<CommitDecisionResult> decide(
      TransactionId id,
      List<TransactionParticipantOperation> operations,
      TransactionCommitRecord decision,
      ReplyCacheEntry.Value answer) {
    return switch (validate(id, operations)) {
      case Result.Failed<PrepareVote> f -> f.as();
      case Result.Ok<PrepareVote>(PrepareVote.Held held) ->
          Result.ok(new CommitDecisionResult.Blocked(held.by()));
      case Result.Ok<PrepareVote>(PrepareVote.Ready ready) -> {
        operations.forEach(this::apply);
        tables.put(id, decision);
        yield Result.ok(new CommitDecisionResult.Committed(answer));
      }
    };
  }

  /** Deletes a decision that all participants have applied. */
  public Result<Done> deleteDecision(TransactionId id) {
    tables.removeDecision(id);
    return NamespaceReader.done();
  }

  // ---- validation

  /** Checks the operations' preconditions without changing anything. */
  public Result<PrepareVote> validate(
      TransactionId id, List<TransactionParticipantOperation> operations) {
    for (TransactionParticipantOperation share : operations) {
      Optional<TransactionId> other = tables.conflictingTransaction(share, id);
      if (other.isPresent()) {
        return Result.ok(new PrepareVote.Held(other.get()));
      }
    }
    for (TransactionParticipantOperation share : operations) {
      Optional<Errno> error = check(share);
      if (error.isPresent()) {
        return Result.failed(error.get(), "cannot prepare " + share + " of transaction " + id);
      }
    }
    return Result.ok(new PrepareVote.Ready(0, 0));
  }

  private Optional<Errno> check(TransactionParticipantOperation share) {
    return switch (share) {
      case TransactionParticipantOperation.Entry e -> check(e);
      case TransactionParticipantOperation.Make m ->
          tables
              .accounts()
              .checkQuota(Account.of(m.uid(), m.gid(), m.trees()), Amount.ONE_FILE)
              .map(Result.Failed::errno);
      case TransactionParticipantOperation.Link l ->
          tables
              .inode(l.inode())
              .map(
                  r ->
                      InodeCreateOperations.checkLinkable(tables, r)
                          .or(() -> checkSubtreeBoundary(l, r)))
              .orElse(Optional.of(Errno.ENOENT));
      case TransactionParticipantOperation.Unlink u ->
          checkInode(
              u.inode(),
              r -> r.isDirectory() ? Optional.of(Errno.EISDIR) : checkExpected(u.expected(), r));
      case TransactionParticipantOperation.RemoveDirectory d ->
          checkInode(
              d.inode(),
              r ->
                  !r.isDirectory()
                      ? Optional.of(Errno.ENOTDIR)
                      : tables.isEmpty(d.inode())
                          ? checkExpected(d.expected(), r)
                          : Optional.of(Errno.ENOTEMPTY));
      case TransactionParticipantOperation.Move m -> checkInode(m.inode(), r -> NONE);
      case TransactionParticipantOperation.AddToTrash _ -> NONE;
      case TransactionParticipantOperation.TakeFromTrash t ->
          trash().hasEntry(t.directory(), t.removedMicros(), t.inode())
              ? NONE
              : Optional.of(Errno.ESTALE);
      case TransactionParticipantOperation.Relink r ->
          trash().checkRestorable(r.inode(), r.trees()) instanceof Result.Failed<InodeRecord> f
              ? Optional.of(f.errno())
              : NONE;
    };
  }

  private TrashOperations trash() {
    return unlinkOperations.trash();
  }

  private static Optional<Errno> checkExpected(Optional<ExpectedInode> expected, InodeRecord r) {
    return expected.filter(e -> !e.matches(r.attributes())).map(_ -> Errno.EEXIST);
  }

  private Optional<Errno> checkSubtreeBoundary(
      TransactionParticipantOperation.Link link, InodeRecord file) {
    return link.trees()
        .filter(trees -> !tables.boundaryLinks().mayLink(file.attributes(), trees))
        .map(trees -> Errno.EXDEV);
  }

  private static final Optional<Errno> NONE = Optional.empty();

  /** Checks an inode. If it has vanished since planning, ESTALE triggers replanning. */
  private Optional<Errno> checkInode(long inode, Function<InodeRecord, Optional<Errno>> check) {
    return tables.inode(inode).map(check).orElse(Optional.of(Errno.ESTALE));
  }

  private Optional<Errno> check(TransactionParticipantOperation.Entry e) {
    Optional<InodeRecord> directory = tables.inode(e.directory());
    if (directory.isEmpty()) {
      return Optional.of(Errno.ENOENT);
    }
    if (!directory.get().isDirectory()) {
      return Optional.of(Errno.ENOTDIR);
    }
    if (tables.dentry(e.directory(), e.name()).map(Dentry::inode).orElse(0L) != e.from()) {
      return Optional.of(Errno.ESTALE);
    }
    if (e.from() == 0 && !tables.isLive()) {
      return Optional.of(Errno.ENOENT);
    }
    return e.from() == 0 && e.to() != 0 && isHashBucketFull(e) ? Optional.of(Errno.ENOSPC) : NONE;
  }

  /** Whether the name's hash bucket is full, counting the slots reserved for prepared entries. */
  private boolean isHashBucketFull(TransactionParticipantOperation.Entry e) {
    long first = DirectoryCookies.first(e.name());
    int prepared = tables.preparedInBucket(e.directory(), first);
    return prepared > DirectoryCookies.MAX_ORDINAL / 2
        || tables.bucketSize(e.directory(), first) + prepared > DirectoryCookies.MAX_ORDINAL;
  }

  // ---- application

  private long createDirectory(TransactionParticipantOperation.Make m) {
    MetadataPartitionHeader head = tables.head().orElseThrow();
    long inode = tables.inodeOf(head.nextSerial());
    int mode = FileType.DIRECTORY.bits() | (m.mode() & FileType.PERMISSION_MASK);
    tables.put(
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
            m.newFileReplicas(),
            0));
    tables.put(head.serialTaken().plusUsage(1, 0));
    return inode;
  }

  private void apply(TransactionParticipantOperation share) {
    switch (share) {
      case TransactionParticipantOperation.Entry e -> apply(e);
      case TransactionParticipantOperation.Make m -> {} // The prepare has created the directory.
      case TransactionParticipantOperation.Link l ->
          tables
              .inode(l.inode())
              .ifPresent(
                  r ->
                      InodeCreateOperations.addLink(
                          tables, r, l.directory(), l.trees().orElse(r.attributes().trees()), now));
      case TransactionParticipantOperation.Unlink u ->
          tables
              .inode(u.inode())
              .ifPresent(r -> unlinkOperations.dropLink(r, u.directory(), u.trees()));
      case TransactionParticipantOperation.RemoveDirectory d ->
          tables.inode(d.inode()).ifPresent(unlinkOperations::dropDirectory);
      case TransactionParticipantOperation.AddToTrash a ->
          tables
              .inode(a.directory())
              .ifPresent(d -> trash().trash().addEntry(d.attributes(), a.name(), a.inode()));
      case TransactionParticipantOperation.TakeFromTrash t ->
          trash().trash().removeEntry(t.directory(), t.removedMicros());
      case TransactionParticipantOperation.Relink l ->
          tables
              .trash()
              .restorable(l.inode())
              .ifPresent(r -> trash().relink(r, l.directory(), l.trees()));
      case TransactionParticipantOperation.Move m ->
          tables
              .inode(m.inode())
              .map(r -> r.linked(0, now))
              .ifPresent(r -> tables.put(tables.moved(r, m.from(), m.parent())));
    }
  }

  private void apply(TransactionParticipantOperation.Entry e) {
    Optional<Dentry> existing = tables.dentry(e.directory(), e.name());
    if (existing.isEmpty()) {
      boolean entered = tables.addEntry(e.directory(), e.name(), e.to());
      if (!entered) {
        throw new IllegalStateException(
            "too many name hash collisions to commit the prepared directory entry " + e);
      }
    } else if (e.to() == 0) {
      tables.remove(e.directory(), existing.get());
    } else {
      tables.retargetEntry(e.directory(), existing.get(), e.to());
    }
    tables.inode(e.directory()).ifPresent(d -> tables.put(d.touched(e.subdirectories(), now)));
  }
}
