package io.troupe.mrc.namespace;

import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.FilesFound;
import io.troupe.actors.volume.NameFound;
import io.troupe.actors.volume.OperationId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** Typed access to the records of one partition, for reading. */
public class Tree {
  /** The value of an orphan that has had no name yet. */
  static final byte UNNAMED = 2;

  private static final int SOME = 8;

  final PartitionId partition;
  final Keys keys;
  private final Records records;

  Tree(PartitionId partition, Records records) {
    this.partition = partition;
    this.keys = new Keys(partition.volume());
    this.records = records;
  }

  /** Whether an inode belongs to this partition. Of others nothing is known here. */
  boolean isHere(long inode) {
    return PartitionId.numberOf(inode) == partition.number();
  }

  long inodeOf(long serial) {
    return ((long) partition.number() << PartitionId.INODE_BITS) | serial;
  }

  Optional<Head> head() {
    return records.get(Table.HEAD, keys.head(partition)).map(Head::decode);
  }

  /** Whether something may get a name: not while the volume is being removed. */
  boolean takesNames() {
    return head().filter(h -> !h.removing()).isPresent();
  }

  List<Long> holders() {
    List<Long> all = new ArrayList<>();
    records.scan(
        Table.HOLDER,
        keys.firstOf(partition),
        keys.endOf(partition),
        (key, value) -> !Keys.isNumbered(key) || all.add(Keys.numberIn(key)));
    return all;
  }

  Optional<InodeRecord> inode(long inode) {
    return isHere(inode)
        ? records.get(Table.INODE, keys.inode(inode)).map(v -> InodeCodec.decode(inode, v))
        : Optional.empty(); // The store may have it all the same, but not as it is now.
  }

  Optional<Dentry> dentry(long directory, Name name) {
    long first = DirectoryCookies.first(name);
    for (int ordinal = 0; ordinal <= DirectoryCookies.MAX_ORDINAL; ordinal++) {
      long cookie = first + ordinal;
      Optional<Dentry> d =
          records
              .get(Table.DENTRY, keys.dentry(directory, cookie))
              .map(v -> Dentry.decode(cookie, v));
      if (d.isEmpty() || d.get().name().equals(name)) {
        return d;
      }
    }
    return Optional.empty();
  }

  /** How many entries have the hash of that cookie. */
  int crowd(long directory, long firstCookie) {
    int n = 0;
    while (n <= DirectoryCookies.MAX_ORDINAL
        && records.get(Table.DENTRY, keys.dentry(directory, firstCookie + n)).isPresent()) {
      n++;
    }
    return n;
  }

