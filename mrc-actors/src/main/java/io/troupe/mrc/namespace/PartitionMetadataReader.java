package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.FileScanPage;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.actors.volume.OperationId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;

/** Typed access to the records of one partition, for reading. */
public class PartitionMetadataReader {
  /** The value of an orphan that has had no name yet. */
  static final byte UNNAMED = 2;

  private static final int ENTRY_SAMPLE = 8;

  final PartitionId partition;
  final NamespaceKeys keys;
  private final MetadataKeyValueReader records;

  PartitionMetadataReader(PartitionId partition, MetadataKeyValueReader records) {
    this.partition = partition;
    this.keys = new NamespaceKeys(partition.volume());
    this.records = records;
  }

  /** Whether an inode belongs to this partition. No other inode can be read here. */
  boolean isLocal(long inode) {
    return PartitionId.numberOf(inode) == partition.number();
  }

  long inodeOf(long serial) {
    return ((long) partition.number() << PartitionId.INODE_BITS) | serial;
  }

  Optional<MetadataPartitionHeader> head() {
    return records
        .get(MetadataTableId.HEAD, keys.head(partition))
        .map(MetadataPartitionHeader::decode);
  }

  /** Whether the volume exists and is not being removed, so that entries may be added. */
  boolean isLive() {
    return head().filter(h -> !h.removing()).isPresent();
  }

  Map<Long, Long> holders() {
    Map<Long, Long> all = new LinkedHashMap<>();
    records.scan(
        MetadataTableId.HOLDER,
        keys.firstOf(partition),
        keys.endOf(partition),
        (key, value) -> {
          if (NamespaceKeys.isNumbered(key)) {
            all.put(NamespaceKeys.numberIn(key), DelegationHolderCodec.leaseOrigin(value));
          }
          return true;
        });
    return all;
  }

  Optional<InodeRecord> inode(long inode) {
    return isLocal(inode)
        ? records
            .get(MetadataTableId.INODE, keys.inode(inode))
            .map(v -> InodeCodec.decode(inode, v))
        : Optional.empty(); // The store may have the record, but it could be stale.
  }

  Optional<Dentry> dentry(long directory, Name name) {
    long first = DirectoryCookies.first(name);
    for (int ordinal = 0; ordinal <= DirectoryCookies.MAX_ORDINAL; ordinal++) {
      long cookie = first + ordinal;
      Optional<Dentry> d =
          records
              .get(MetadataTableId.DENTRY, keys.dentry(directory, cookie))
              .map(v -> Dentry.decode(cookie, v));
      if (d.isEmpty() || d.get().name().equals(name)) {
        return d;
      }
    }
    return Optional.empty();
  }

  /** Counts the entries in this cookie's hash bucket. */
  int bucketSize(long directory, long firstCookie) {
    int n = 0;
    while (n <= DirectoryCookies.MAX_ORDINAL
        && records
            .get(MetadataTableId.DENTRY, keys.dentry(directory, firstCookie + n))
            .isPresent()) {
      n++;
    }
    return n;
  }

  /**
   * Counts the prepared entries with this hash that do not exist yet. Each needs a slot at commit.
   */
  int preparedInBucket(long directory, long firstCookie) {
    byte[] prefix = keys.inode(directory);
    int[] found = {0};
    records.scan(
        MetadataTableId.HOLD,
        NamespaceKeys.after(prefix),
        NamespaceKeys.successor(prefix),
        (key, value) -> {
          Name name = NamespaceKeys.nameIn(key);
          if (DirectoryCookies.first(name) == firstCookie && dentry(directory, name).isEmpty()) {
            found[0]++;
          }
          return true;
        });
    return found[0];
  }

  List<Dentry> list(long directory, long afterCookie, int max) {
    List<Dentry> found = new ArrayList<>();
    records.scan(
        MetadataTableId.DENTRY,
        keys.dentry(directory, afterCookie + 1),
        NamespaceKeys.successor(keys.inode(directory)),
        (key, value) -> {
          found.add(Dentry.decode(NamespaceKeys.cookieIn(key), value));
          return found.size() < max;
        });
    return found;
  }

  TrashRecords trash() {
    return new TrashRecords(this, records);
  }

  NameIndex names() {
    return new NameIndex(this, records);
  }

  boolean isEmpty(long directory) {
    return list(directory, 0, 1).isEmpty();
  }

  Optional<byte[]> xattr(long inode, Name name) {
    return records.get(MetadataTableId.XATTR, keys.xattr(inode, name));
  }

  List<Name> xattrs(long inode) {
    List<Name> found = new ArrayList<>();
    byte[] prefix = keys.inode(inode);
    records.scan(
        MetadataTableId.XATTR,
        prefix,
        NamespaceKeys.successor(prefix),
        (key, value) -> found.add(NamespaceKeys.nameIn(key)));
    return found;
  }

