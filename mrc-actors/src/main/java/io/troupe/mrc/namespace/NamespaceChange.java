package io.troupe.mrc.namespace;

import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.across.Vote;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.delegation.Reserved;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.CreatedFile;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.LinkCount;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.Sighting;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.actors.volume.XattrMode;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;

/**
 * The operations that change a partition's namespace, with the semantics of the POSIX system calls.
 * A failed operation changes nothing. Several operations may share an overlay and be committed
 * together.
 */
public final class NamespaceChange {
  private final VolumeLife life;
  private final Creation creation;
  private final Removal removal;
  private final Renaming renaming;
  private final AttributeUpdates attributes;
  private final Sizes sizes;
  private final Xattrs xattrs;
  private final Promises promises;
  private final TreeChange tree;
  private final Feed feed;
  private final Overlay overlay;
  private final FileTime now;

  /** Creates a writer that treats every file as possibly open, and keeps directories local. */
  public NamespaceChange(
      PartitionId partition,
      Overlay overlay,
      FileTime now,
      LongFunction<Result<XLocSet>> placement) {
    this(
        partition,
        overlay,
        now,
        (inode, replicas) -> placement.apply(inode),
        DirectoryPlacement.WITH_PARENT,
        inode -> true);
  }

  /**
   * Creates a writer whose operations share one timestamp.
   *
   * @param placement chooses the OSDs of a new regular file
   * @param directories chooses the partition of a new directory
   * @param mayBeOpen whether a file may be open, apart from the opens that {@linkplain #markHanded
   *     its entity counts}
   */
  public NamespaceChange(
      PartitionId partition,
      Overlay overlay,
      FileTime now,
      FilePlacement placement,
      DirectoryPlacement directories,
      LongPredicate mayBeOpen) {
    this.tree = new TreeChange(partition, overlay);
    this.now = now;
    this.overlay = overlay;
    this.feed = new Feed(partition, overlay, now);
    this.life = new VolumeLife(tree, now);
    this.creation = new Creation(tree, now, placement, directories);
    this.removal = new Removal(tree, now, mayBeOpen);
    this.renaming = new Renaming(tree, now, removal);
    this.attributes = new AttributeUpdates(tree, now);
    this.sizes = new Sizes(tree, now);
    this.xattrs = new Xattrs(tree, now);
    this.promises = new Promises(tree, now, removal);
  }

  /** Returns the striping policy of new files. Throws if the volume is not initialized. */
  public static StripingPolicy striping(PartitionId partition, Records records) {
    return new Tree(partition, records).head().orElseThrow().policy().striping();
  }

  /** Regular files that lost their last name in these operations and wait for their last close. */
  public List<Long> unlinked() {
    return removal.unlinked();
  }

  /** Returns the files whose objects these operations have queued for deletion. */
  public List<Tree.Garbage> discarded() {
    return removal.discarded();
  }

  // ---- delegations and the change feed

  /**
   * Returns the changed cache keys (see {@link io.troupe.actors.delegation.Subjects}). Call after
   * each operation.
   */
  public List<Long> ended() {
    return tree.effects().end(tree, now, feed);
  }

  /** Returns the inodes read since the previous call, on which the results depend. */
  public List<Long> takeLooks() {
    return tree.effects().takeLooks();
  }

  /** See {@link VolumeCommand.Reserve}. */
  public Result<Reserved> reserve(int count) {
    return creation.reserve(count);
  }

  /** Reserves numbers for a restricted key, and remembers them. */
  public Result<Reserved> reserve(int count, String grant, long previous) {
    Result<Reserved> result = creation.reserve(count);
    if (result instanceof Result.Ok<Reserved>(Reserved given)) {
      new Reservations(tree.partition, overlay, grant).add(given, previous);
    }
    return result;
  }

  /**
   * See {@link VolumeCommand.HandOver}.
   *
   * @param auditedClient the client's name, if the volume has an audit log
   */
  public Result<Taken> take(
      VolumeCommand.HandOver changes, BacklogOwner owner, Optional<String> auditedClient) {
    ChangePipeline pipeline =
        new ChangePipeline(tree, overlay, removal, now, changes, auditedClient);
    return new Taking(tree, pipeline, removal, feed, now, owner).take(changes);
  }

