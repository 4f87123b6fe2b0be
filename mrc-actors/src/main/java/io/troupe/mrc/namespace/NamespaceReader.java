package io.troupe.mrc.namespace;

import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.delegation.ReservedInodeRange;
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
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.trash.TrashUsage;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.DentryScanPage;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.DirectoryUsagePage;
import io.troupe.actors.volume.FileScanPage;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.actors.volume.LostAndFoundDirectory;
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
 * The read-only operations on a partition's namespace. An operation that reads several records sees
 * one consistent snapshot.
 */
public final class NamespaceReader {
  private static final int MAX_PAGE = 4096;

  /** Takes a few milliseconds, during which other requests wait. */
  private static final int INODES_PER_SCAN = 2_000;

  private static final int ENTRIES_PER_SCAN = 5_000;

  /** Bounds the time for which one status request occupies the partition. */
  private static final int MAX_LOST_AND_FOUND_DIRECTORIES = 20;

  private final PartitionId partition;
  private final MetadataKeyValueReader records;
  private final PartitionMetadataReader tables;

  public NamespaceReader(PartitionId partition, MetadataKeyValueReader records) {
    this.partition = partition;
    this.records = records;
    this.tables = new PartitionMetadataReader(partition, records);
  }

  private <T> T inSnapshot(Function<PartitionMetadataReader, T> read) {
    try (MetadataKeyValueReader.View snapshot = records.view()) {
      return read.apply(new PartitionMetadataReader(partition, snapshot.records()));
    }
  }

  /**
   * Looks up a name. Fails with EXDEV if its inode is in another partition (see {@link #target}),
   * and with ENOENT if the name is missing. A missing directory yields ESTALE, so that the caller
   * resolves the path again.
   */
  public Result<Attributes> lookup(long parent, Name name) {
    return inSnapshot(snapshot -> lookup(snapshot, parent, name));
  }

  private static Result<Attributes> lookup(PartitionMetadataReader tables, long parent, Name name) {
    Result<InodeRecord> directory = directory(tables, parent);
    if (!(directory instanceof Result.Ok<InodeRecord>(InodeRecord d))) {
      return directory instanceof Result.Failed<InodeRecord> f && f.errno() == Errno.ENOENT
          ? Result.failed(Errno.ESTALE, "directory inode " + parent + " no longer exists")
          : failure(directory);
    }
    byte[] b = name.bytes();
    if (b.length == 1 && b[0] == '.') {
      return Result.ok(d.attributes());
    }
    if (b.length == 2 && b[0] == '.' && b[1] == '.') {
      return existing(tables, d.parent()).map(InodeRecord::attributes);
    }
    if (name.length() > Name.MAX_BYTES) {
      return Result.failed(Errno.ENAMETOOLONG);
    }
    if (tables.hasTransactionLock(parent, name)) {
      return lockedByTransaction(name + " in directory " + parent);
    }
    Optional<Dentry> entry = tables.dentry(parent, name);
    return entry.isEmpty()
        ? Result.failed(Errno.ENOENT)
        : existing(tables, entry.get().inode()).map(InodeRecord::attributes);
  }

  /** Returns the inode that a name refers to, including "." and ".."; 0 if there is none. */
  public long target(long parent, Name name) {
    if (name.isDots()) {
      return name.length() == 1 ? parent : tables.inode(parent).map(InodeRecord::parent).orElse(0L);
    }
    return tables.dentry(parent, name).map(Dentry::inode).orElse(0L);
  }

  public Result<Attributes> attributes(long inode) {
    return existing(tables, inode).map(InodeRecord::attributes);
  }

  public Result<AttributesAndLayout> describe(long inode) {
    return existing(tables, inode).map(InodeRecord::describe);
  }

  /** Describes an inode that exists, or that a snapshot or the trash retains. */
  public Optional<AttributesAndLayout> describeStored(long inode) {
    return inSnapshot(t -> t.inode(inode).or(() -> t.retained(inode)).map(InodeRecord::describe));
  }

