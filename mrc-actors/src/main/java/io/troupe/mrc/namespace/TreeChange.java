package io.troupe.mrc.namespace;

import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.OperationId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/** Typed changes of the records of one partition. */
final class TreeChange extends Tree {
  private final Overlay overlay;
  private final Effects effects = new Effects();
  private final Accounts accounts;
  private boolean notesParents;
  private LongConsumer relinked = inode -> {};

  TreeChange(PartitionId partition, Overlay overlay) {
    super(partition, overlay);
    this.overlay = overlay;
    this.accounts = new Accounts(partition, overlay);
  }

  BoundaryLinks boundaryLinks() {
    return new BoundaryLinks(this, overlay);
  }

  Accounts accounts() {
    return accounts;
  }

  /** Starts recording files' parent directories. All nodes must be able to maintain them. */
  void noteParents(LongConsumer listener) {
    notesParents = true;
    relinked = listener;
  }

  /** To be called when a name of the file is added, removed or moved. */
  void namesChange(InodeRecord file) {
    if (file.parent() == 0) {
      relinked.accept(file.attributes().inode());
    }
  }

  /** Whether new files record their parent directory. */
  boolean notesParents() {
    return notesParents;
  }

  /** Grows with each change. */
  long changedBytes() {
    return overlay.bytes();
  }

  /** Returns the footprint of the current operation. */
  Effects effects() {
    return effects;
  }

  @Override
  Optional<InodeRecord> inode(long inode) {
    effects.lookedAt(inode);
    return super.inode(inode);
  }

  void put(InodeRecord r) {
    recount(r.attributes().inode(), Optional.of(r.attributes()));
    effects.subject(r.attributes().inode());
    putUnseen(r);
  }

  private void recount(long inode, Optional<Attributes> after) {
    if (accounts.counts(inode)) {
      accounts.changed(inode, super.inode(inode).map(InodeRecord::attributes), after);
    }
  }

  /** Writes an inode whose attributes are unchanged, so that no delegation is recalled. */
  void putUnseen(InodeRecord r) {
    overlay.put(Table.INODE, keys.inode(r.attributes().inode()), InodeCodec.encode(r));
  }

  void put(Head head) {
    overlay.put(Table.HEAD, keys.head(partition), head.encode());
  }

  void removeHead() {
    overlay.delete(Table.HEAD, keys.head(partition));
  }

  /**
   * Adds a new entry; false if its hash bucket is full. A bucket that is at most half full has
   * space for all entries that can be prepared, see {@link Promises}.
   */
  boolean enter(long directory, Name name, long inode) {
    long first = DirectoryCookies.first(name);
    int ordinal = crowd(directory, first);
    if (ordinal > DirectoryCookies.MAX_ORDINAL / 2
        && ordinal + promised(directory, first) > DirectoryCookies.MAX_ORDINAL) {
      return false;
    }
    put(directory, new Dentry(first + ordinal, inode, name));
    effects.entry(directory, name, 0, inode);
    return true;
  }

  /** Points an existing entry at another inode. */
  void redirect(long directory, Dentry entry, long inode) {
    put(directory, new Dentry(entry.cookie(), inode, entry.name()));
    effects.entry(directory, entry.name(), entry.inode(), inode);
  }

  private void put(long directory, Dentry d) {
    overlay.put(Table.DENTRY, keys.dentry(directory, d.cookie()), d.encode());
  }

  /** Removes an entry. The last entry of its hash bucket fills the gap. */
  void remove(long directory, Dentry entry) {
    long first = DirectoryCookies.first(entry.name());
    long last = first + crowd(directory, first) - 1;
    if (last != entry.cookie()) {
      byte[] value = overlay.get(Table.DENTRY, keys.dentry(directory, last)).orElseThrow();
      Dentry moved = Dentry.decode(last, value);
      put(directory, new Dentry(entry.cookie(), moved.inode(), moved.name()));
    }
    overlay.delete(Table.DENTRY, keys.dentry(directory, last));
    effects.entry(directory, entry.name(), entry.inode(), 0);
  }

  void putXattr(long inode, Name name, byte[] value) {
    overlay.put(Table.XATTR, keys.xattr(inode, name), value);
  }

  void removeXattr(long inode, Name name) {
    overlay.delete(Table.XATTR, keys.xattr(inode, name));
  }

  /** Removes the inode with its extended attributes. */
  void removeInode(long inode) {
    for (Name name : xattrs(inode)) {
      removeXattr(inode, name);
    }
    recount(inode, Optional.empty());
    overlay.delete(Table.INODE, keys.inode(inode));
    effects.subject(inode);
  }

  void markOrphan(long inode) {
    overlay.put(Table.ORPHAN, keys.inode(inode), new byte[] {1});
  }

  /** Marks a file that has no name yet and may be linked. */
  void markUnnamed(long inode) {
    overlay.put(Table.ORPHAN, keys.inode(inode), new byte[] {UNNAMED});
  }

  void unmarkOrphan(long inode) {
    overlay.delete(Table.ORPHAN, keys.inode(inode));
  }