  /** How many extended attributes an inode has, and the bytes of their names and values. */
  record XattrUsage(int names, long bytes) {}

  XattrUsage xattrUsage(long inode) {
    byte[] prefix = keys.inode(inode);
    int[] names = {0};
    long[] bytes = {0};
    records.scan(
        MetadataTableId.XATTR,
        prefix,
        NamespaceKeys.successor(prefix),
        (key, value) -> {
          names[0]++;
          bytes[0] += key.length - prefix.length + value.length;
          return true;
        });
    return new XattrUsage(names[0], bytes[0]);
  }

  boolean isOrphan(long inode) {
    return records.get(MetadataTableId.ORPHAN, keys.inode(inode)).isPresent();
  }

  /** Whether the file was created without a name, and may still be linked. */
  boolean isUnnamed(long inode) {
    return records
        .get(MetadataTableId.ORPHAN, keys.inode(inode))
        .filter(v -> v[0] == UNNAMED)
        .isPresent();
  }

  boolean isLocked(long inode) {
    return (flags(inode) & FileInUseFlags.LOCKED) != 0;
  }

  /** Bits of {@link FileInUseFlags}. */
  int flags(long inode) {
    return records
        .get(MetadataTableId.HANDED, keys.inode(inode))
        .map(value -> (int) value[0])
        .orElse(0);
  }

  Optional<ReplyCacheEntry> outcome(OperationId id) {
    return records
        .get(MetadataTableId.OUTCOME, keys.outcome(partition, id.client(), id.place()))
        .map(ReplyCacheEntry::decode);
  }

  // ---- transactions with other partitions

  /** Whether a transaction has locked the inode in order to move, link, unlink or remove it. */
  boolean hasTransactionLock(long inode) {
    return records.get(MetadataTableId.HOLD, keys.inode(inode)).isPresent();
  }

  boolean hasTransactionLock(long directory, Name name) {
    return records.get(MetadataTableId.HOLD, keys.xattr(directory, name)).isPresent();
  }

  /** Whether a transaction has locked a directory or any of its entries. */
  boolean hasTransactionLockWithin(long directory) {
    return firstLockOwnerWithin(directory, Optional.empty()).isPresent();
  }

  /** Returns the transactions that have locked a directory or any of its entries. */
  Set<TransactionId> lockOwnersWithin(long directory) {
    Set<TransactionId> found = new HashSet<>();
    scanLockOwners(
        directory,
        holder -> {
          found.add(holder);
          return true;
        });
    return found;
  }

  /** Visits the lock owners of a directory and its entries until the visitor returns false. */
  private void scanLockOwners(long directory, Predicate<TransactionId> visitor) {
    byte[] prefix = keys.inode(directory);
    records.scan(
        MetadataTableId.HOLD,
        prefix,
        NamespaceKeys.successor(prefix),
        (key, value) -> visitor.test(NamespaceKeys.transactionIn(value)));
  }

  /**
   * Whether a sample of a directory's entries contains an unlocked one. The directory is then
   * non-empty, however the running transactions end.
   */
  boolean hasUnlockedEntry(long directory) {
    return list(directory, 0, ENTRY_SAMPLE).stream()
        .anyMatch(d -> !hasTransactionLock(directory, d.name()));
  }

  /** Returns a lock owner of a directory or its entries, other than the given transaction. */
  private Optional<TransactionId> firstLockOwnerWithin(
      long directory, Optional<TransactionId> except) {
    List<TransactionId> found = new ArrayList<>(1);
    scanLockOwners(
        directory,
        holder -> {
          if (except.isEmpty() || !holder.equals(except.get())) {
            found.add(holder);
          }
          return found.isEmpty();
        });
    return found.stream().findFirst();
  }

  /** Returns another transaction whose lock blocks this operation. */
  Optional<TransactionId> conflictingTransaction(
      TransactionParticipantOperation share, TransactionId id) {
    return switch (share) {
      case TransactionParticipantOperation.Entry e ->
          lockOwner(keys.xattr(e.directory(), e.name()), id)
              .or(() -> lockOwner(keys.inode(e.directory()), id));
      case TransactionParticipantOperation.RemoveDirectory d ->
          hasUnlockedEntry(d.inode())
              ? Optional.empty()
              : firstLockOwnerWithin(d.inode(), Optional.of(id));
      default -> lockKeyOf(share).flatMap(key -> lockOwner(key, id));
    };
  }

  /** Returns another transaction that has locked the inode. */
  Optional<TransactionId> conflictingTransaction(long inode, TransactionId id) {
    return lockOwner(keys.inode(inode), id);
  }

  private Optional<TransactionId> lockOwner(byte[] key, TransactionId except) {
    return records
        .get(MetadataTableId.HOLD, key)
        .map(NamespaceKeys::transactionIn)
        .filter(holder -> !holder.equals(except));
  }