  /** Returns the largest size that a file has now or in any snapshot. */
  public long largestSize(long inode) {
    long[] largest = {tables.inode(inode).map(r -> r.attributes().sizeBytes()).orElse(0L)};
    new RecordVersions(partition, records)
        .scanRecord(
            MetadataTableId.INODE,
            tables.keys.inode(inode),
            1,
            Integer.MAX_VALUE,
            (_, value) -> {
              value
                  .map(bytes -> InodeCodec.decode(inode, bytes).attributes().sizeBytes())
                  .ifPresent(size -> largest[0] = Math.max(largest[0], size));
              return true;
            });
    return largest[0];
  }

  /** See {@link io.troupe.actors.volume.SnapshotRequest.DescribeRetained}. */
  public Result<AttributesAndLayout> describeRetained(long inode) {
    return describeStored(inode).map(Result::ok).orElse(Result.failed(Errno.ENOENT));
  }

  /** Lists a directory. An entry that refers to another partition has only its inode number. */
  public Result<DirectoryPage> readDirectory(long inode, long afterCookie, int maxEntries) {
    return readDirectory(
        inode, afterCookie, Optional.empty(), maxEntries, transactionsWithin(inode));
  }

  /** Returns the transactions that have locked a directory or any of its entries. */
  public Set<TransactionId> transactionsWithin(long directory) {
    return tables.lockOwnersWithin(directory);
  }

  /**
   * Lists a directory for a request that has waited. The entries are no older than the request.
   *
   * @param fromName see {@link io.troupe.actors.volume.VolumeCommand.ReadDirectory}
   * @param open the transactions with locks in the directory when the request arrived. Their
   *     effects in other partitions may have been visible by then, so they must end first. Those
   *     prepared later were not yet visible
   */
  public Result<DirectoryPage> readDirectory(
      long inode,
      long afterCookie,
      Optional<Name> fromName,
      int maxEntries,
      Set<TransactionId> open) {
    return inSnapshot(
        snapshot -> readDirectory(snapshot, inode, afterCookie, fromName, maxEntries, open));
  }