  /** Writes {@link ClaimRecords}, unless the volume is being removed. */
  public void recordClaims(Map<ClaimRecords.Key, Long> records) {
    if (isLive()) {
      records.forEach((key, bits) -> ClaimRecords.put(tree.partition, overlay, key, bits));
    }
  }

  /**
   * Records that a client may hold delegations. Fails with ENOENT if the volume is being removed.
   */
  public Result<Done> addHolder(long holder) {
    if (!tree.takesNames()) {
      return gone();
    }
    tree.noteHolder(holder, true);
    return Namespace.done();
  }

  public Result<Done> removeHolder(long holder) {
    tree.noteHolder(holder, false);
    return Namespace.done();
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.Watch}. */
  public Result<Notices> watch(long from) {
    return tree.takesNames() ? Result.ok(feed.watch(from)) : gone();
  }

  private static <T> Result<T> gone() {
    return Result.failed(Errno.ENOENT, "the volume is being removed");
  }

  // ---- subtrees, quotas and the audit log

  /**
   * Makes new files record their parent directory. Requires {@link
   * io.troupe.actors.directory.Protocol#GRANTS}.
   */
  public void noteParents() {
    noteParents(inode -> {});
  }

  /** As {@link #noteParents()}, and reports each change to the names of a file without a parent. */
  public void noteParents(LongConsumer relinked) {
    tree.noteParents(relinked);
  }

  public Parents parents() {
    return new Parents(tree, overlay);
  }

  /** Sets the parent of a file that has none, if the tally covers all its names. */
  public void setParent(Parents.Tally found) {
    tree.inode(found.inode())
        .filter(r -> r.parent() == 0 && r.attributes().nlink() == found.names())
        .filter(r -> !tree.isHeld(found.inode()))
        .ifPresent(r -> tree.putUnseen(r.inDirectory(found.directorySum())));
  }

  /** See {@link Parents#areComplete}. */
  public void markParentsComplete() {
    overlay.put(Table.QUOTA, parents().completeKey(), QuotaRecords.encode());
  }

  /** Whether the preconditions on this partition's entries still hold. */
  public boolean areAsSeen(List<Sighting> sightings) {
    return sightings.stream()
        .filter(s -> tree.inode(s.directory()).isPresent() && s.name().isValidEntry())
        .allMatch(
            s -> tree.dentry(s.directory(), s.name()).map(Dentry::inode).orElse(0L) == s.inode());
  }

  /** See {@link VolumeCommand.Enclose}. */
  public Result<Integer> enclose(long top, long parent, List<Long> inodes) {
    return new Trees(tree).enclose(top, parent, inodes);
  }

  /** See {@link VolumeCommand.CountLinks}. */
  public Result<Done> countLinks(long top, List<LinkCount> counts) {
    return tree.boundaryLinks().count(top, counts);
  }

  public Accounts accounts() {
    return tree.accounts();
  }

  public Vouchers vouchers() {
    return new Vouchers(tree, now);
  }

  public Allowances allowances() {
    return new Allowances(tree.accounts(), overlay, now);
  }

  public Loans loans() {
    return new Loans(tree.accounts());
  }

  /** Whether the volume exists and is not being removed. */
  public boolean isLive() {
    return tree.takesNames();
  }

  public void audit(AuditEntry entry) {
    if (isLive()) {
      AuditLog.add(tree.partition, overlay, entry.at(now));
    }
  }

  // ---- exactly-once retries

  /**
   * Applies a change, or returns the stored outcome of another attempt. An outcome that changes
   * nothing is stored only from the second attempt on. A failure thus normally costs no commit, and
   * no attempt can succeed after the client has seen a failure.
   */
  public <T> Result<T> once(
      Attempt attempt, Replay<T> replay, Function<NamespaceChange, Result<T>> change) {
    OperationId id = attempt.operation();
    Optional<Outcome> last = tree.outcome(id);
    if (last.isPresent() && last.get().number() == id.number()) {
      return switch (last.get().answer()) {
        case Result.Ok<Outcome.Value>(Outcome.Value value) -> replay.recall(tree, value);
        case Result.Failed<Outcome.Value> f -> f.as();
      };
    }
    if (last.isPresent() && last.get().number() > id.number()) {
      return Result.failed(Errno.EIO, "a later request has superseded this attempt");
    }
    long before = tree.changedBytes();
    Result<T> result = change.apply(this);
    boolean answers = !(result instanceof Result.Failed<T> f) || !isInterim(f.errno());
    if (answers && (attempt.again() || tree.changedBytes() > before)) {
      tree.put(id, new Outcome(id.number(), now.seconds(), result.map(replay::remember)));
    }
    return result;
  }

