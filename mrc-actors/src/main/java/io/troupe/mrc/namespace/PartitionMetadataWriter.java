package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.OperationId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/** Typed changes of the records of one partition. */
final class PartitionMetadataWriter extends PartitionMetadataReader {
  private final UncommittedRecordOverlay overlay;
  private final OperationReadWriteSet footprint = new OperationReadWriteSet();
  private final QuotaAccounting quotaAccounting;
  private final SnapshotWriter snapshots;
  private boolean recordsParents;
  private LongConsumer relinked = inode -> {};

  PartitionMetadataWriter(PartitionId partition, UncommittedRecordOverlay overlay) {
    super(partition, overlay);
    this.overlay = overlay;
    this.quotaAccounting = new QuotaAccounting(partition, overlay);
    this.snapshots = new SnapshotWriter(this, overlay);
  }

  SnapshotWriter snapshots() {
    return snapshots;
  }

  private void putVersioned(MetadataTableId table, byte[] key, byte[] value) {
    snapshots.preserve(table, key);
    overlay.put(table, key, value);
  }

  private void deleteVersioned(MetadataTableId table, byte[] key) {
    snapshots.preserve(table, key);
    overlay.delete(table, key);
  }

  CrossSubtreeHardLinks boundaryLinks() {
    return new CrossSubtreeHardLinks(this, overlay);
  }

  QuotaAccounting accounts() {
    return quotaAccounting;
  }

  /** Starts recording files' parent directories. All nodes must be able to maintain them. */
  void recordParents(LongConsumer listener) {
    recordsParents = true;
    relinked = listener;
  }

  /** To be called when a name of the file is added, removed or moved. */
  void linksChanged(InodeRecord file) {
    if (file.parent() == 0) {
      relinked.accept(file.attributes().inode());
    }
  }

  /** Whether new files record their parent directory. */
  boolean recordsParents() {
    return recordsParents;
  }

  /** Grows with each change. */
  long changedBytes() {
    return overlay.bytes();
  }

  /** Returns the footprint of the current operation. */
  OperationReadWriteSet footprint() {
    return footprint;
  }

  @Override
  Optional<InodeRecord> inode(long inode) {
    footprint.inodeRead(inode);
    return super.inode(inode);
  }

  void put(InodeRecord r) {
    recount(r.attributes().inode(), Optional.of(r.attributes()));
    footprint.keyChanged(r.attributes().inode());
    putWithoutRecall(r);
  }

  private void recount(long inode, Optional<Attributes> after) {
    if (quotaAccounting.isCounted(inode)) {
      quotaAccounting.changed(inode, super.inode(inode).map(InodeRecord::attributes), after);
    }
  }

  /** Writes an inode whose attributes are unchanged, so that no delegation is recalled. */
  void putWithoutRecall(InodeRecord r) {
    putVersioned(MetadataTableId.INODE, keys.inode(r.attributes().inode()), InodeCodec.encode(r));
  }

  /** Adds something to an inode that is equally true in the snapshots that share its record. */
  void putUnversioned(InodeRecord r) {
    overlay.put(MetadataTableId.INODE, keys.inode(r.attributes().inode()), InodeCodec.encode(r));
  }

  void put(MetadataPartitionHeader head) {
    overlay.put(MetadataTableId.HEAD, keys.head(partition), head.encode());
  }

  void removeHead() {
    overlay.delete(MetadataTableId.HEAD, keys.head(partition));
  }

  /**
   * Adds a new entry; false if its hash bucket is full. A bucket that is at most half full has
   * space for all entries that can be prepared, see {@link TwoPhaseCommitRecords}.
   */
  boolean addEntry(long directory, Name name, long inode) {
    long first = DirectoryCookies.first(name);
    int ordinal = bucketSize(directory, first);
    if (ordinal > DirectoryCookies.MAX_ORDINAL / 2
        && ordinal + preparedInBucket(directory, first) > DirectoryCookies.MAX_ORDINAL) {
      return false;
    }
    put(directory, new Dentry(first + ordinal, inode, name));
    names().entryAdded(directory, name, overlay);
    footprint.entryChanged(directory, name, 0, inode);
    return true;
  }

  /** Points an existing entry at another inode. */
  void retargetEntry(long directory, Dentry entry, long inode) {
    put(directory, new Dentry(entry.cookie(), inode, entry.name()));
    footprint.entryChanged(directory, entry.name(), entry.inode(), inode);
  }

  private void put(long directory, Dentry d) {
    putVersioned(MetadataTableId.DENTRY, keys.dentry(directory, d.cookie()), d.encode());
  }

