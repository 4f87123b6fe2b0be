package io.troupe.backup.catalog;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.SnapshotEntryChange.Link;
import io.troupe.backup.BackupException;
import io.troupe.backup.catalog.AffectedPath.Loss;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.DamagedFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Walks all that is readable of a backup's tree, and reports what damaged leaves have cost. Files
 * and directories whose names are lost appear in {@link #ORPHANS_NAME}, under their inode numbers.
 * The order depends only on the catalog and its damage. An instance walks once, on one thread.
 */
public final class TreeWalker {
  /** The directory in the root that holds the files without a name. */
  public static final String ORPHANS_NAME = "lost+found.restored";

  /**
   * The entries that are sorted by inode number together, which is the order of the catalog and of
   * the packs.
   */
  private static final int MAX_SORTED_ENTRIES = 131_072;

  /**
   * A name with its inode. The chunk keys of a file are all readable.
   *
   * @param parent the inode number of the directory in the backup
   */
  public record Entry(String parentPath, long parent, Name name, CatalogInode saved) {
    public String path() {
      return pathOf(parentPath, name);
    }

    public long inode() {
      return saved.attributes().inode();
    }
  }

  /**
   * Receives the tree.
   *
   * @param <D> the visitor's state for a directory
   */
  public interface Visitor<D> {
    /** Visits a directory's name. The directory is entered later. */
    D directory(D parent, Entry entry);

    /** Visits a name of anything but a directory. */
    void file(D parent, Entry entry);

    default void enter(D directory) {}

    /** Follows a directory's entries. Only the root can get a further entry afterwards. */
    default void leave(D directory) {}
  }

  private record Directory<D>(String path, long inode, D state) {}

  private final Manifest manifest;
  private final LeafCache cache;
  private final Catalog catalog;
  private final Consumer<AffectedPath> onAffected;
  private final Set<BlobRef> damagedLeaves = new HashSet<>();

  /** Grows whenever a query of the catalog skips a damaged leaf. */
  private long skippedLeaves;

  private long danglingEntries;

  public TreeWalker(Manifest manifest, LeafCache cache, Consumer<AffectedPath> onAffected) {
    this.manifest = manifest;
    this.cache = cache;
    this.catalog = new Catalog(manifest.shares(), this::readableItems);
    this.onAffected = onAffected;
  }

  private List<CatalogItem> readableItems(Leaf leaf) {
    if (damagedLeaves.isEmpty() || !damagedLeaves.contains(leaf.blob())) {
      try {
        return cache.items(leaf);
      } catch (DamagedFileException e) {
        damagedLeaves.add(leaf.blob());
      }
    }
    skippedLeaves++;
    return List.of();
  }

  /** Returns the root directory, or a substitute if its record is lost. */
  public CatalogInode root() {
    Optional<CatalogInode> root = catalog.inode(FileId.ROOT_INODE);
    if (root.isEmpty() && damagedLeaves.isEmpty()) {
      throw new BackupException(
          "backup " + manifest.name() + " has no root directory; restore another one with --at");
    }
    return root.orElseGet(() -> privateDirectory(FileId.ROOT_INODE));
  }

  /** Only root may enter a directory whose permissions are unknown. */
  private CatalogInode privateDirectory(long inode) {
    FileTime time = FileTime.of(manifest.time());
    return new CatalogInode(
        new Attributes(inode, FileType.DIRECTORY.bits() | 0700, 2, 0, 0, 0, 0, 0, time, time, time),
        0,
        0,
        new byte[0],
        List.of());
  }

  /** Returns the wanted name, with a number after it if the directory has that name already. */
  public Name freeName(long directory, String wanted) {
    Name name = Name.of(wanted);
    for (int number = 2; catalog.lookup(directory, name).isPresent(); number++) {
      name = Name.of(wanted + "-" + number);
    }
    return name;
  }

  /** Returns how many names referred to an inode that the backup has never had. */
  public long danglingEntries() {
    return danglingEntries;
  }

  /** Passes all entries to the consumer, in the order of {@link #walk}. */
  public void forEach(Consumer<Entry> consumer) {
    walk(
        FileId.ROOT_INODE,
        new Visitor<Long>() {
          @Override
          public Long directory(Long parent, Entry entry) {
            consumer.accept(entry);
            return entry.inode();
          }

          @Override
          public void file(Long parent, Entry entry) {
            consumer.accept(entry);
          }
        });
  }

  /** Walks the tree. Memory grows only with the directories that wait for their turn. */
  public <D> void walk(D rootState, Visitor<D> visitor) {
    Directory<D> root = new Directory<>("", FileId.ROOT_INODE, rootState);
    if (catalog.inode(root.inode()).isEmpty()) {
      onAffected.accept(new AffectedPath("/", Loss.ATTRIBUTES));
    }
    walkBelow(root, visitor);
    if (!damagedLeaves.isEmpty()) {
      walkOrphans(root, visitor);
    }
  }

  private <D> void walkBelow(Directory<D> top, Visitor<D> visitor) {
    Deque<Directory<D>> unlisted = new ArrayDeque<>(List.of(top));
    while (!unlisted.isEmpty()) {
      Directory<D> directory = unlisted.pop();
      visitor.enter(directory.state());
      Iterator<CatalogItem> entries = catalog.entries(directory.inode(), 0);
      boolean isIncomplete = false;
      List<Link> links;
      do {
        long skippedBefore = skippedLeaves;
        links = new ArrayList<>();
        while (links.size() < MAX_SORTED_ENTRIES && entries.hasNext()) {
          links.add(entries.next().asEntry());
        }
        isIncomplete |= skippedLeaves != skippedBefore;
        links.sort(Comparator.comparingLong(Link::inode));
        List<Directory<D>> children = new ArrayList<>();
        links.forEach(link -> visit(directory, link, visitor).ifPresent(children::add));
        children.reversed().forEach(unlisted::push);
      } while (links.size() == MAX_SORTED_ENTRIES);
      if (isIncomplete) {
        onAffected.accept(
            new AffectedPath(directory.path().isEmpty() ? "/" : directory.path(), Loss.ENTRIES));
      }
      visitor.leave(directory.state());
    }
  }

  /** Visits one name, and returns the directory that it refers to. */
  private <D> Optional<Directory<D>> visit(Directory<D> parent, Link link, Visitor<D> visitor) {
    long skippedBefore = skippedLeaves;
    Optional<CatalogInode> saved = catalog.inode(link.inode());
    if (saved.isEmpty() && skippedLeaves == skippedBefore) {
      danglingEntries++;
      return Optional.empty();
    }
    if (saved.isEmpty()) {
      if (!catalog.entries(link.inode(), 0).hasNext()) {
        report(parent, link, Loss.FILE);
        return Optional.empty();
      }
      report(parent, link, Loss.ATTRIBUTES);
    }
    Entry entry =
        new Entry(
            parent.path(),
            parent.inode(),
            link.name(),
            saved.orElseGet(() -> privateDirectory(link.inode())));
    if (entry.saved().attributes().isDirectory()) {
      return Optional.of(
          new Directory<>(entry.path(), link.inode(), visitor.directory(parent.state(), entry)));
    }
    boolean wasUnreadable = false;
    for (Iterator<CatalogItem> chunks = catalog.chunks(link.inode(), 0); chunks.hasNext(); ) {
      wasUnreadable |= chunks.next().asChunk().isUnreadable();
    }
    if (wasUnreadable) {
      report(parent, link, Loss.UNREADABLE);
    } else if (skippedLeaves == skippedBefore) {
      visitor.file(parent.state(), entry);
    } else {
      report(parent, link, Loss.FILE);
    }
    return Optional.empty();
  }

  private <D> void walkOrphans(Directory<D> root, Visitor<D> visitor) {
    Entry entry =
        new Entry(
            root.path(), root.inode(), freeName(root.inode(), ORPHANS_NAME), privateDirectory(0));
    List<Directory<D>> folder = new ArrayList<>(1);
    new OrphanFinder(manifest.leaves(), this::readableItems)
        .forEach(
            inode -> {
              if (folder.isEmpty()) {
                folder.add(
                    new Directory<>(entry.path(), 0, visitor.directory(root.state(), entry)));
                visitor.enter(folder.getFirst().state());
              }
              Link link = new Link(Name.of(Long.toString(inode)), inode);
              report(folder.getFirst(), link, Loss.NAME);
              visit(folder.getFirst(), link, visitor).ifPresent(top -> walkBelow(top, visitor));
            });
    folder.forEach(created -> visitor.leave(created.state()));
  }

  private void report(Directory<?> parent, Link link, Loss loss) {
    onAffected.accept(new AffectedPath(pathOf(parent.path(), link.name()), loss));
  }

  private static String pathOf(String parentPath, Name name) {
    return parentPath + "/" + FileNameTextEncoding.decode(name.bytes());
  }
}
