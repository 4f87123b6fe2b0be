package io.troupe.mrc.namespace;

import io.troupe.actors.access.Protection;
import io.troupe.actors.across.Climbed;
import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.delegation.Reserved;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.AttributeRules;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.FilesFound;
import io.troupe.actors.volume.LinkPage;
import io.troupe.actors.volume.NameFound;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;

/**
 * What can be asked of a partition without changing it. What takes several records is answered from
 * one state of them.
 */
public final class Namespace {
  private static final int MAX_PAGE = 4096;

  /** Some milliseconds, in which nobody else is answered. */
  private static final int FILES_AT_ONCE = 2_000;

  private static final int NAMES_AT_ONCE = 5_000;

  private final PartitionId partition;
  private final Records records;
  private final Tree tree;

  public Namespace(PartitionId partition, Records records) {
    this.partition = partition;
    this.records = records;
    this.tree = new Tree(partition, records);
  }

  private <T> T atOnce(Function<Tree, T> read) {
    try (Records.View now = records.view()) {
      return read.apply(new Tree(partition, now.records()));
    }
  }

  /**
   * EXDEV where another partition has what the name leads to, see {@link #target}. ENOENT is for
   * the name: that the directory is no more is ESTALE, and whoever had its number finds another one
   * by its path.
   */
  public Result<Attributes> lookup(long parent, Name name) {
    return atOnce(now -> lookup(now, parent, name));
  }

  private static Result<Attributes> lookup(Tree tree, long parent, Name name) {
    Result<InodeRecord> directory = directory(tree, parent);
    if (!(directory instanceof Result.Ok<InodeRecord>(InodeRecord d))) {
      return directory instanceof Result.Failed<InodeRecord> f && f.errno() == Errno.ENOENT
          ? Result.failed(Errno.ESTALE, "no directory " + parent)
          : failure(directory);
    }
    byte[] b = name.bytes();
    if (b.length == 1 && b[0] == '.') {
      return Result.ok(d.attributes());
    }
    if (b.length == 2 && b[0] == '.' && b[1] == '.') {
      return existing(tree, d.parent()).map(InodeRecord::attributes);
    }
    if (name.length() > Name.MAX_BYTES) {
      return Result.failed(Errno.ENAMETOOLONG);
    }
    if (tree.isHeld(parent, name)) {
      return held(name + " in directory " + parent);
    }
    Optional<Dentry> entry = tree.dentry(parent, name);
    return entry.isEmpty()
        ? Result.failed(Errno.ENOENT)
        : existing(tree, entry.get().inode()).map(InodeRecord::attributes);
  }

  /** The inode that a name leads to, "." and ".." included; 0 where there is none. */
  public long target(long parent, Name name) {
    if (name.isDots()) {
      return name.length() == 1 ? parent : tree.inode(parent).map(InodeRecord::parent).orElse(0L);
    }
    return tree.dentry(parent, name).map(Dentry::inode).orElse(0L);
  }

  public Result<Attributes> attributes(long inode) {
    return existing(tree, inode).map(InodeRecord::attributes);
  }

  public Result<FileDescription> describe(long inode) {
    return existing(tree, inode).map(InodeRecord::describe);
  }

  /** Of an entry that leads to another partition only the inode number is known. */
  public Result<DirectoryPage> readDirectory(long inode, long afterCookie, int maxEntries) {
    return readDirectory(inode, afterCookie, maxEntries, transactionsWithin(inode));
  }

  /** Transactions that concern a directory or any of its names. */
  public Set<TransactionId> transactionsWithin(long directory) {
    return tree.holdersWithin(directory);
  }

  /**
   * The same for a listing that was asked for a while ago: names are as they were then or later.
   *
   * @param open transactions that concerned the directory when it was asked for. Somebody may have
   *     seen by then what they did elsewhere, so that they have to end first; of those that were
   *     promised something later nobody had seen anything
   */
  public Result<DirectoryPage> readDirectory(
      long inode, long afterCookie, int maxEntries, Set<TransactionId> open) {
    return atOnce(now -> readDirectory(now, inode, afterCookie, maxEntries, open));
  }