  /** Removes an entry. The last entry of its hash bucket fills the gap. */
  void remove(long directory, Dentry entry) {
    long first = DirectoryCookies.first(entry.name());
    long last = first + bucketSize(directory, first) - 1;
    if (last != entry.cookie()) {
      byte[] value =
          overlay.get(MetadataTableId.DENTRY, keys.dentry(directory, last)).orElseThrow();
      Dentry moved = Dentry.decode(last, value);
      put(directory, new Dentry(entry.cookie(), moved.inode(), moved.name()));
    }
    deleteVersioned(MetadataTableId.DENTRY, keys.dentry(directory, last));
    names().entryRemoved(directory, entry.name(), overlay);
    footprint.entryChanged(directory, entry.name(), entry.inode(), 0);
  }

  void putXattr(long inode, Name name, byte[] value) {
    putVersioned(MetadataTableId.XATTR, keys.xattr(inode, name), value);
  }

  void removeXattr(long inode, Name name) {
    deleteVersioned(MetadataTableId.XATTR, keys.xattr(inode, name));
  }

  /** Removes a live inode. {@link #putRetained} or {@link #retainForSnapshots} must follow. */
  void removeInode(InodeRecord r) {
    long inode = r.attributes().inode();
    recount(inode, Optional.empty());
    deleteVersioned(MetadataTableId.INODE, keys.inode(inode));
    footprint.keyChanged(inode);
    if (r.isDirectory()) {
      names().directoryRemoved(inode, overlay);
    }
    if (r.pendingTruncate().isPresent()) {
      snapshots.setTruncatePending(inode, false);
    }
  }

  /** Retains a removed inode if a snapshot has it, and otherwise drops its extended attributes. */
  boolean retainForSnapshots(InodeRecord r) {
    long inode = r.attributes().inode();
    if (!snapshots.mustRetain(inode)) {
      dropXattrs(inode);
      return false;
    }
    if (r.xlocs().isPresent() || !xattrs(inode).isEmpty()) {
      putRetained(r);
    }
    return true;
  }

  /** No snapshot has the inode, so nothing is preserved. */
  private void dropXattrs(long inode) {
    xattrs(inode).forEach(name -> overlay.delete(MetadataTableId.XATTR, keys.xattr(inode, name)));
  }

  void putRetained(InodeRecord r) {
    overlay.put(MetadataTableId.RETAINED, keys.inode(r.attributes().inode()), InodeCodec.encode(r));
  }

  void removeRetained(long inode) {
    dropXattrs(inode);
    deleteRetained(inode);
  }

  /** Deletes the record, but not the extended attributes. */
  void deleteRetained(long inode) {
    overlay.delete(MetadataTableId.RETAINED, keys.inode(inode));
  }

  /** Undoes {@link #removeInode} and {@link #putRetained}. The caller puts the inode. */
  void reviveRetained(InodeRecord r) {
    deleteRetained(r.attributes().inode());
    if (r.pendingTruncate().isPresent()) {
      snapshots.setTruncatePending(r.attributes().inode(), true);
    }
  }

  void markOrphan(long inode) {
    overlay.put(MetadataTableId.ORPHAN, keys.inode(inode), new byte[] {1});
  }

  /** Marks a file that has no name yet and may be linked. */
  void markUnnamed(long inode) {
    overlay.put(MetadataTableId.ORPHAN, keys.inode(inode), new byte[] {UNNAMED});
  }

  void unmarkOrphan(long inode) {
    overlay.delete(MetadataTableId.ORPHAN, keys.inode(inode));
  }

  /** Sets the bits of {@link FileInUseFlags}; 0 deletes the record. */
  void setFlags(long inode, int flags) {
    if (flags == 0) {
      overlay.delete(MetadataTableId.HANDED, keys.inode(inode));
    } else {
      overlay.put(MetadataTableId.HANDED, keys.inode(inode), new byte[] {(byte) flags});
    }
  }

  void put(OperationId id, ReplyCacheEntry replyCacheEntry) {
    overlay.put(
        MetadataTableId.OUTCOME,
        keys.outcome(partition, id.client(), id.place()),
        replyCacheEntry.encode());
  }

  /**
   * Scans a page of stored outcomes, and deletes those before the given time.
   *
   * @param after the last key of the previous page; empty to start
   * @return the last key of this page; empty at the end
   */
  Optional<byte[]> expireOutcomes(Optional<byte[]> after, long beforeSecond, int max) {
    List<byte[]> seen = new ArrayList<>();
    List<byte[]> old = new ArrayList<>();
    overlay.scan(
        MetadataTableId.OUTCOME,
        after.map(NamespaceKeys::after).orElse(keys.firstOf(partition)),
        keys.endOf(partition),
        (key, value) -> {
          seen.add(key);
          if (ReplyCacheEntry.decode(value).atSecond() < beforeSecond) {
            old.add(key);
          }
          return seen.size() < max;
        });
    old.forEach(key -> overlay.delete(MetadataTableId.OUTCOME, key));
    return seen.size() < max ? Optional.empty() : Optional.of(seen.getLast());
  }