  /**
   * Returns the key that an operation locks; empty for a new directory, which is still unreachable,
   * and for an entry of the trash.
   */
  Optional<byte[]> lockKeyOf(TransactionParticipantOperation share) {
    return switch (share) {
      case TransactionParticipantOperation.Entry e ->
          Optional.of(keys.xattr(e.directory(), e.name()));
      case TransactionParticipantOperation.Make _,
          TransactionParticipantOperation.AddToTrash _,
          TransactionParticipantOperation.TakeFromTrash _ ->
          Optional.empty();
      case TransactionParticipantOperation.Relink r -> Optional.of(keys.inode(r.inode()));
      case TransactionParticipantOperation.Link l -> Optional.of(keys.inode(l.inode()));
      case TransactionParticipantOperation.Unlink u -> Optional.of(keys.inode(u.inode()));
      case TransactionParticipantOperation.RemoveDirectory d -> Optional.of(keys.inode(d.inode()));
      case TransactionParticipantOperation.Move m -> Optional.of(keys.inode(m.inode()));
    };
  }

  Optional<TransactionPrepareRecord> prepareRecord(TransactionId id) {
    return records
        .get(MetadataTableId.INTENT, keys.transaction(partition, id))
        .map(TransactionPrepareRecord::decode);
  }

  Optional<TransactionCommitRecord> decision(TransactionId id) {
    return records
        .get(MetadataTableId.DECISION, keys.transaction(partition, id))
        .map(TransactionCommitRecord::decode);
  }

  /**
   * Returns the prepared transactions with their tickets, oldest first.
   *
   * @param after the transaction to continue after; empty to start with the first
   */
  SequencedMap<TransactionId, Long> preparedTransactions(Optional<TransactionId> after, int max) {
    SequencedMap<TransactionId, Long> found = new LinkedHashMap<>();
    scanTransactions(
        MetadataTableId.INTENT,
        after.map(id -> NamespaceKeys.after(keys.transaction(partition, id))),
        max,
        (id, value) -> found.put(id, TransactionPrepareRecord.decode(value).ticket()));
    return found;
  }

  /** Returns the decisions that some participant has yet to complete. */
  Map<TransactionId, TransactionCommitRecord> decisions(int max) {
    Map<TransactionId, TransactionCommitRecord> found = new LinkedHashMap<>();
    scanTransactions(
        MetadataTableId.DECISION,
        Optional.empty(),
        max,
        (id, value) -> found.put(id, TransactionCommitRecord.decode(value)));
    return found;
  }

  private void scanTransactions(
      MetadataTableId table,
      Optional<byte[]> from,
      int max,
      BiConsumer<TransactionId, byte[]> consumer) {
    int[] seen = {0};
    records.scan(
        table,
        from.orElse(keys.firstOf(partition)),
        keys.endOf(partition),
        (key, value) -> {
          consumer.accept(NamespaceKeys.transactionIn(key), value);
          return ++seen[0] < max;
        });
  }

  /**
   * A file whose objects are to be deleted; the value of {@link MetadataTableId#GARBAGE}.
   *
   * <pre>
   *   | xloc set | only if retained: truncate epoch (i32) | last snapshot (i32) |
   * </pre>
   *
   * @param retention present if a snapshot has the file. It is then truncated instead, so that its
   *     OSDs keep exactly the blocks that snapshots need
   */
  public record DeletedFile(
      long inode,
      ReplicaLocationList xlocs,
      Optional<StoreSnapshotRequest.RetainedFile> retention) {

    /** Returns the request to each of the file's OSDs. */
    public ReplicaCommand command(ActorRef<Result<Done>> replyTo) {
      return retention
          .<ReplicaCommand>map(
              r ->
                  new ReplicaCommand.Truncate(
                      r.truncateEpoch(), 0, xlocs.first(), replyTo, r.lastSnapshot(), 0))
          .orElseGet(() -> new ReplicaCommand.Delete(replyTo));
    }

    byte[] encode() {
      byte[] location = ReplicaLocationCodec.encode(xlocs);
      return retention
          .map(
              r ->
                  ByteBuffer.allocate(location.length + 8)
                      .put(location)
                      .putInt(r.truncateEpoch())
                      .putInt(r.lastSnapshot())
                      .array())
          .orElse(location);
    }

    static DeletedFile decode(long inode, byte[] value) {
      ByteBuffer in = ByteBuffer.wrap(value);
      ReplicaLocationList xlocs = ReplicaLocationCodec.decode(in);
      return new DeletedFile(
          inode,
          xlocs,
          in.hasRemaining()
              ? Optional.of(new StoreSnapshotRequest.RetainedFile(inode, in.getInt(), in.getInt()))
              : Optional.empty());
    }
  }

