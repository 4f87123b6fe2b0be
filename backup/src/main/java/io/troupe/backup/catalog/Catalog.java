package io.troupe.backup.catalog;

import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.backup.repository.BlobRef;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.Function;

/** Reads the catalog of one backup, over all its shares. Thread-safe, except for the iterators. */
public final class Catalog {
  private final List<List<Leaf>> shares;
  private final Function<Leaf, List<CatalogItem>> reader;

  public Catalog(List<List<Leaf>> shares, LeafCache cache) {
    this(shares, cache::items);
  }

  Catalog(List<List<Leaf>> shares, Function<Leaf, List<CatalogItem>> reader) {
    this.shares = shares;
    this.reader = reader;
  }

  public static Catalog empty(LeafCache cache) {
    return new Catalog(List.of(List.of()), cache);
  }

  public Optional<CatalogItem> get(CatalogKey key) {
    Iterator<CatalogItem> found = range(key, key.next());
    return found.hasNext() ? Optional.of(found.next()) : Optional.empty();
  }

  public Optional<CatalogInode> inode(long inode) {
    return get(CatalogKey.ofInode(inode)).map(CatalogItem::asInode);
  }

  /** Returns a chunk of a file; empty for a hole. */
  public Optional<BlobRef> chunk(long inode, long chunk) {
    return get(CatalogKey.ofChunk(inode, chunk)).map(CatalogItem::asChunk);
  }

  /** Returns a file's chunks from the given one on, without the holes. */
  public Iterator<CatalogItem> chunks(long inode, long fromChunk) {
    return range(CatalogKey.ofChunk(inode, fromChunk), CatalogKey.ofEntry(inode, 0));
  }

  /** Returns a directory's entries from the given cookie on. */
  public Iterator<CatalogItem> entries(long directory, long fromCookie) {
    return range(CatalogKey.ofEntry(directory, fromCookie), CatalogKey.ofInode(directory + 1));
  }

  /** Returns the inode that a name in a directory refers to. */
  public Optional<Long> lookup(long directory, Name name) {
    long first = DirectoryCookies.first(name);
    for (Iterator<CatalogItem> candidates =
            range(
                CatalogKey.ofEntry(directory, first),
                CatalogKey.ofEntry(directory, first + DirectoryCookies.MAX_ORDINAL).next());
        candidates.hasNext(); ) {
      SnapshotEntryChange.Link link = candidates.next().asEntry();
      if (link.name().equals(name)) {
        return Optional.of(link.inode());
      }
    }
    return Optional.empty();
  }

  /**
   * Passes all items that a share owns to the consumer, in order. The share may be one of another
   * count than this catalog's.
   */
  public void forEachOwnedBy(Share share, Consumer<CatalogItem> consumer) {
    PriorityQueue<Cursor> cursors =
        new PriorityQueue<>(Comparator.comparing(cursor -> cursor.peek().key()));
    shares.stream()
        .map(leaves -> new Cursor(leaves, CatalogKey.FIRST, CatalogKey.END))
        .filter(Cursor::hasNext)
        .forEach(cursors::add);
    while (!cursors.isEmpty()) {
      Cursor cursor = cursors.remove();
      CatalogItem item = cursor.next();
      if (share.owns(item.key().inode())) {
        consumer.accept(item);
      }
      if (cursor.hasNext()) {
        cursors.add(cursor);
      }
    }
  }

  private Iterator<CatalogItem> range(CatalogKey from, CatalogKey to) {
    return new Cursor(shares.get(Share.indexOf(from.inode(), shares.size())), from, to);
  }

  /** Returns the number of elements whose key is before the given one. */
  private static <T> int countBefore(
      List<T> sorted, Function<T, CatalogKey> keyOf, CatalogKey key) {
    int low = 0;
    int high = sorted.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (keyOf.apply(sorted.get(middle)).isBefore(key)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private final class Cursor implements Iterator<CatalogItem> {
    private final List<Leaf> leaves;
    private final CatalogKey from;
    private final CatalogKey to;
    private List<CatalogItem> items = List.of();
    private int nextLeaf;
    private int nextItem;

    Cursor(List<Leaf> leaves, CatalogKey from, CatalogKey to) {
      this.leaves = leaves;
      this.from = from;
      this.to = to;
      this.nextLeaf = Math.max(0, countBefore(leaves, Leaf::firstKey, from.next()) - 1);
    }

    @Override
    public boolean hasNext() {
      while (nextItem == items.size()) {
        if (nextLeaf == leaves.size() || !leaves.get(nextLeaf).firstKey().isBefore(to)) {
          return false;
        }
        items = reader.apply(leaves.get(nextLeaf++));
        nextItem = countBefore(items, CatalogItem::key, from);
      }
      return peek().key().isBefore(to);
    }

    CatalogItem peek() {
      return items.get(nextItem);
    }

    @Override
    public CatalogItem next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      return items.get(nextItem++);
    }
  }
}