  /**
   * Whether the error is not final: the change must wait, or needs a cross-partition transaction.
   */
  public static boolean isInterim(Errno errno) {
    return errno == Errno.EAGAIN || errno == Errno.EBUSY || errno == Errno.EXDEV;
  }

  /**
   * Scans a page of stored outcomes, and deletes those before the given time.
   *
   * @param after the last key of the previous page; empty to start
   * @return the last key of this page; empty at the end
   */
  public Optional<byte[]> forgetOutcomes(Optional<byte[]> after, long beforeSecond, int max) {
    return tree.forgetOutcomes(after, beforeSecond, max);
  }

  // ---- cross-partition transactions

  /** Prepares a transaction's operations, so that they can be committed or aborted. */
  public Result<Vote> prepare(TransactionId id, List<Share> shares, long ticket) {
    return promises.prepare(id, shares, ticket);
  }

  /** Commits or aborts a prepared transaction. */
  public Result<Done> conclude(TransactionId id, long ticket, boolean carryOut) {
    return promises.conclude(id, ticket, carryOut);
  }

  /**
   * Applies the coordinator's own operations and records the commit decision. Idempotent.
   *
   * @param operation present if the client may retry
   */
  public Result<Decided> decide(
      TransactionId id,
      Optional<OperationId> operation,
      List<Share> shares,
      Decision decision,
      Outcome.Value answer) {
    if (tree.decision(id).isPresent()) {
      return Result.ok(new Decided.Now(answer));
    }
    return operation.isPresent()
        ? once(
            // Only a commit is stored here; the coordinator handles all other outcomes.
            new Attempt(operation.get(), false),
            Replay.DECIDED,
            n -> promises.decide(id, shares, decision, answer))
        : promises.decide(id, shares, decision, answer);
  }

  public boolean isDecided(TransactionId id) {
    return tree.decision(id).isPresent();
  }

  /** Checks the operations' preconditions, to confirm that a read-only result is valid now. */
  public Result<Vote> confirm(TransactionId id, List<Share> shares) {
    return promises.confirm(id, shares);
  }

  /** Deletes a decision that all participants have applied. */
  public Result<Done> forget(TransactionId id) {
    return promises.forget(id);
  }

  // ---- volume lifecycle

  public Result<Done> initialize(VolumePolicy policy) {
    return life.initialize(policy);
  }

  public boolean isInitialized() {
    return tree.head().isPresent();
  }

  /**
   * Skips the inode numbers of files that a power failure may have lost.
   *
   * @param mayLose whether future changes may be lost
   * @return whether a record was changed
   */
  public boolean passSerials(boolean mayLose) {
    return life.passSerials(mayLose);
  }

  /** Blocks further creates in an empty volume. Fails with ENOTEMPTY otherwise. */
  public Result<Done> retire() {
    return life.retire();
  }

  /**
   * Deletes some of the partition's records.
   *
   * @return whether records may be left, apart from garbage
   */
  public boolean destroyStep(int maxRecords) {
    return life.destroyStep(maxRecords);
  }

  public void removeHead() {
    life.removeHead();
  }

  public void removeGarbage(long inode) {
    life.removeGarbage(inode);
  }

  // ---- creation

  public Result<CreatedFile> createFile(
      long parent, Name name, int mode, Caller caller, boolean exclusive) {
    return creation.createFile(parent, name, mode, caller, exclusive);
  }

  public Result<Attributes> makeNode(long parent, Name name, int mode, int rdev, Caller caller) {
    return creation.makeNode(parent, name, mode, rdev, caller);
  }