  /** Locks an operation's target and recalls its delegations, so that caching clients wait too. */
  void lock(TransactionParticipantOperation share, TransactionId id) {
    switch (share) {
      case TransactionParticipantOperation.Entry e -> {
        footprint.keyChanged(DelegationCacheKeys.ofName(e.directory(), e.name()));
        footprint.keyChanged(e.directory()); // the directory's creator knows which names are absent
      }
      case TransactionParticipantOperation.Make _,
          TransactionParticipantOperation.AddToTrash _,
          TransactionParticipantOperation.TakeFromTrash _ -> {}
      case TransactionParticipantOperation.Relink r -> footprint.keyChanged(r.inode());
      case TransactionParticipantOperation.Link l -> footprint.keyChanged(l.inode());
      case TransactionParticipantOperation.Unlink u -> footprint.keyChanged(u.inode());
      case TransactionParticipantOperation.RemoveDirectory d -> footprint.keyChanged(d.inode());
      case TransactionParticipantOperation.Move m -> footprint.keyChanged(m.inode());
    }
    // The value is the transaction's id in key format.
    lockKeyOf(share)
        .ifPresent(key -> overlay.put(MetadataTableId.HOLD, key, keys.transaction(partition, id)));
  }

  void unlock(TransactionParticipantOperation share) {
    lockKeyOf(share).ifPresent(key -> overlay.delete(MetadataTableId.HOLD, key));
  }

  void put(TransactionId id, TransactionPrepareRecord prepareRecord) {
    overlay.put(MetadataTableId.INTENT, keys.transaction(partition, id), prepareRecord.encode());
  }

  void removePrepareRecord(TransactionId id) {
    overlay.delete(MetadataTableId.INTENT, keys.transaction(partition, id));
  }

  void put(TransactionId id, TransactionCommitRecord decision) {
    overlay.put(MetadataTableId.DECISION, keys.transaction(partition, id), decision.encode());
  }

  void removeDecision(TransactionId id) {
    overlay.delete(MetadataTableId.DECISION, keys.transaction(partition, id));
  }

  void addHolder(long holder, long leaseOrigin) {
    overlay.put(
        MetadataTableId.HOLDER,
        keys.numbered(partition, holder),
        DelegationHolderCodec.encode(leaseOrigin));
  }

  void removeHolder(long holder) {
    overlay.delete(MetadataTableId.HOLDER, keys.numbered(partition, holder));
  }

  void addGarbage(DeletedFile file) {
    overlay.put(MetadataTableId.GARBAGE, keys.inode(file.inode()), file.encode());
  }

  void removeGarbage(long inode) {
    overlay.delete(MetadataTableId.GARBAGE, keys.inode(inode));
  }

  /**
   * Removes up to {@code max} of the partition's records, and queues the files' objects for
   * deletion.
   *
   * @return where to continue; empty if there was no record from that position on
   */
  Optional<PurgePosition> clear(PurgePosition from, int max) {
    PurgePosition position = from;
    int removed = 0;
    while (removed < max && !position.isEnd()) {
      MetadataTableId table = position.table();
      int limit = max - removed;
      List<byte[]> found = new ArrayList<>();
      overlay.scan(
          table,
          position.lastKey().map(NamespaceKeys::after).orElse(keys.head(partition)),
          keys.endOf(partition),
          (key, value) -> {
            found.add(key);
            return found.size() < limit;
          });
      found.forEach(key -> purge(table, key));
      removed += found.size();
      position = found.size() < limit ? position.nextTable() : position.after(found.getLast());
    }
    return removed == 0 ? Optional.empty() : Optional.of(position);
  }

  private void purge(MetadataTableId table, byte[] key) {
    if (table == MetadataTableId.INODE || table == MetadataTableId.RETAINED) {
      long inode = NamespaceKeys.inodeIn(key);
      inode(inode)
          .or(() -> retained(inode))
          .flatMap(InodeRecord::xlocs)
          .ifPresent(x -> addGarbage(new DeletedFile(inode, x, Optional.empty())));
    }
    overlay.delete(table, key);
  }

  /**
   * Returns the inode with its parent updated after one of its links has moved.
   *
   * @param from 0 if unknown
   */
  InodeRecord moved(InodeRecord r, long from, long to) {
    linksChanged(r);
    if (r.isDirectory() || r.attributes().nlink() == 1) {
      return r.parent() != 0 || recordsParents ? r.inDirectory(to) : r;
    }
    return from == 0 ? r.inDirectory(0) : r.renamed(from, to);
  }
}