  /**
   * How many names of that hash transactions were promised that are not there yet: each has to find
   * its place when it comes.
   */
  int promised(long directory, long firstCookie) {
    byte[] prefix = keys.inode(directory);
    int[] found = {0};
    records.scan(
        Table.HOLD,
        Keys.after(prefix),
        Keys.successor(prefix),
        (key, value) -> {
          Name name = Keys.nameIn(key);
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
        Table.DENTRY,
        keys.dentry(directory, afterCookie + 1),
        Keys.successor(keys.inode(directory)),
        (key, value) -> {
          found.add(Dentry.decode(Keys.cookieIn(key), value));
          return found.size() < max;
        });
    return found;
  }

  boolean isEmpty(long directory) {
    return list(directory, 0, 1).isEmpty();
  }

  Optional<byte[]> xattr(long inode, Name name) {
    return records.get(Table.XATTR, keys.xattr(inode, name));
  }

  List<Name> xattrs(long inode) {
    List<Name> found = new ArrayList<>();
    byte[] prefix = keys.inode(inode);
    records.scan(
        Table.XATTR, prefix, Keys.successor(prefix), (key, value) -> found.add(Keys.nameIn(key)));
    return found;
  }

  /** How many extended attributes an inode has, and the bytes of their names and values. */
  record XattrUsage(int names, long bytes) {}

  XattrUsage xattrUsage(long inode) {
    byte[] prefix = keys.inode(inode);
    int[] names = {0};
    long[] bytes = {0};
    records.scan(
        Table.XATTR,
        prefix,
        Keys.successor(prefix),
        (key, value) -> {
          names[0]++;
          bytes[0] += key.length - prefix.length + value.length;
          return true;
        });
    return new XattrUsage(names[0], bytes[0]);
  }

  boolean isOrphan(long inode) {
    return records.get(Table.ORPHAN, keys.inode(inode)).isPresent();
  }

  /** Whether it is without a name since it was made, and may get one. */
  boolean isUnnamed(long inode) {
    return records.get(Table.ORPHAN, keys.inode(inode)).filter(v -> v[0] == UNNAMED).isPresent();
  }

  boolean isHanded(long inode) {
    return (marks(inode) & Marks.HANDED) != 0;
  }

  boolean isLocked(long inode) {
    return (marks(inode) & Marks.LOCKED) != 0;
  }

  /** Bits of {@link Marks}. */
  int marks(long inode) {
    return records.get(Table.HANDED, keys.inode(inode)).map(value -> (int) value[0]).orElse(0);
  }

  Optional<Outcome> outcome(OperationId id) {
    return records
        .get(Table.OUTCOME, keys.outcome(partition, id.client(), id.place()))
        .map(Outcome::decode);
  }

  // ---- transactions with other partitions

  /** Whether a transaction concerns an inode's place in the tree, its links, or whether it goes. */
  boolean isHeld(long inode) {
    return records.get(Table.HOLD, keys.inode(inode)).isPresent();
  }

  boolean isHeld(long directory, Name name) {
    return records.get(Table.HOLD, keys.xattr(directory, name)).isPresent();
  }

  /** Whether a transaction concerns a directory or any of its names. */
  boolean isHeldOrWithin(long directory) {
    return heldWithin(directory, Optional.empty()).isPresent();
  }

  /** Transactions that concern a directory or any of its names. */
  Set<TransactionId> holdersWithin(long directory) {
    Set<TransactionId> found = new HashSet<>();
    scanHolders(
        directory,
        holder -> {
          found.add(holder);
          return true;
        });
    return found;
  }

  /** Whoever holds a directory or any of its names, until one is answered with false. */
  private void scanHolders(long directory, Predicate<TransactionId> goesOn) {
    byte[] prefix = keys.inode(directory);
    records.scan(
        Table.HOLD,
        prefix,
        Keys.successor(prefix),
        (key, value) -> goesOn.test(Keys.transactionIn(value)));
  }

  /**
   * Whether a directory has a name that no transaction concerns: it is not empty then, whatever
   * comes and goes beside it. Some are looked at.
   */
  boolean hasSettledName(long directory) {
    return list(directory, 0, SOME).stream().anyMatch(d -> !isHeld(directory, d.name()));
  }

  /** Who holds a directory or any of its names, but that one. */
  private Optional<TransactionId> heldWithin(long directory, Optional<TransactionId> but) {
    List<TransactionId> found = new ArrayList<>(1);
    scanHolders(
        directory,
        holder -> {
          if (but.isEmpty() || !holder.equals(but.get())) {
            found.add(holder);
          }
          return found.isEmpty();
        });
    return found.stream().findFirst();
  }

  /** Another transaction that has to end before this one can have its share. */
  Optional<TransactionId> holderOf(Share share, TransactionId id) {
    return switch (share) {
      case Share.Entry e ->
          holder(keys.xattr(e.directory(), e.name()), id)
              .or(() -> holder(keys.inode(e.directory()), id));
      case Share.RemoveDirectory d ->
          hasSettledName(d.inode()) ? Optional.empty() : heldWithin(d.inode(), Optional.of(id));
      case Share.Make m -> Optional.empty();
      default -> holder(holdOf(share).orElseThrow(), id);
    };
  }

  /** Another transaction that concerns an inode. */
  Optional<TransactionId> holderOf(long inode, TransactionId id) {
    return holder(keys.inode(inode), id);
  }

  private Optional<TransactionId> holder(byte[] key, TransactionId but) {
    return records
        .get(Table.HOLD, key)
        .map(Keys::transactionIn)
        .filter(holder -> !holder.equals(but));
  }

  /** The key of what a share concerns; empty of what nobody can reach yet. */
  Optional<byte[]> holdOf(Share share) {
    return switch (share) {
      case Share.Entry e -> Optional.of(keys.xattr(e.directory(), e.name()));
      case Share.Make m -> Optional.empty();
      case Share.Link l -> Optional.of(keys.inode(l.inode()));
      case Share.Unlink u -> Optional.of(keys.inode(u.inode()));
      case Share.RemoveDirectory d -> Optional.of(keys.inode(d.inode()));
      case Share.Move m -> Optional.of(keys.inode(m.inode()));
    };
  }

  Optional<Intent> intent(TransactionId id) {
    return records.get(Table.INTENT, keys.transaction(partition, id)).map(Intent::decode);
  }

  Optional<Decision> decision(TransactionId id) {
    return records.get(Table.DECISION, keys.transaction(partition, id)).map(Decision::decode);
  }

  /**
   * Promises that were neither kept nor dropped yet, with their tickets, the oldest first.
   *
   * @param after of those behind this one; empty from the first
   */
  SequencedMap<TransactionId, Long> intents(Optional<TransactionId> after, int max) {
    SequencedMap<TransactionId, Long> found = new LinkedHashMap<>();
    scanTransactions(
        Table.INTENT,
        after.map(id -> Keys.after(keys.transaction(partition, id))),
        max,
        (id, value) -> found.put(id, Intent.decode(value).ticket()));
    return found;
  }

  /** Transactions that were decided and have not ended everywhere. */
  Map<TransactionId, Decision> decisions(int max) {
    Map<TransactionId, Decision> found = new LinkedHashMap<>();
    scanTransactions(
        Table.DECISION,
        Optional.empty(),
        max,
        (id, value) -> found.put(id, Decision.decode(value)));
    return found;
  }

  private void scanTransactions(
      Table table, Optional<byte[]> from, int max, BiConsumer<TransactionId, byte[]> each) {
    int[] seen = {0};
    records.scan(
        table,
        from.orElse(keys.firstOf(partition)),
        keys.endOf(partition),
        (key, value) -> {
          each.accept(Keys.transactionIn(key), value);
          return ++seen[0] < max;
        });
  }

  /** A file whose objects are to be deleted. */
  public record Garbage(long inode, XLocSet xlocs) {}

  /** Where the objects of a file lie that are to be deleted. */
  Optional<XLocSet> garbage(long inode) {
    return records
        .get(Table.GARBAGE, keys.inode(inode))
        .map(v -> XLocCodec.decode(ByteBuffer.wrap(v)));
  }

  List<Garbage> garbage(long afterInode, int max) {
    List<Garbage> found = new ArrayList<>();
    records.scan(
        Table.GARBAGE,
        afterInode == 0 ? keys.firstOf(partition) : Keys.after(keys.inode(afterInode)),
        keys.endOf(partition),
        (key, value) -> {
          found.add(
              new Garbage(Keys.inodeIn(key), XLocCodec.decode(java.nio.ByteBuffer.wrap(value))));
          return found.size() < max;
        });
    return found;
  }

  /**
   * Files whose place an OSD is.
   *
   * @param max so many inodes are looked at
   */
  FilesFound filesAt(OsdId osd, long afterInode, int max) {
    List<Long> found = new ArrayList<>();
    long[] last = {afterInode};
    int[] seen = {0};
    records.scan(
        Table.INODE,
        afterInode == 0 ? keys.firstOf(partition) : Keys.after(keys.inode(afterInode)),
        keys.endOf(partition),
        (key, value) -> {
          last[0] = Keys.inodeIn(key);
          if (InodeCodec.decode(last[0], value).xlocs().filter(x -> x.has(osd)).isPresent()) {
            found.add(last[0]);
          }
          return ++seen[0] < max;
        });
    return new FilesFound(found, last[0], seen[0] < max);
  }

  /**
   * Looks for a name of an inode.
   *
   * @param directory where to go on; 0 for the first of the partition, or the parent of a directory
   * @param max so many names are looked at
   */
  NameFound nameOf(long inode, long directory, long cookie, int max) {
    Optional<Long> parent =
        directory == 0
            ? inode(inode).filter(InodeRecord::isDirectory).map(InodeRecord::parent)
            : Optional.empty();
    if (parent.isPresent()) {
      return new NameFound(Optional.empty(), parent.get(), 0, false);
    }
    NameFound[] at = {new NameFound(Optional.empty(), directory, cookie, false)};
    int[] seen = {0};
    records.scan(
        Table.DENTRY,
        directory == 0 ? keys.firstOf(partition) : keys.dentry(directory, cookie + 1),
        keys.endOf(partition),
        (key, value) -> {
          Dentry d = Dentry.decode(Keys.cookieIn(key), value);
          Optional<Name> name = Optional.of(d.name()).filter(n -> d.inode() == inode);
          at[0] = new NameFound(name, Keys.inodeIn(key), d.cookie(), false);
          return ++seen[0] < max && name.isEmpty();
        });
    NameFound last = at[0];
    return last.name().isPresent() || seen[0] == max
        ? last
        : new NameFound(Optional.empty(), last.directory(), last.cookie(), true);
  }

  List<Long> orphans(long afterInode, int max) {
    List<Long> found = new ArrayList<>();
    records.scan(
        Table.ORPHAN,
        afterInode == 0 ? keys.firstOf(partition) : Keys.after(keys.inode(afterInode)),
        keys.endOf(partition),
        (key, value) -> {
          found.add(Keys.inodeIn(key));
          return found.size() < max;
        });
    return found;
  }
}
