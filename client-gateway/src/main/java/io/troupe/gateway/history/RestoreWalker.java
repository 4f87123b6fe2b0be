package io.troupe.gateway.history;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Reads the paths of a snapshot together with their counterparts in the live volume. */
final class RestoreWalker {
  private static final int BATCH_ENTRIES = 256;
  private static final int PAGE_ENTRIES = 1_024;

  private final InodeFileSystem fs;
  private final SnapshotReader reader;
  private final Set<Long> movedInDryRun = new HashSet<>();

  RestoreWalker(InodeFileSystem fs, SnapshotReader reader) {
    this.fs = fs;
    this.reader = reader;
  }

  /** Makes a surviving directory appear at the path that it has in the snapshot. */
  void pretendMoved(long directory) {
    movedInDryRun.add(directory);
  }

  boolean isPretendedMoved(long inode) {
    return movedInDryRun.contains(inode);
  }

  RestoreItem root() {
    return new RestoreItem(
        "/",
        inode(FileId.ROOT_INODE),
        new EntryLocation(FileId.ROOT_INODE, Name.NONE),
        Optional.of(BlockingCalls.await(fs.getAttributes(FileId.ROOT_INODE))));
  }

  /** Returns the snapshot's entries along a path. */
  List<SnapshotEntryChange.Link> resolve(String path) {
    List<SnapshotEntryChange.Link> links = new ArrayList<>();
    SnapshotDirectoryCursor cursor = new SnapshotDirectoryCursor(reader);
    for (String part : path.split("/", -1)) {
      if (part.equals("..") && !links.isEmpty()) {
        links.removeLast();
      } else if (!part.isEmpty() && !part.equals(".")) {
        Name name = Name.of(FileNameTextEncoding.encode(part));
        long inode =
            cursor
                .lookup(links.isEmpty() ? FileId.ROOT_INODE : links.getLast().inode(), name)
                .orElseThrow(
                    () ->
                        new FsException(
                            Errno.ENOENT,
                            "snapshot "
                                + FileNameTextEncoding.escape(reader.info().name())
                                + " has no "
                                + FileNameTextEncoding.escape(path)
                                + "; give the path from the root of the volume, without symbolic links"));
        links.add(new SnapshotEntryChange.Link(name, inode));
      }
    }
    return links;
  }

  private SnapshotInode inode(long inode) {
    return reader
        .inode(inode)
        .orElseThrow(
            () ->
                new FsException(
                    Errno.EIO,
                    "the snapshot has a name for inode " + inode + ", but not the inode"));
  }

  /** Fetches both sides of an entry. */
  RestoreItem child(RestoreItem parent, SnapshotEntryChange.Link link) {
    String path = EntryLocation.join(parent.path(), link.name());
    long directory = parent.liveDirectory().map(Attributes::inode).orElse(FileRestorer.NOT_CREATED);
    SnapshotInode wanted = BlockingCalls.atPath(path, () -> inode(link.inode()));
    return refreshed(
        new RestoreItem(path, wanted, new EntryLocation(directory, link.name()), Optional.empty()));
  }

  /** Fetches the live side of an item. */
  RestoreItem refreshed(RestoreItem item) {
    return item.with(BlockingCalls.atPath(item.path(), () -> liveOf(item)));
  }

  private Optional<Attributes> liveOf(RestoreItem item) {
    if (item.inode() == FileId.ROOT_INODE || isPretendedMoved(item.inode())) {
      return BlockingCalls.awaitIfExists(fs.getAttributes(item.inode()));
    }
    EntryLocation name = item.name();
    return name.directory() == FileRestorer.NOT_CREATED
        ? Optional.empty()
        : BlockingCalls.awaitIfExists(fs.lookup(name.directory(), name.name()))
            .filter(a -> !isPretendedMoved(a.inode()));
  }

  /** Visits the selected entries of a snapshot's directory, in batches. */
  void forEachBatch(
      RestoreItem directory,
      Predicate<SnapshotEntryChange.Link> isSelected,
      Consumer<List<RestoreItem>> visitor) {
    SnapshotDirectoryCursor cursor = new SnapshotDirectoryCursor(reader);
    cursor.open(directory.inode());
    for (boolean hasMore = true; hasMore; ) {
      List<SnapshotEntryChange.Link> batch = new ArrayList<>();
      while (hasMore && batch.size() < BATCH_ENTRIES) {
        Optional<SnapshotEntryChange> entry = cursor.next();
        hasMore = entry.isPresent();
        entry.flatMap(SnapshotEntryChange::value).filter(isSelected).ifPresent(batch::add);
      }
      visitor.accept(
          BlockingCalls.mapConcurrently(batch.stream(), link -> child(directory, link)).toList());
    }
  }

  /** Visits the entries of a live directory. */
  void forEachLiveEntry(long directory, Consumer<DirectoryEntry> visitor) {
    for (long after = 0; ; ) {
      DirectoryPage page = BlockingCalls.await(fs.readDirectory(directory, after, PAGE_ENTRIES));
      page.entries().forEach(visitor);
      if (page.last()) {
        return;
      }
      after = page.next();
    }
  }

  /**
   * Returns a filter that skips the entries of a directory that are known, without a request for
   * each, to be files with a single name.
   */
  Predicate<SnapshotEntryChange.Link> exceptPlainFiles(RestoreItem directory) {
    Set<Long> plain = new HashSet<>();
    directory
        .liveDirectory()
        .ifPresent(
            live ->
                forEachLiveEntry(
                    live.inode(),
                    entry -> {
                      if (!entry.attributes().isDirectory() && entry.attributes().nlink() == 1) {
                        plain.add(entry.attributes().inode());
                      }
                    }));
    return link -> !plain.contains(link.inode());
  }
}
