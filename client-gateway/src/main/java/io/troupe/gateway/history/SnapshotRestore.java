package io.troupe.gateway.history;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Makes a file or a tree of the live volume equal to a snapshot's, by copying back what differs.
 *
 * <p>A restore covers content, holes, symbolic links, special files, hard links within the tree,
 * extended attributes, ACLs, owners, modes and times. It does not cover quotas. A file is replaced
 * atomically, unless it has other hard links and has not gained any since the snapshot: then it is
 * written in place, and changes under all its names. The tree as a whole does not change
 * atomically. Repeating an interrupted restore completes it.
 *
 * {@snippet :
 * VolumeFileSystem fs = client.openFileSystem("home").toCompletableFuture().join();
 * new SnapshotRestore(fs, fs.snapshots().reader(monday), Set.of(), System.out::println).restore("/physics");
 * }
 */
public final class SnapshotRestore {
  private static final int BATCH_ENTRIES = 256;
  private static final int OWNER_ONLY = 0700;

  /** Changes how a restore works. */
  public enum Option {
    /** Also delete the files that the snapshot does not have. */
    DELETE,
    /**
     * Also read the files whose size and times are unchanged. This finds the writes of a client
     * that crashed before it reported them.
     */
    COMPARE_CONTENT,
    /** Report the actions, but change nothing. */
    DRY_RUN
  }

  /** A path of the snapshot, and its counterpart in the live volume. */
  private record Item(
      String path, SnapshotInode wanted, EntryLocation name, Optional<Attributes> live) {
    /** Whether restoring it affects no other item. */
    boolean isIndependent() {
      return !wanted.attributes().isDirectory()
          && wanted.attributes().nlink() == 1
          && live.map(a -> !a.isDirectory() && a.nlink() == 1).orElse(true);
    }
  }

  private final InodeFileSystem fs;
  private final SnapshotReader reader;
  private final boolean deletes;
  private final boolean isDryRun;
  private final Consumer<RestoreAction> listener;
  private final FileRestorer files;
  private final AttributeRestorer attributes;
  private final LongAdder examinedPaths = new LongAdder();

  /**
   * Prepares one restore.
   *
   * @param fs the snapshot's volume, opened with an unrestricted key
   * @param listener receives each action, on the thread that calls {@link #restore}
   */
  public SnapshotRestore(
      InodeFileSystem fs,
      SnapshotReader snapshot,
      Set<Option> options,
      Consumer<RestoreAction> listener) {
    this.fs = fs;
    this.reader = snapshot;
    this.deletes = options.contains(Option.DELETE);
    this.isDryRun = options.contains(Option.DRY_RUN);
    this.listener = listener;
    this.files = new FileRestorer(fs, snapshot, options);
    this.attributes = new AttributeRestorer(fs);
  }

  /** Returns the number of paths compared so far. Any thread may call this. */
  public long examinedPaths() {
    return examinedPaths.sum();
  }

  /** Returns the bytes of file data written so far. Any thread may call this. */
  public long copiedBytes() {
    return files.copiedBytes();
  }

  /**
   * Restores a path and any missing directories above it. Blocks until the changes are durable.
   *
   * @param path from the volume's root; symbolic links in it are not followed
   * @throws FsException with the path that failed; ENOENT if the snapshot does not have the path
   */
  public void restore(String path) {
    Deque<Item> created = new ArrayDeque<>();
    Item item =
        new Item(
            "/",
            inode(FileId.ROOT_INODE),
            new EntryLocation(FileId.ROOT_INODE, Name.NONE),
            Optional.of(BlockingCalls.await(fs.getAttributes(FileId.ROOT_INODE))));
    for (SnapshotEntryChange.Link link : resolve(path)) {
      Item parent = item;
      if (parent.live().isPresent() && !parent.live().get().isDirectory()) {
        throw new FsException(
            Errno.ENOTDIR,
            "cannot restore "
                + FileNameTextEncoding.escape(path)
                + ": "
                + FileNameTextEncoding.escape(parent.path())
                + " is no longer a directory; move it away, or restore it instead");
      }
      Optional<Attributes> directory =
          parent.live().or(() -> at(parent.path(), () -> makeDirectory(parent)));
      if (parent.live().isEmpty()) {
        created.push(new Item(parent.path(), parent.wanted(), parent.name(), directory));
      }
      item = child(parent.path(), directory, link);
    }
    restoreItem(item);
    if (!isDryRun) {
      created.forEach(
          directory -> attributes.restore(directory.wanted(), directory.live().orElseThrow()));
      BlockingCalls.await(fs.sync());
    }
  }