  private static Result<DirectoryPage> readDirectory(
      PartitionMetadataReader tables,
      long inode,
      long afterCookie,
      Optional<Name> fromName,
      int maxEntries,
      Set<TransactionId> open) {
    Result<InodeRecord> directory = directory(tables, inode);
    if (!(directory instanceof Result.Ok<InodeRecord>(InodeRecord d))) {
      return failure(directory);
    }
    if (!open.isEmpty() && !Collections.disjoint(open, tables.lockOwnersWithin(inode))) {
      return lockedByTransaction("directory " + inode);
    }
    int limit = Math.max(1, Math.min(maxEntries, MAX_PAGE));
    Optional<List<Dentry>> listed =
        fromName.isPresent()
            ? tables.names().list(inode, fromName.get(), limit)
            : Optional.of(tables.list(inode, Math.max(0, afterCookie), limit));
    if (listed.isEmpty()) {
      return Result.ok(new DirectoryPage(List.of(), d.parent(), false));
    }
    List<Dentry> found = listed.get();
    List<DirectoryEntry> entries = new ArrayList<>(found.size());
    for (Dentry e : found) {
      (tables.isLocal(e.inode())
              ? tables.inode(e.inode()).map(InodeRecord::attributes)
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

  /**
   * Returns the operation that creates a directory in the partition chosen by the policy; empty if
   * the parent no longer exists.
   */
  public Optional<TransactionParticipantOperation.Make> newDirectory(
      long parent, Name name, int mode, Caller caller, DirectoryPlacement directories) {
    return tables
        .inode(parent)
        .map(
            p ->
                new TransactionParticipantOperation.Make(
                    directories.place(p.depth(), parent, name),
                    parent,
                    AttributeUpdateRules.modeOfSubdirectory(p.attributes(), mode),
                    caller.uid(),
                    AttributeUpdateRules.groupOfNew(p.attributes(), caller),
                    p.newFileReplicas(),
                    p.attributes().trees()));
  }

  /**
   * Walks from a directory towards the root, for a transaction's cycle check. Returns empty if a
   * directory on the path no longer exists.
   */
  public Optional<AncestorWalkResult> walkAncestors(TransactionId id, long directory, long moved) {
    return inSnapshot(
        snapshot -> new DirectoryCycleCheck(snapshot).walkAncestors(id, directory, moved));
  }

  /**
   * Returns the prepared transactions with their tickets, oldest first.
   *
   * @param after the transaction to continue after; empty to start with the first
   */
  public SequencedMap<TransactionId, Long> preparedTransactions(
      Optional<TransactionId> after, int max) {
    return tables.preparedTransactions(after, max);
  }

  /** Returns the commit decision of a transaction that some participant has yet to complete. */
  public Optional<TransactionCommitRecord> decision(TransactionId id) {
    return tables.decision(id);
  }

  /** Returns this partition's decisions that some participant has yet to complete. */
  public Map<TransactionId, TransactionCommitRecord> decisions(int max) {
    return tables.decisions(max);
  }

  public Result<byte[]> readLink(long inode) {
    Result<InodeRecord> r = existing(tables, inode);
    if (!(r instanceof Result.Ok<InodeRecord>(InodeRecord record))) {
      return failure(r);
    }
    return record.target().<Result<byte[]>>map(Result::ok).orElse(Result.failed(Errno.EINVAL));
  }

  public Result<byte[]> xattr(long inode, Name name) {
    return inSnapshot(snapshot -> xattr(snapshot, inode, name));
  }

  private static Result<byte[]> xattr(PartitionMetadataReader tables, long inode, Name name) {
    Result<InodeRecord> r = existing(tables, inode);
    if (!(r instanceof Result.Ok<InodeRecord>)) {
      return failure(r);
    }
    if (!isXattrName(name)) {
      return Result.failed(Errno.ERANGE);
    }
    return tables
        .xattr(inode, name)
        .<Result<byte[]>>map(Result::ok)
        .orElse(Result.failed(Errno.ENODATA));
  }

  public Result<List<Name>> xattrs(long inode) {
    return inSnapshot(snapshot -> existing(snapshot, inode).map(r -> snapshot.xattrs(inode)));
  }

  public Result<VolumeUsage> usage() {
    int rootRedundancy =
        tables.inode(FileId.ROOT_INODE).map(InodeRecord::newFileReplicas).orElse(0);
    return tables
        .head()
        .<Result<VolumeUsage>>map(
            h ->
                Result.ok(
                    new VolumeUsage(
                        h.inodes(),
                        h.usedBytes(),
                        rootRedundancy,
                        List.of(),
                        List.of(),
                        List.of())))
        .orElse(Result.failed(Errno.ENOENT, "the volume is not initialized"));
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.GetProtection}. */
  public Result<InodePermissions> protection(long inode, Name name) {
    return inSnapshot(
        snapshot -> existing(snapshot, inode).map(r -> protection(snapshot, r, name)));
  }

  static InodePermissions protection(PartitionMetadataReader tables, InodeRecord r, Name name) {
    long inode = r.attributes().inode();
    return new InodePermissions(
        r.attributes(),
        tables.xattr(inode, Acl.ACCESS).orElseGet(() -> new byte[0]),
        r.onlyDirectory(),
        name.isValidEntry() ? tables.dentry(inode, name).map(Dentry::inode).orElse(0L) : 0,
        r.xlocs());
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.GetReservation}. */
  public Result<ReservedInodeRange> reservation(long inode, String grant) {
    return InodeNumberReservations.find(partition, records, inode, grant)
        .map(
            reservedRange ->
                Result.ok(
                    new ReservedInodeRange(
                        inode, reservedRange.from(inode), new FileTime(reservedRange.second(), 0))))
        .orElseGet(() -> Result.failed(Errno.ENOENT, "no inode " + inode));
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.SumDirectory}. */
  public Result<DirectoryUsagePage> sumDirectory(long inode, long afterCookie) {
    return inSnapshot(
        t -> directory(t, inode).map(_ -> new DirectoryUsageReader(t).sum(inode, afterCookie)));
  }

  public TrashUsage trashUsage() {
    return tables.trash().header().usage();
  }

  /** Whether the trash has ever had a record. */
  public boolean hasUsedTrash() {
    return tables.trash().header().lastMicros() != 0;
  }

  /**
   * See {@link io.troupe.actors.trash.TrashRequest.ListEntries}; only local inodes get attributes.
   */
  public TrashPage listTrash(long directory, long beforeMicros, int maxEntries) {
    return inSnapshot(t -> t.trash().list(directory, beforeMicros, maxEntries));
  }

  /** See {@link io.troupe.actors.trash.TrashRequest.Describe}. */
  public List<Attributes> restorable(List<Long> inodes) {
    return inSnapshot(
        t ->
            inodes.stream()
                .flatMap(inode -> t.trash().restorable(inode).stream())
                .map(InodeRecord::attributes)
                .toList());
  }

  /** See {@link io.troupe.actors.trash.TrashRequest.GetProtection}. */
  public Result<InodePermissions> protectionWithTrash(long inode) {
    return inSnapshot(
        t ->
            t.trash()
                .restorable(inode)
                .map(r -> Result.ok(protection(t, r, Name.NONE)))
                .orElse(Result.failed(Errno.ENOENT)));
  }

  public MissingParentPointerScanner parents() {
    return new MissingParentPointerScanner(tables, records);
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.FindLinks}. */
  public DentryScanPage links(long firstInode, long lastInode, long directory, long cookie) {
    try (MetadataKeyValueReader.View snapshot = records.view()) {
      return new MissingParentPointerScanner(
              new PartitionMetadataReader(partition, snapshot.records()), snapshot.records())
          .links(firstInode, lastInode, directory, cookie);
    }
  }

  public QuotaRecordReader quotas() {
    return new QuotaRecordReader(partition, records);
  }

  /** Returns a page of the audit log. */
  public AuditPage audit(long from) {
    try (MetadataKeyValueReader.View snapshot = records.view()) {
      return AuditLog.read(partition, snapshot.records(), from);
    }
  }

  /**
   * Returns files whose objects are to be deleted, after the given inode; 0 starts with the first.
   */
  public List<PartitionMetadataReader.DeletedFile> garbage(long afterInode, int max) {
    return tables.garbage(afterInode, max);
  }

  /** Returns a page of the files stored on an OSD, after the given inode. */
  public FileScanPage filesAt(OsdId osd, long afterInode) {
    return inSnapshot(snapshot -> snapshot.filesAt(osd, afterInode, INODES_PER_SCAN));
  }

  /** See {@link io.troupe.actors.volume.SnapshotRequest.ListRetained}. */
  public FileScanPage retainedFiles(long afterInode) {
    return tables.retainedFiles(afterInode, INODES_PER_SCAN);
  }

  /** Searches for a name of an inode after a position. Directory 0 starts the search. */
  public InodeNameLookupResult nameOf(long inode, long directory, long cookie) {
    return tables.nameOf(inode, directory, cookie, ENTRIES_PER_SCAN);
  }

  public boolean isOrphan(long inode) {
    return tables.isOrphan(inode);
  }

  /** Whether a client may hold locks on the file. */
  public boolean isLocked(long inode) {
    return tables.isLocked(inode);
  }

  /**
   * Whether a client can predict the results of changes to an inode: no transaction has locked it,
   * and a directory has no inheritable settings and places no children in other partitions.
   *
   * @param defaultCode the code of reserved places, which a directory may therefore have; 0 for
   *     none
   */
  public boolean supportsWriteBack(long inode, DirectoryPlacement directories, int defaultCode) {
    Optional<InodeRecord> found = tables.inode(inode);
    if (found.isEmpty() || tables.hasTransactionLockWithin(inode)) {
      return false;
    }
    InodeRecord r = found.get();
    return !r.isDirectory()
        || ((r.newFileReplicas() == 0 || r.newFileReplicas() == defaultCode)
            && !directories.spreads(r.depth())
            && tables.xattr(inode, Acl.DEFAULT).isEmpty()
            && tables.isLive());
  }

  /** Returns the clients that may hold delegations, each with the origin of its lease. */
  public Map<Long, Long> holders() {
    return tables.holders();
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.ListLostAndFound}. */
  public List<LostAndFoundDirectory> lostAndFound() {
    return new LostAndFoundRecords(partition, records)
        .directories().stream()
            .flatMap(inode -> tables.inode(inode).stream())
            .map(InodeRecord::attributes)
            .map(
                a ->
                    new LostAndFoundDirectory(
                        a.inode(),
                        a.uid(),
                        tables.list(a.inode(), 0, LostAndFoundDirectory.MAX_COUNTED).size()))
            .filter(directory -> directory.entries() > 0)
            .limit(MAX_LOST_AND_FOUND_DIRECTORIES)
            .toList();
  }

  public Map<ExclusiveDelegationRecords.Key, Long> claims() {
    return ExclusiveDelegationRecords.all(partition, records);
  }

  /** The files that durable sessions have open or locked. */
  public List<SessionOpenFileRecords.Entry> sessionFiles() {
    return SessionOpenFileRecords.all(partition, records);
  }

  /** The files whose OSDs may have a newer size. */
  public List<DirtyFileSizeRecords.Mark> sizeMarks() {
    return DirtyFileSizeRecords.all(partition, records);
  }

  public Optional<DirtyFileSizeRecords.Mark> sizeMark(long inode) {
    return DirtyFileSizeRecords.find(partition, records, inode);
  }

  /** Whether the partition's header exists. */
  public boolean isInitialized() {
    return tables.head().isPresent();
  }

  /**
   * Returns unlinked inodes that may still be open, after the given one; 0 starts with the first.
   */
  public List<Long> orphans(long afterInode, int max) {
    return tables.orphans(afterInode, max);
  }

  static boolean isXattrName(Name name) {
    return name.length() > 0 && name.length() <= Name.MAX_BYTES;
  }

  /** Reads an inode; fails with EXDEV if it is in another partition. */
  static Result<InodeRecord> existing(PartitionMetadataReader tables, long inode) {
    if (!tables.isLocal(inode)) {
      return Result.failed(Errno.EXDEV, "inode " + inode + " is in another metadata partition");
    }
    return tables
        .inode(inode)
        .<Result<InodeRecord>>map(Result::ok)
        .orElse(Result.failed(Errno.ENOENT));
  }

  static Result<InodeRecord> directory(PartitionMetadataReader tables, long inode) {
    Optional<InodeRecord> r = tables.inode(inode);
    if (r.isEmpty()) {
      return Result.failed(Errno.ENOENT);
    }
    return r.get().isDirectory() ? Result.ok(r.get()) : Result.failed(Errno.ENOTDIR);
  }

  /** Returns the error for an item that a cross-partition transaction has locked. */
  static <T> Result<T> lockedByTransaction(String what) {
    return Result.failed(Errno.EBUSY, what + " is locked by a cross-partition transaction");
  }

  static <T> Result<T> failure(Result<?> r) {
    return switch (r) {
      case Result.Failed<?> f -> f.as();
      case Result.Ok<?> ok ->
          throw new IllegalStateException("expected a failed result, but got " + ok);
    };
  }

  static Result<Done> done() {
    return Result.ok(Done.DONE);
  }
}