  public Result<Attributes> makeDirectory(long parent, Name name, int mode, Caller caller) {
    return creation.makeDirectory(parent, name, mode, caller);
  }

  /** Makes a directory in the partition of its parent, whatever the policy wants. */
  public Result<Attributes> makeDirectoryBeside(long parent, Name name, int mode, Caller caller) {
    return creation.with(DirectoryPlacement.WITH_PARENT).makeDirectory(parent, name, mode, caller);
  }

  public Result<Attributes> makeSymlink(long parent, Name name, byte[] target, Caller caller) {
    return creation.makeSymlink(parent, name, target, caller);
  }

  public Result<Attributes> link(long inode, long newParent, Name newName) {
    return creation.link(inode, newParent, newName);
  }

  // ---- removing and renaming

  public Result<Done> unlink(long parent, Name name) {
    return removal.unlink(parent, name);
  }

  public Result<Done> removeDirectory(long parent, Name name) {
    return removal.removeDirectory(parent, name);
  }

  public Result<Done> releaseOrphan(long inode) {
    return removal.releaseOrphan(inode);
  }

  /** Records that the File entity may count opens, so that it is consulted before deletion. */
  public void markHanded(long inode) {
    removal.markHanded(inode);
  }

  /** Records whether a client may hold locks on a file. */
  public void markLocked(long inode, boolean locked) {
    removal.markLocked(inode, locked);
  }

  public Result<Done> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    return renaming.rename(parent, name, newParent, newName, mode);
  }

  // ---- attributes and sizes

  public Result<Attributes> setAttributes(long inode, AttributeChange change) {
    return attributes.setAttributes(inode, change);
  }

  /**
   * Applies a writer's size report.
   *
   * @param mtime the time of the write; empty if the mtime has been set explicitly since
   */
  public Result<Attributes> reportSize(
      long inode, int epoch, long sizeBytes, Optional<FileTime> mtime, boolean clearPrivileges) {
    return sizes.reportSize(inode, epoch, sizeBytes, mtime, clearPrivileges);
  }

  public Optional<SizeMarks.Mark> sizeMark(long inode) {
    return SizeMarks.find(tree.partition, overlay, inode);
  }

  /** Records nothing for a file that is gone, so that a removed volume stays empty. */
  public void putSessionFile(SessionFiles.Entry entry) {
    if (tree.takesNames() && tree.inode(entry.inode()).isPresent()) {
      SessionFiles.put(tree.partition, overlay, entry);
    }
  }

  public void removeSessionFile(UUID session, long inode) {
    SessionFiles.delete(tree.partition, overlay, session, inode);
  }

  public void setSizeMark(SizeMarks.Mark mark) {
    SizeMarks.put(tree.partition, overlay, mark);
  }

  /** Returns false, and changes nothing, unless the file has exactly this mark. */
  public boolean removeSizeMark(SizeMarks.Mark mark) {
    boolean isSet = sizeMark(mark.inode()).filter(mark::equals).isPresent();
    if (isSet) {
      SizeMarks.delete(tree.partition, overlay, mark.inode());
    }
    return isSet;
  }

  /**
   * Commits the first phase of a truncate.
   *
   * @param writtenBytes how far clients may have written beyond the recorded size
   */
  public Result<FileDescription> beginTruncate(long inode, long sizeBytes, long writtenBytes) {
    return sizes.beginTruncate(inode, sizeBytes, writtenBytes);
  }

  public Result<Attributes> endTruncate(long inode, int epoch) {
    return sizes.endTruncate(inode, epoch);
  }

  /**
   * Records that a file's data has migrated between OSDs. Fails with EAGAIN if the file is being
   * deleted on the source or its location version differs, and with ENOENT if it no longer exists.
   */
  public Result<Done> relocate(long inode, int view, OsdId from, OsdId to) {
    return sizes.relocate(inode, view, from, to);
  }

  // ---- extended attributes

  public Result<Done> setXattr(long inode, Name name, byte[] value, XattrMode mode) {
    return xattrs.setXattr(inode, name, value, mode);
  }

  public Result<Done> removeXattr(long inode, Name name) {
    return xattrs.removeXattr(inode, name);
  }
}