  /** Returns the snapshot's entries along a path. */
  private List<SnapshotEntryChange.Link> resolve(String path) {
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

  /**
   * Fetches both sides of an entry. The live directory is empty if a dry run has not created it.
   */
  private Item child(
      String directoryPath, Optional<Attributes> directory, SnapshotEntryChange.Link link) {
    String path = EntryLocation.join(directoryPath, link.name());
    examinedPaths.increment();
    return at(
        path,
        () ->
            new Item(
                path,
                inode(link.inode()),
                new EntryLocation(
                    directory.map(Attributes::inode).orElse(FileRestorer.NOT_CREATED), link.name()),
                directory.flatMap(
                    d -> BlockingCalls.awaitIfExists(fs.lookup(d.inode(), link.name())))));
  }

  private void restoreItem(Item item) {
    if (item.wanted().attributes().isDirectory()) {
      restoreDirectory(item);
    } else if (item.live().filter(Attributes::isDirectory).isEmpty()) {
      restoreFile(item).ifPresent(listener);
    } else if (deletes
        || at(
            item.path(),
            () -> new LiveTreeRemover(fs, isDryRun, listener).isEmpty(item.live().orElseThrow()))) {
      new LiveTreeRemover(fs, isDryRun, listener)
          .remove(item.path(), item.name(), item.live().orElseThrow());
      restoreFile(new Item(item.path(), item.wanted(), item.name(), Optional.empty()))
          .ifPresent(listener);
    } else {
      listener.accept(action(RestoreAction.Kind.SKIP, item));
    }
  }

  private Optional<RestoreAction> restoreFile(Item item) {
    return at(item.path(), () -> files.restore(item.wanted(), item.name(), item.live()))
        .map(kind -> action(kind, item));
  }

  private void restoreDirectory(Item item) {
    Optional<Attributes> existing = item.live().filter(Attributes::isDirectory);
    if (existing.isPresent()
        && !at(item.path(), () -> attributes.isEqual(item.wanted(), existing.get()))) {
      listener.accept(action(RestoreAction.Kind.ATTRIBUTES, item));
    }
    Optional<Attributes> directory = existing.or(() -> at(item.path(), () -> makeDirectory(item)));
    Set<Name> names = new HashSet<>();
    SnapshotDirectoryCursor cursor = new SnapshotDirectoryCursor(reader);
    cursor.open(item.wanted().attributes().inode());
    for (List<SnapshotEntryChange.Link> batch = nextBatch(cursor);
        !batch.isEmpty();
        batch = nextBatch(cursor)) {
      if (deletes && existing.isPresent()) {
        batch.forEach(link -> names.add(link.name()));
      }
      List<Item> children =
          BlockingCalls.mapConcurrently(batch.stream(), link -> child(item.path(), directory, link))
              .toList();
      BlockingCalls.mapConcurrently(
              children.stream().filter(Item::isIndependent), this::restoreFile)
          .forEachOrdered(action -> action.ifPresent(listener));
      for (Item child : children) {
        if (!child.isIndependent()) {
          restoreItem(child);
        }
      }
    }
    if (deletes && existing.isPresent()) {
      new LiveTreeRemover(fs, isDryRun, listener).removeEntries(item.path(), existing.get(), names);
    }
    if (!isDryRun) {
      at(item.path(), () -> restoreAttributes(item.wanted(), directory.orElseThrow().inode()));
    }
  }

  private static List<SnapshotEntryChange.Link> nextBatch(SnapshotDirectoryCursor cursor) {
    List<SnapshotEntryChange.Link> batch = new ArrayList<>();
    while (batch.size() < BATCH_ENTRIES) {
      Optional<SnapshotEntryChange> entry = cursor.next();
      if (entry.isEmpty()) {
        break;
      }
      entry.get().value().ifPresent(batch::add);
    }
    return batch;
  }

  /** Runs after the directory's entries are restored, because they change its times. */
  private Done restoreAttributes(SnapshotInode wanted, long directory) {
    Attributes live = BlockingCalls.await(fs.getAttributes(directory));
    if (!attributes.isEqual(wanted, live)) {
      attributes.restore(wanted, live);
    }
    return Done.DONE;
  }

  /** Creates a directory, in place of any other kind of file. Returns empty in a dry run. */
  private Optional<Attributes> makeDirectory(Item item) {
    listener.accept(
        action(
            item.live().isEmpty() ? RestoreAction.Kind.CREATE : RestoreAction.Kind.REPLACE, item));
    if (isDryRun) {
      return Optional.empty();
    }
    EntryLocation name = item.name();
    if (item.live().isPresent()) {
      BlockingCalls.await(fs.unlink(name.directory(), name.name()));
    }
    Attributes wanted = item.wanted().attributes();
    Attributes created =
        BlockingCalls.await(
            fs.makeDirectory(
                name.directory(), name.name(), OWNER_ONLY, new Caller(wanted.uid(), wanted.gid())));
    int replicas = item.wanted().layout().newFileRedundancy();
    if (replicas > 0) {
      BlockingCalls.await(
          fs.setAttributes(created.inode(), AttributeChange.NONE.withNewFileReplicas(replicas)));
    }
    return Optional.of(created);
  }

  private static RestoreAction action(RestoreAction.Kind kind, Item item) {
    return new RestoreAction(kind, item.wanted().attributes().type(), item.path());
  }

  private static <T> T at(String path, Supplier<T> step) {
    return BlockingCalls.atPath(path, step);
  }
}