  private static Result<DirectoryPage> readDirectory(
      Tree tree, long inode, long afterCookie, int maxEntries, Set<TransactionId> open) {
    Result<InodeRecord> directory = directory(tree, inode);
    if (!(directory instanceof Result.Ok<InodeRecord>(InodeRecord d))) {
      return failure(directory);
    }
    if (!open.isEmpty() && !Collections.disjoint(open, tree.holdersWithin(inode))) {
      return held("directory " + inode);
    }
    int limit = Math.max(1, Math.min(maxEntries, MAX_PAGE));
    List<Dentry> found = tree.list(inode, Math.max(0, afterCookie), limit);
    List<DirectoryEntry> entries = new ArrayList<>(found.size());
    for (Dentry e : found) {
      (tree.isHere(e.inode())
              ? tree.inode(e.inode()).map(InodeRecord::attributes)
              : Optional.of(unknown(e.inode())))
          .ifPresent(a -> entries.add(new DirectoryEntry(e.name(), e.cookie(), a)));
    }
    return Result.ok(
        new DirectoryPage(
            entries,
            d.parent(),
            found.size() < limit,
            found.isEmpty() ? Math.max(0, afterCookie) : found.getLast().cookie()));
  }

  private static Attributes unknown(long inode) {
    FileTime never = FileTime.EPOCH;
    return new Attributes(inode, 0, 0, 0, 0, 0, 0, 0, never, never, never);
  }

  /** What makes a directory where the policy wants it; empty where the parent is gone. */
  public Optional<Share.Make> newDirectory(
      long parent, Name name, int mode, Caller caller, DirectoryPlacement directories) {
    return tree.inode(parent)
        .map(
            p ->
                new Share.Make(
                    directories.place(p.depth(), parent, name),
                    parent,
                    AttributeRules.modeOfSubdirectory(p.attributes(), mode),
                    caller.uid(),
                    AttributeRules.groupOfNew(p.attributes(), caller),
                    p.newFileReplicas(),
                    p.attributes().trees()));
  }

  /**
   * Goes from a directory towards the root, for a transaction that moves the one looked for; empty
   * where one is gone.
   */
  public Optional<Climbed> climb(TransactionId id, long directory, long lookedFor) {
    return atOnce(now -> new Ancestry(now).climb(id, directory, lookedFor));
  }

  /**
   * Promises to transactions that have not ended, with their tickets, the oldest first.
   *
   * @param after of those behind this one; empty from the first
   */
  public SequencedMap<TransactionId, Long> intents(Optional<TransactionId> after, int max) {
    return tree.intents(after, max);
  }

  /** What was decided about a transaction that has not ended everywhere. */
  public Optional<Decision> decision(TransactionId id) {
    return tree.decision(id);
  }

  /** Transactions that were decided here and have not ended everywhere. */
  public Map<TransactionId, Decision> decisions(int max) {
    return tree.decisions(max);
  }

  public Result<byte[]> readLink(long inode) {
    Result<InodeRecord> r = existing(tree, inode);
    if (!(r instanceof Result.Ok<InodeRecord>(InodeRecord record))) {
      return failure(r);
    }
    return record.target().<Result<byte[]>>map(Result::ok).orElse(Result.failed(Errno.EINVAL));
  }

  public Result<byte[]> xattr(long inode, Name name) {
    return atOnce(now -> xattr(now, inode, name));
  }

  private static Result<byte[]> xattr(Tree tree, long inode, Name name) {
    Result<InodeRecord> r = existing(tree, inode);
    if (!(r instanceof Result.Ok<InodeRecord>)) {
      return failure(r);
    }
    if (!isXattrName(name)) {
      return Result.failed(Errno.ERANGE);
    }
    return tree.xattr(inode, name)
        .<Result<byte[]>>map(Result::ok)
        .orElse(Result.failed(Errno.ENODATA));
  }

  public Result<List<Name>> xattrs(long inode) {
    return atOnce(now -> existing(now, inode).map(r -> now.xattrs(inode)));
  }

  public Result<VolumeUsage> usage() {
    return tree.head()
        .<Result<VolumeUsage>>map(h -> Result.ok(new VolumeUsage(h.inodes(), h.usedBytes())))
        .orElse(Result.failed(Errno.ENOENT, "the volume is not initialized"));
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.GetProtection}. */
  public Result<Protection> protection(long inode, Name name) {
    return atOnce(now -> existing(now, inode).map(r -> protection(now, r, name)));
  }

  static Protection protection(Tree tree, InodeRecord r, Name name) {
    long inode = r.attributes().inode();
    return new Protection(
        r.attributes(),
        tree.xattr(inode, Acl.ACCESS).orElseGet(() -> new byte[0]),
        r.onlyDirectory(),
        name.isValidEntry() ? tree.dentry(inode, name).map(Dentry::inode).orElse(0L) : 0,
        r.xlocs());
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.GetReservation}. */
  public Result<Reserved> reservation(long inode, String grant) {
    return Reservations.find(partition, records, inode, grant)
        .map(run -> Result.ok(new Reserved(inode, run.from(inode), new FileTime(run.second(), 0))))
        .orElseGet(() -> Result.failed(Errno.ENOENT, "no inode " + inode));
  }