  /** Sets the bits of {@link Marks}; 0 deletes the record. */
  void mark(long inode, int marks) {
    if (marks == 0) {
      overlay.delete(Table.HANDED, keys.inode(inode));
    } else {
      overlay.put(Table.HANDED, keys.inode(inode), new byte[] {(byte) marks});
    }
  }

  void put(OperationId id, Outcome outcome) {
    overlay.put(Table.OUTCOME, keys.outcome(partition, id.client(), id.place()), outcome.encode());
  }

  /**
   * Scans a page of stored outcomes, and deletes those before the given time.
   *
   * @param after the last key of the previous page; empty to start
   * @return the last key of this page; empty at the end
   */
  Optional<byte[]> forgetOutcomes(Optional<byte[]> after, long beforeSecond, int max) {
    List<byte[]> seen = new ArrayList<>();
    List<byte[]> old = new ArrayList<>();
    overlay.scan(
        Table.OUTCOME,
        after.map(Keys::after).orElse(keys.firstOf(partition)),
        keys.endOf(partition),
        (key, value) -> {
          seen.add(key);
          if (Outcome.decode(value).atSecond() < beforeSecond) {
            old.add(key);
          }
          return seen.size() < max;
        });
    old.forEach(key -> overlay.delete(Table.OUTCOME, key));
    return seen.size() < max ? Optional.empty() : Optional.of(seen.getLast());
  }

  /** Locks an operation's target and recalls its delegations, so that caching clients wait too. */
  void hold(Share share, TransactionId id) {
    switch (share) {
      case Share.Entry e -> {
        effects.subject(Subjects.ofName(e.directory(), e.name()));
        effects.subject(e.directory()); // the directory's creator knows which names are absent
      }
      case Share.Make m -> {}
      case Share.Link l -> effects.subject(l.inode());
      case Share.Unlink u -> effects.subject(u.inode());
      case Share.RemoveDirectory d -> effects.subject(d.inode());
      case Share.Move m -> effects.subject(m.inode());
    }
    // The value is the transaction's id in key format.
    holdOf(share).ifPresent(key -> overlay.put(Table.HOLD, key, keys.transaction(partition, id)));
  }

  void release(Share share) {
    holdOf(share).ifPresent(key -> overlay.delete(Table.HOLD, key));
  }

  void put(TransactionId id, Intent intent) {
    overlay.put(Table.INTENT, keys.transaction(partition, id), intent.encode());
  }

  void removeIntent(TransactionId id) {
    overlay.delete(Table.INTENT, keys.transaction(partition, id));
  }

  void put(TransactionId id, Decision decision) {
    overlay.put(Table.DECISION, keys.transaction(partition, id), decision.encode());
  }

  void removeDecision(TransactionId id) {
    overlay.delete(Table.DECISION, keys.transaction(partition, id));
  }

  void noteHolder(long holder, boolean isOne) {
    if (isOne) {
      overlay.put(Table.HOLDER, keys.numbered(partition, holder), new byte[] {1});
    } else {
      overlay.delete(Table.HOLDER, keys.numbered(partition, holder));
    }
  }

  void addGarbage(long inode, XLocSet xlocs) {
    overlay.put(Table.GARBAGE, keys.inode(inode), XLocCodec.encode(xlocs));
  }

  void removeGarbage(long inode) {
    overlay.delete(Table.GARBAGE, keys.inode(inode));
  }

  /**
   * Removes up to {@code max} of the partition's records, and queues the files' objects for
   * deletion.
   *
   * @return the number of records removed
   */
  int clear(int max) {
    int removed = 0;
    for (Table table :
        new Table[] {
          Table.HOLD,
          Table.INTENT,
          Table.DECISION,
          Table.DENTRY,
          Table.XATTR,
          Table.ORPHAN,
          Table.HANDED,
          Table.OUTCOME,
          Table.HOLDER,
          Table.FEED,
          Table.QUOTA,
          Table.AUDIT,
          Table.INODE
        }) {
      int limit = max - removed;
      if (limit <= 0) {
        break;
      }
      List<byte[]> found = new ArrayList<>();
      overlay.scan(
          table,
          keys.firstOf(partition),
          keys.endOf(partition),
          (key, value) -> {
            found.add(key);
            return found.size() < limit;
          });
      for (byte[] key : found) {
        if (table == Table.INODE) {
          Optional<InodeRecord> r = inode(Keys.inodeIn(key));
          r.flatMap(InodeRecord::xlocs).ifPresent(x -> addGarbage(Keys.inodeIn(key), x));
        }
        overlay.delete(table, key);
      }
      removed += found.size();
    }
    return removed;
  }

  /**
   * Returns the inode with its parent updated after one of its links has moved.
   *
   * @param from 0 if unknown
   */
  InodeRecord moved(InodeRecord r, long from, long to) {
    namesChange(r);
    if (r.isDirectory() || r.attributes().nlink() == 1) {
      return r.parent() != 0 || notesParents ? r.inDirectory(to) : r;
    }
    return from == 0 ? r.inDirectory(0) : r.renamed(from, to);
  }
}