  Optional<DeletedFile> garbage(long inode) {
    return records
        .get(MetadataTableId.GARBAGE, keys.inode(inode))
        .map(v -> DeletedFile.decode(inode, v));
  }

  /** Returns a deleted inode that a snapshot or the trash still has. */
  Optional<InodeRecord> retained(long inode) {
    return records
        .get(MetadataTableId.RETAINED, keys.inode(inode))
        .filter(v -> isLocal(inode) && v.length > 0)
        .map(v -> InodeCodec.decode(inode, v));
  }

  List<DeletedFile> garbage(long afterInode, int max) {
    List<DeletedFile> found = new ArrayList<>();
    records.scan(
        MetadataTableId.GARBAGE,
        afterInode == 0 ? keys.firstOf(partition) : NamespaceKeys.after(keys.inode(afterInode)),
        keys.endOf(partition),
        (key, value) -> {
          found.add(DeletedFile.decode(NamespaceKeys.inodeIn(key), value));
          return found.size() < max;
        });
    return found;
  }

  /**
   * Returns a page of the files stored on an OSD, including deleted ones that are retained.
   *
   * @param max the number of inodes to scan of either kind
   */
  FileScanPage filesAt(OsdId osd, long afterInode, int max) {
    List<FileScanPage> pages =
        List.of(
            files(MetadataTableId.INODE, x -> x.usesStore(osd), afterInode, max),
            files(MetadataTableId.RETAINED, x -> x.usesStore(osd), afterInode, max));
    OptionalLong unfinished =
        pages.stream().filter(p -> !p.isLast()).mapToLong(FileScanPage::lastLooked).min();
    long last =
        unfinished.orElseGet(
            () -> Math.max(pages.getFirst().lastLooked(), pages.getLast().lastLooked()));
    return new FileScanPage(
        pages.stream()
            .flatMap(p -> p.inodes().stream())
            .filter(i -> i <= last)
            .distinct()
            .sorted()
            .toList(),
        last,
        unfinished.isEmpty());
  }

  FileScanPage retainedFiles(long afterInode, int max) {
    return files(MetadataTableId.RETAINED, x -> true, afterInode, max);
  }

  private FileScanPage files(
      MetadataTableId table, Predicate<ReplicaLocationList> isWanted, long afterInode, int max) {
    List<Long> found = new ArrayList<>();
    long[] last = {afterInode};
    int[] seen = {0};
    records.scan(
        table,
        afterInode == 0 ? keys.firstOf(partition) : NamespaceKeys.after(keys.inode(afterInode)),
        keys.endOf(partition),
        (key, value) -> {
          last[0] = NamespaceKeys.inodeIn(key);
          if (value.length > 0
              && InodeCodec.decode(last[0], value).xlocs().filter(isWanted).isPresent()) {
            found.add(last[0]);
          }
          return ++seen[0] < max;
        });
    return new FileScanPage(found, last[0], seen[0] < max);
  }

  /**
   * Searches for a name of an inode.
   *
   * @param directory where to continue; 0 starts at the beginning of the partition, or at a
   *     directory's parent
   * @param max the number of entries to scan
   */
  InodeNameLookupResult nameOf(long inode, long directory, long cookie, int max) {
    Optional<Long> parent =
        directory == 0
            ? inode(inode).filter(InodeRecord::isDirectory).map(InodeRecord::parent)
            : Optional.empty();
    if (parent.isPresent()) {
      return new InodeNameLookupResult(Optional.empty(), parent.get(), 0, false);
    }
    InodeNameLookupResult[] at = {
      new InodeNameLookupResult(Optional.empty(), directory, cookie, false)
    };
    int[] seen = {0};
    records.scan(
        MetadataTableId.DENTRY,
        directory == 0 ? keys.firstOf(partition) : keys.dentry(directory, cookie + 1),
        keys.endOf(partition),
        (key, value) -> {
          Dentry d = Dentry.decode(NamespaceKeys.cookieIn(key), value);
          Optional<Name> name = Optional.of(d.name()).filter(n -> d.inode() == inode);
          at[0] = new InodeNameLookupResult(name, NamespaceKeys.inodeIn(key), d.cookie(), false);
          return ++seen[0] < max && name.isEmpty();
        });
    InodeNameLookupResult last = at[0];
    return last.name().isPresent() || seen[0] == max
        ? last
        : new InodeNameLookupResult(Optional.empty(), last.directory(), last.cookie(), true);
  }

  List<Long> orphans(long afterInode, int max) {
    List<Long> found = new ArrayList<>();
    records.scan(
        MetadataTableId.ORPHAN,
        afterInode == 0 ? keys.firstOf(partition) : NamespaceKeys.after(keys.inode(afterInode)),
        keys.endOf(partition),
        (key, value) -> {
          found.add(NamespaceKeys.inodeIn(key));
          return found.size() < max;
        });
    return found;
  }
}