  public Parents parents() {
    return new Parents(tree, records);
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.FindLinks}. */
  public LinkPage links(long firstInode, long lastInode, long directory, long cookie) {
    try (Records.View now = records.view()) {
      return new Parents(new Tree(partition, now.records()), now.records())
          .links(firstInode, lastInode, directory, cookie);
    }
  }

  public QuotaRecords quotas() {
    return new QuotaRecords(partition, records);
  }

  /** Some entries of the audit log. */
  public AuditPage audit(long from) {
    try (Records.View now = records.view()) {
      return AuditLog.read(partition, now.records(), from);
    }
  }

  /** True once the volume was made and is not being removed. */
  public boolean isLive() {
    return tree.head().filter(h -> !h.removing()).isPresent();
  }

  /** Files whose objects are to be deleted, behind the given one; 0 from the first. */
  public List<Tree.Garbage> garbage(long afterInode, int max) {
    return tree.garbage(afterInode, max);
  }

  /** Some files whose place an OSD is, behind an inode. */
  public FilesFound filesAt(OsdId osd, long afterInode) {
    return tree.filesAt(osd, afterInode, FILES_AT_ONCE);
  }

  /** Looks for a name of an inode behind a place; from the first where the directory is 0. */
  public NameFound nameOf(long inode, long directory, long cookie) {
    return tree.nameOf(inode, directory, cookie, NAMES_AT_ONCE);
  }

  public boolean isOrphan(long inode) {
    return tree.isOrphan(inode);
  }

  /** Whether a file's entity may count opens. */
  public boolean isHanded(long inode) {
    return tree.isHanded(inode);
  }

  /** Whether somebody may have locks of a file. */
  public boolean isLocked(long inode) {
    return tree.isLocked(inode);
  }

  /**
   * Whether a holder could tell by itself what changes of an inode come to: no transaction concerns
   * it, and in a directory nothing is inherited, nor put into another partition.
   */
  public boolean isForeseeable(long inode, DirectoryPlacement directories) {
    Optional<InodeRecord> found = tree.inode(inode);
    if (found.isEmpty() || tree.isHeldOrWithin(inode)) {
      return false;
    }
    InodeRecord r = found.get();
    return !r.isDirectory()
        || (r.newFileReplicas() == 0
            && !directories.spreads(r.depth())
            && tree.xattr(inode, Acl.DEFAULT).isEmpty()
            && tree.takesNames());
  }

  /** Who may have delegations. */
  public List<Long> holders() {
    return tree.holders();
  }

  public Map<ClaimRecords.Key, Long> claims() {
    return ClaimRecords.all(partition, records);
  }

  /** The files that durable sessions have open or locked. */
  public List<SessionFiles.Entry> sessionFiles() {
    return SessionFiles.all(partition, records);
  }

  /** The files whose OSDs may have a newer size. */
  public List<SizeMarks.Mark> sizeMarks() {
    return SizeMarks.all(partition, records);
  }

  public Optional<SizeMarks.Mark> sizeMark(long inode) {
    return SizeMarks.find(partition, records, inode);
  }

  /** Whether there is a volume. */
  public boolean isInitialized() {
    return tree.head().isPresent();
  }

  /** Inodes without a name that may still be open, behind the given one; 0 from the first. */
  public List<Long> orphans(long afterInode, int max) {
    return tree.orphans(afterInode, max);
  }

  static boolean isXattrName(Name name) {
    return name.length() > 0 && name.length() <= Name.MAX_BYTES;
  }

  /** EXDEV where another partition has it. */
  static Result<InodeRecord> existing(Tree tree, long inode) {
    if (!tree.isHere(inode)) {
      return Result.failed(Errno.EXDEV, "inode " + inode + " is in another partition");
    }
    return tree.inode(inode)
        .<Result<InodeRecord>>map(Result::ok)
        .orElse(Result.failed(Errno.ENOENT));
  }

  static Result<InodeRecord> directory(Tree tree, long inode) {
    Optional<InodeRecord> r = tree.inode(inode);
    if (r.isEmpty()) {
      return Result.failed(Errno.ENOENT);
    }
    return r.get().isDirectory() ? Result.ok(r.get()) : Result.failed(Errno.ENOTDIR);
  }

  /** A transaction with another partition has to end first. */
  static <T> Result<T> held(String what) {
    return Result.failed(Errno.EBUSY, what + " is being changed together with another partition");
  }

  static <T> Result<T> failure(Result<?> r) {
    return switch (r) {
      case Result.Failed<?> f -> f.as();
      case Result.Ok<?> ok -> throw new IllegalStateException("no failure: " + ok);
    };
  }

  static Result<Done> done() {
    return Result.ok(Done.DONE);
  }
}
